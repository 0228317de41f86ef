import ClusterSecurity
import LibCrypto
import Peering
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Carries out `peer token`, `peer add` and `peer rm` for one client.
struct PeerLinking: Sendable {
    /// A stranger's request must be small. The first exchange brings the rest of the catalog.
    private static let maximumFirstNodes: Int = 1000

    private let store: PeerStore
    private let keeper: PeerDirectoryKeeper
    private let dialer: PeerDialer
    private let clock: any NodeClock

    init(_ api: NodeAPI, _ peering: ClusterPeering, as principal: Principal) {
        store = PeerStore(api.node.driver, port: api.node.context.configuration.peerPort) {
            request throws(SwarmError) in try await api.submit(request, as: principal)
        }
        (keeper, dialer, clock) = (peering.keeper, peering.dialer, api.node.context.clock)
    }

    /// Replaces the name's unused token, if it has one. An existing link stays.
    func makeToken(for name: String, lifetime: Duration, gateways texts: [String]) async throws -> PeerToken {
        let (own, gateways) = try await ownCatalog(for: name, gateways: texts)
        var generator: SecureRandom = SecureRandom()
        let token: PeerToken = PeerToken(issuer: own, expiresAt: clock.timestamp() + lifetime, using: &generator)
        try await store.update { records, _ throws(SwarmError) in
            var record: PeerRecord = try Self.record(named: name, in: records)
            record.invitation = .init(digest: PeerStore.digest(of: token.secret), expiresAt: token.expiresAt)
            record.ownGateways = gateways
            records[name] = record
            return name
        }
        return token
    }

    func add(_ name: String, token: PeerToken, gateways texts: [String]) async throws {
        var (own, gateways) = try await ownCatalog(for: name, gateways: texts)
        (own.nodes, own.exports) = (Array(own.nodes.prefix(Self.maximumFirstNodes)), [])
        try token.check(forCluster: own.clusterID, at: clock.timestamp())
        let trust: TrustBundle = try token.issuer.trust()
        // Whatever this swarm could refuse is refused here, before the token is used up.
        try await store.update { records, _ throws(SwarmError) in
            try PeerRecord.checkLink(of: name, to: trust.clusterID, in: records)
            records[name] = try Self.record(named: name, in: records)
            return name
        }
        do throws(SwarmError) {
            let other: PeerCatalog = try await redeem(token, trust, own)
            try await store.update { [gateways] records, _ throws(SwarmError) in
                try PeerRecord.checkLink(of: name, to: other.clusterID, in: records)
                var record: PeerRecord = try Self.record(named: name, in: records)
                try record.establish(other)
                (record.ownGateways, record.invitation) = (gateways, nil)
                records[name] = record
                return name
            }
        } catch {
            _ = try? await store.update { records, _ throws(SwarmError) in
                if records[name]?.link == nil, records[name]?.invitation == nil { records[name] = nil }
                return name
            }
            // The other swarm's refusal of a token is not a refusal of this client.
            let isRefusal: Bool = [.unauthenticated, .permissionDenied].contains(error.code)
            throw SwarmError(isRefusal ? .invalidArgument : error.code, "cannot add peer \(name): \(error)")
        }
    }

    /// Returns once the nodes have ended the peer's connections, with warnings about what is not confirmed.
    func remove(_ name: String) async throws -> [String] {
        let before: ObjectStore = try await store.driver.read()
        guard let resource = before.resource(ofKind: PeerRecord.kind, named: name) else {
            throw SwarmError(.notFound, "peer \(name) not found")
        }
        _ = try await store.submit(.resource(.remove(kind: PeerRecord.kind, id: resource.id)))
        guard let link = try? resource.spec.payload(as: PeerRecord.self).activeLink else { return [] }
        async let isPeerTold: Bool = withdraw(from: link)
        var warnings: [String] = ["the nodes could not be asked to confirm the removal"]
        if let after = try? await store.driver.read() {
            warnings = await keeper.notify(after.nodes.sorted.map(\.id), of: after).map { id in
                "node \(after.nodes[id]?.description.hostname ?? id) has not confirmed the removal. It takes effect "
                    + "there when that node reaches the leader"
            }
        }
        if await !isPeerTold { warnings.append("peer \(name) could not be told: run `swarmctl peer rm` there too") }
        return warnings
    }

    private func withdraw(from link: PeerLink) async -> Bool {
        do throws(SwarmError) {
            let trust: TrustBundle = try TrustBundle(pem: Array(link.roots.utf8), clusterID: link.clusterID)
            _ = try await dialer.ask(.withdraw, gateways: link.gateways, of: trust, tls: keeper.credentials().tls)
            return true
        } catch { return false }
    }

    private func redeem(
        _ token: PeerToken, _ trust: TrustBundle, _ own: PeerCatalog
    ) async throws(SwarmError) -> PeerCatalog {
        let other: PeerCatalog?
        do throws(SwarmError) {
            other = try await dialer.ask(
                .redeem(secret: token.secret, catalog: own), gateways: token.issuer.gateways, of: trust,
                tls: keeper.credentials().tls)
        } catch {
            guard error.code == .unavailable else { throw error }
            throw SwarmError(
                .unavailable,
                "\(error.message). Check the firewall of the other swarm. Its port is also closed if the token has "
                    + "been used or removed and that swarm has no peer")
        }
        guard let other, try other.trust().clusterID == trust.clusterID else {
            throw SwarmError(.invalidArgument, "the gateway answered for another swarm than the token's")
        }
        return other
    }

    /// Without `texts`, a peer keeps the gateways that it was given before.
    private func ownCatalog(
        for name: String, gateways texts: [String]
    ) async throws -> (catalog: PeerCatalog, gateways: [GatewayAddress]) {
        try PeerName.check(name)
        var gateways: [GatewayAddress] = try texts.map { try GatewayAddress(parsing: $0, defaultPort: store.port) }
        guard gateways.count <= GatewayAddress.maximumCount else {
            throw SwarmError(.invalidArgument, "give at most \(GatewayAddress.maximumCount) gateways")
        }
        let current: ObjectStore = try await store.driver.read()
        if gateways.isEmpty { gateways = PeerStore.records(in: current)[name]?.ownGateways ?? [] }
        let catalog: PeerCatalog = await store.catalog(for: name, gateways: gateways, in: current)
        guard !catalog.gateways.isEmpty else {
            throw SwarmError(.failedPrecondition, "no manager has an address that a peer could reach: use --gateway")
        }
        return (catalog, gateways)
    }

    private static func record(named name: String, in records: [String: PeerRecord]) throws(SwarmError) -> PeerRecord {
        if let record = records[name] { return record }
        var generator: SecureRandom = SecureRandom()
        return try PeerRecord(beside: Array(records.values), using: &generator)
    }
}
