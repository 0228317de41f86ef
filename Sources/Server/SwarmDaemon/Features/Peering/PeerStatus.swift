import Peering
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// One row of `peer ls`.
struct PeerStatus: Encodable, Sendable {
    private static let timeout: Duration = .seconds(3)

    var id: ObjectID
    var name: String
    var state: PeerState
    var clusterID: String?
    var gateways: [GatewayAddress]
    var imports: [String]
    var exports: [String]
    var lastContact: Timestamp?
    var error: String?
    var shares: [ShareStatus]

    enum CodingKeys: String, CodingKey {
        case id = "ID", name = "Name", state = "State", clusterID = "ClusterID", gateways = "Gateways"
        case imports = "Imports", exports = "Exports", lastContact = "LastContact", error = "Error"
        case shares = "Shares"
    }

    static func list(_ api: NodeAPI) async throws(SwarmError) -> [PeerStatus] {
        let store: ObjectStore = try await api.read()
        let resources: [CustomResource] = store.resources(ofKind: PeerRecord.kind)
        let health: [ObjectID: LinkHealth] = resources.isEmpty ? [:] : try await health(api.node)
        let time: Timestamp = api.node.context.clock.timestamp()
        let shares: [ShareStatus] = ShareStatus.list(store.services.sorted.map(\.spec), in: store)
        return resources.compactMap { resource in
            guard let record = try? resource.spec.payload(as: PeerRecord.self) else { return nil }
            let exports: [String] =
                record.activeLink == nil ? [] : PeerStore.exports(to: resource.spec.name, in: store).map(\.name)
            let excess: String? =
                exports.count > PeerCatalog.maximumExports
                ? "the peer is told only the first \(PeerCatalog.maximumExports) exported services" : nil
            return PeerStatus(
                id: resource.id, name: resource.spec.name, state: PeerState(record, health[resource.id], at: time),
                clusterID: record.link?.clusterID, gateways: record.link?.gateways ?? [],
                imports: record.link?.imports.map(\.name) ?? [], exports: exports,
                lastContact: health[resource.id]?.lastContact, error: health[resource.id]?.error ?? excess,
                shares: shares.filter { $0.peer == resource.spec.name })
        }.sorted { $0.name < $1.name }
    }

    @NodeLoop private static func health(_ node: LocalNode) async throws(SwarmError) -> [ObjectID: LinkHealth] {
        guard let leader = node.driver.machine?.leaderID else {
            throw SwarmError(.unavailable, "the swarm has no leader; try again after the election")
        }
        return try await node.nodeCalls.call(CatalogExchange.healthCall, on: leader, true, timeout: timeout).get()
    }

    /// The part of `swarmctl doctor` that is about peers. Only managers know the state of the links.
    @NodeLoop static func findings(_ api: NodeAPI, listenError: String?) async -> [Finding] {
        let port: UInt16 = api.node.context.configuration.peerPort
        var findings: [Finding] = []
        if let error = listenError {
            findings.append(
                .problem(
                    .ports, "swarmd cannot listen on \(port)/tcp, which peering needs: \(error)",
                    remedy: "stop the program that has the port, or start all nodes with another --peer-port"))
        }
        for peer in api.node.driver.isManager ? (try? await list(api)) ?? [] : [] where peer.state == .down {
            findings.append(
                .problem(
                    .paths, "the link to peer \(peer.name) is down: \(peer.error ?? "")",
                    remedy: "let all nodes of this swarm reach the peer's gateways, or run `swarmctl peer rm "
                        + "\(peer.name)`"))
        }
        return findings
    }
}
