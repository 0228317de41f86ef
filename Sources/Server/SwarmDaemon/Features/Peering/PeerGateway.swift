import ClusterSecurity
import LibCrypto
import Logging
import PeerRelay
import Peering
import Store
import SwarmCore
import SwarmModel
import Synchronization

/// Serves the peering port: it finds out who calls, and answers what that caller may ask.
final class PeerGateway: Sendable {
    /// Connections that have not sent their request yet.
    private static let maximumPending: Int = 1024
    private static let requestTimeout: Duration = .seconds(5)
    /// Of a message from anybody but a peer's manager.
    private static let smallMessageLimit: Int = 64 << 10

    private let context: NodeContext
    private let store: PeerStore
    private let keeper: PeerDirectoryKeeper
    private let exports: ExportRelay
    private let pending: Atomic<Int> = Atomic(0)

    init(_ context: NodeContext, _ store: PeerStore, _ keeper: PeerDirectoryKeeper, _ exports: ExportRelay) {
        (self.context, self.store, self.keeper, self.exports) = (context, store, keeper, exports)
    }

    func serve(_ connection: RelayConnection) async {
        // Port scans and broken handshakes are not worth a line in the log.
        guard let (chain, caller, request) = try? await readRequest(connection) else { return connection.abort() }
        do throws(SwarmError) {
            switch (request, caller) {
            case (.connect(let wanted), .peer(let id, let node)?):
                let task: RelayConnection = try await exports.connect(connection, wanted, from: node.nodeID, of: id)
                return accept(connection, joining: task)
            case (.deliver(let id, let port), .ownNode(let node)?) where node.role == .manager:
                let task: RelayConnection = try await exports.deliver(connection, to: id, port: port, from: node.nodeID)
                return accept(connection, joining: task)
            case (.redeem(let secret, let catalog), _):
                connection.send(LinkResponse(catalog: try await redeem(secret, catalog, chain)))
            case (.exchange(let catalog), .peer(let id, let node)?) where node.role == .manager:
                let (name, record, current) = try await store.follow(catalog, of: id)
                let own: PeerCatalog = await store.catalog(for: name, gateways: record?.ownGateways ?? [], in: current)
                connection.send(LinkResponse(catalog: own))
            case (.withdraw, .peer(let id, let node)?) where node.role == .manager:
                try await withdraw(id)
                connection.send(LinkResponse())
            default: throw PeerCredentials.stranger
            }
        } catch {
            context.logger.notice(
                "refused a request on the peering port",
                metadata: ["peer.address": "\(connection.remoteAddress)", "error": "\(error)"])
            connection.send(LinkResponse(error))
        }
        connection.close()
    }

    private func accept(_ connection: RelayConnection, joining task: RelayConnection) {
        connection.send(LinkResponse())
        connection.join(task)
    }

    private func readRequest(
        _ connection: RelayConnection
    ) async throws(SwarmError) -> (chain: [[UInt8]], caller: PeerCredentials.Caller?, request: LinkRequest) {
        defer { pending.subtract(1, ordering: .relaxed) }
        guard pending.add(1, ordering: .relaxed).newValue <= Self.maximumPending else {
            throw SwarmError(.resourceExhausted, "too many handshakes are under way")
        }
        let chain: [[UInt8]] = try await connection.handshake(timeout: Self.requestTimeout)
        let caller: PeerCredentials.Caller? = keeper.shared.withLock { $0 }?
            .identify(chain, at: context.clock.timestamp())
        var limit: Int = Self.smallMessageLimit
        if case .peer(_, let node) = caller, node.role == .manager { limit = PeerDialer.messageLimit }
        let request: LinkRequest = try await connection.receive(
            LinkRequest.self, limit: limit, timeout: Self.requestTimeout)
        return (chain, caller, request)
    }

    /// The token vouches for the roots that the caller sends, and the caller must be a manager under those roots.
    private func redeem(
        _ secret: String, _ catalog: PeerCatalog, _ chain: [[UInt8]]
    ) async throws(SwarmError) -> PeerCatalog {
        let time: Timestamp = context.clock.timestamp()
        _ = try PeerVerifier(trust: catalog.trust(), expecting: .role(.manager)).verify(chain: chain, at: time)
        let (name, record, current) = try await store.update { records, current throws(SwarmError) in
            guard catalog.clusterID != current.cluster?.id else {
                throw SwarmError(.invalidArgument, "a swarm cannot be its own peer")
            }
            return try PeerRecord.redeem(PeerStore.digest(of: secret), by: catalog, in: &records, at: time)
        }
        context.logger.info("a peer token was used", metadata: ["peer.name": "\(name)"])
        return await store.catalog(for: name, gateways: record?.ownGateways ?? [], in: current)
    }

    private func withdraw(_ id: ObjectID) async throws(SwarmError) {
        let (name, _, _) = try await store.update { records, current throws(SwarmError) in
            guard let name = current.resources[id]?.spec.name else { throw PeerCredentials.stranger }
            records[name]?.link?.withdraw()
            return name
        }
        context.logger.warning("a peer has removed this swarm", metadata: ["peer.name": "\(name)"])
    }
}
