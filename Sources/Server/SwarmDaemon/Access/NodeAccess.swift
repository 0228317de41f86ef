import ClusterSecurity
import DockerAPI
import FoundationEssentials
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives the authenticator the swarm's tokens and certificate roles: from the store, or on a worker from a manager.
struct NodeAccess: Sendable {
    /// A node sends the version of its table. The answer is the table, or empty if that version is current.
    static let call = NodeCall<StoredNode, [UInt8], [UInt8]>("access.table", request: .bytes, response: .bytes)
    private static let refreshInterval: Duration = .seconds(5)

    let authenticator: Authenticator
    private let cache: AccessTableCache

    init(_ context: NodeContext, _ driver: NodeDriver) {
        let file = CertificateRoleFile(context)
        cache = AccessTableCache(
            certificates: file.load(), now: { context.clock.now() }, save: { file.save($0) },
            source: { known throws(SwarmError) in try await Self.fetch(known, driver) })
        authenticator = Authenticator(cache) { context.clock.timestamp() }
    }

    /// Keeps the saved certificate roles current while no client asks, until the task is cancelled.
    func refreshPeriodically() async {
        repeat {
            _ = try? await cache.current(within: Self.refreshInterval)
        } while (try? await Task.sleep(for: Self.refreshInterval)) != nil
    }

    @NodeLoop static func addCalls(to calls: ClusterCallServer) {
        calls.on(call) { known, caller throws(SwarmError) in
            let isCurrent = AccessTable.version(of: caller.store) == String(decoding: known, as: UTF8.self)
            return isCurrent ? [] : try ClusterCall.encode(AccessTable(caller.store).contents)
        }
    }

    private static func fetch(_ known: AccessTable, _ driver: NodeDriver) async throws(SwarmError) -> AccessTable {
        if let table = try await askManager(known, driver) { return table }
        let store = try await driver.read()
        return AccessTable.version(of: store) == known.contents.version ? known : AccessTable(store)
    }

    /// Returns nil on a manager.
    @NodeLoop
    private static func askManager(_ known: AccessTable, _ driver: NodeDriver) async throws(SwarmError) -> AccessTable?
    {
        guard !driver.isManager else { return nil }
        guard driver.session != nil else {
            throw driver.delegate?.isLocked == true
                ? SwarmError(.unavailable, SwarmText.locked)
                : SwarmError(.unauthenticated, "this node is not part of a swarm")
        }
        let answer = try await ManagerClient(driver: driver).call(call, Array(known.contents.version.utf8))
        return answer.isEmpty ? known : AccessTable(try ClusterCall.decode(AccessTable.Contents.self, answer))
    }
}

/// The certificate roles that the node knew last.
///
/// The file is not encrypted, so that a locked manager can read it. It stays when the node leaves its swarm, so that
/// removing a node makes no certificate an admin there.
private struct CertificateRoleFile: Sendable {
    private struct Contents: Codable {
        var roles: [ClientCertificateRole]
    }

    private let context: NodeContext
    private let path: String

    init(_ context: NodeContext) {
        (self.context, path) = (context, context.configuration.dataDirectory + "/certificate-roles.json")
    }

    func load() -> [ClientCertificateRole] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        do { return try JSONDecoder().decode(Contents.self, from: Data(contentsOf: URL(filePath: path))).roles } catch {
            context.logger.error(
                "cannot read the saved certificate roles: client certificates are refused until a manager answers",
                metadata: ["path": "\(path)", "error": "\(error)"])
            return [.refuseOthers]
        }
    }

    func save(_ roles: [ClientCertificateRole]) {
        context.files.save(path) {
            do {
                try ProtectedFile.replace(path, with: Array(JSONEncoder().encode(Versioned(Contents(roles: roles)))))
            } catch {
                context.logger.error("cannot save the certificate roles", metadata: ["error": "\(error)"])
            }
        }
    }
}
