import DockerAPI
import EngineHTTP
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Signing in with OpenID Connect. The leader deletes the sessions that have ended.
struct SignInFeature: DaemonFeature {
    private static let sweepInterval: Duration = .seconds(10)

    private let node: NodeParts

    init(_ node: NodeParts) { self.node = node }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        let transport = ProviderHTTPClient(proxy: node.context.configuration.registries.proxy)
        SignInRoutes(api, transport: transport) { [clock = node.context.clock] in clock.now() }.add(to: &router)
    }

    func run(_ api: NodeAPI) async {
        while await node.context.clock.tick(every: Self.sweepInterval) {
            guard node.view.isLeader else { continue }
            do { try await Self.sweep(node.view.store, api) } catch {
                node.context.logger.debug("failed to delete an ended session", metadata: ["error": "\(error)"])
            }
        }
    }

    /// It decodes every token, so it runs off the node's loop.
    @concurrent private nonisolated static func sweep(_ store: ObjectStore, _ api: NodeAPI) async throws {
        let author = Principal(.daemon, role: .admin, credential: .service(name: "session expiry"))
        for id in SessionTable(store, at: api.now()).ended {
            _ = try await api.submit(.resource(.remove(kind: AccessToken.kind, id: id)), as: author)
        }
    }
}
