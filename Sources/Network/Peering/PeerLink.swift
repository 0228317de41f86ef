package import SwarmCore
package import SwarmModel

/// The last catalog of a peer, which stays in force while the peer is unreachable.
package struct PeerLink: Sendable, Equatable, Codable {
    package struct Import: Sendable, Equatable, Codable {
        package var name: String
        package var stack: String?
        /// The last 16 bits of its address.
        package var number: UInt16
        package var isUnready: Bool?
    }

    package let clusterID: String
    package private(set) var roots: String = ""
    package private(set) var gateways: [GatewayAddress] = []
    package var nodes: [ObjectID] = []
    package private(set) var imports: [Import] = []
    /// The peer has removed this swarm. Only a new token restores the link.
    package internal(set) var isWithdrawn: Bool = false
    /// True while the leader's exchanges with the peer fail. It is kept only while a service has `peer.share`.
    package var isDown: Bool?
    /// Numbers count up, so that a client's cached address does not lead to another service.
    private var lastNumber: UInt16 = 0
    /// Of the catalog that last changed something.
    var revision: PeerDirectory.Revision = PeerDirectory.Revision()

    init(clusterID: String) { self.clusterID = clusterID }

    package mutating func follow(_ catalog: PeerCatalog) throws(SwarmError) {
        try catalog.validate()
        guard catalog.clusterID == clusterID, !isWithdrawn else {
            throw SwarmError(.permissionDenied, "swarm \(catalog.clusterID) is not linked to this one")
        }
        // Both swarms start exchanges, so an older catalog may arrive after a newer one.
        guard catalog.revision >= revision else { return }
        let before: PeerLink = self
        defer { if self != before { revision = catalog.revision } }
        (roots, gateways, nodes) = (catalog.roots, catalog.gateways, catalog.nodes)
        let known: [String: UInt16] = Dictionary(imports.map { ($0.name, $0.number) }) { first, _ in first }
        let taken: Set<UInt16> = Set(known.values)
        imports = catalog.exports.map {
            Import(
                name: $0.name, stack: $0.stack, number: known[$0.name] ?? nextNumber(avoiding: taken),
                isUnready: $0.isUnready)
        }
    }

    package mutating func withdraw() { (isWithdrawn, nodes, imports) = (true, [], []) }

    private mutating func nextNumber(avoiding taken: Set<UInt16>) -> UInt16 {
        repeat { lastNumber &+= 1 } while lastNumber == 0 || taken.contains(lastNumber)
        return lastNumber
    }
}

/// The addresses that `SERVICE.PEER` resolves to. They never leave a node.
package enum ImportAddress {
    /// Reserved addresses, which no network of either swarm has.
    package static let range: IPv4Subnet = EgressRule.peers
    static let blocks: UInt16 = 1024

    static func address(block: UInt16, number: UInt16) -> IPv4Address {
        IPv4Address(range.network.value | UInt32(block % blocks) << 16 | UInt32(number))
    }
}
