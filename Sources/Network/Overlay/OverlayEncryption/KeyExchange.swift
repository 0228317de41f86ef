package import Reports
package import SwarmCore

/// One round of keys. Each node makes a key pair for it, and pairs that key only with others of the same round.
package struct KeyGeneration: Sendable, Equatable, Codable {
    package var number: UInt64
    /// By the clock of the leader that started it.
    package var startedAt: Timestamp

    package init(number: UInt64, startedAt: Timestamp) { (self.number, self.startedAt) = (number, startedAt) }
}

/// The public key of a WireGuard device that is listening.
package struct PublishedKey: Sendable, Equatable, Codable {
    package var generation: UInt64
    package var publicKey: WireGuardKey
    package var port: UInt16

    package init(generation: UInt64, publicKey: WireGuardKey, port: UInt16) {
        (self.generation, self.publicKey, self.port) = (generation, publicKey, port)
    }
}

/// Where a node accepts encrypted traffic.
package struct NodeKeys: Sendable, Equatable, Codable {
    package var address: IPv4Address
    /// The older one first. Empty if the node has no working device.
    package var keys: [PublishedKey]
    /// Where peers with a public address reach a node whose ``address`` is private.
    package var publicAddress: IPv4Address?

    package init(address: IPv4Address, keys: [PublishedKey] = []) { (self.address, self.keys) = (address, keys) }

    /// Where a node with the data-path address `sender` sends its WireGuard packets.
    package func endpoint(for sender: IPv4Address) -> IPv4Address {
        DataPath.isPublic(sender) && !DataPath.isPublic(address) ? publicAddress ?? address : address
    }

    func key(of generation: UInt64) -> PublishedKey? { keys.first { $0.generation == generation } }

    /// WireGuard gives an address, and a key, to one peer only.
    func conflicts(with other: NodeKeys) -> Bool {
        guard !keys.isEmpty, !other.keys.isEmpty else { return false }
        return address == other.address
            || keys.contains { key in other.keys.contains { $0.publicKey == key.publicKey } }
    }
}

/// What a node tells the leader.
package struct KeyReport: Sendable, Equatable, Codable {
    private static let generationMax: UInt64 = 1 << 48
    private static let peersMax = 10_000
    static let errorLengthMax = 1000

    package var node: NodeKeys
    /// The newest generation that the node knows of. A new leader continues from it.
    package var generation: KeyGeneration?
    /// The IDs of the nodes to which this one still sends with its older key, sorted.
    package var peersOnOldKey: [String] = []
    package var implementation: WireGuardImplementation?
    /// Why one of the node's devices does not work.
    package var error: String?
    /// The step that the node's networks have reached, while its swarm switches public links to encryption.
    package var publicLinks: LinkEncryption?
    /// At the first of those steps, the IDs of the nodes with which it has shaken hands.
    package var connectedPeers: Set<String>?

    package init(node: NodeKeys) { self.node = node }

    func validate() throws(SwarmError) {
        let newest = generation?.number ?? 0
        guard node.keys.count <= 2, Set(node.keys.map(\.generation)).count == node.keys.count,
            node.keys.allSatisfy({ $0.port != 0 && $0.generation <= newest }), newest <= Self.generationMax,
            peersOnOldKey.count <= Self.peersMax, peersOnOldKey.allSatisfy({ $0.utf8.count <= 64 }),
            connectedPeers?.count ?? 0 <= Self.peersMax, connectedPeers?.allSatisfy({ $0.utf8.count <= 64 }) != false,
            (error?.unicodeScalars.count ?? 0) <= Self.errorLengthMax
        else { throw SwarmError(.invalidArgument, "the node's report of its WireGuard keys is malformed") }
    }
}

/// How much of a leader's directory a node has received.
package struct KeyCursor: Sendable, Equatable, Codable {
    /// Differs between leaderships.
    var directory: UInt64
    var version: UInt64
}

/// A node's call to the leader, which answers as soon as it has anything newer than the cursor.
package struct KeyRequest: Sendable, Equatable, Codable {
    package var report: KeyReport
    package var cursor: KeyCursor?

    package init(report: KeyReport, cursor: KeyCursor?) { (self.report, self.cursor) = (report, cursor) }
}

/// The leader's answer.
package struct KeyUpdate: Sendable, Equatable, Codable {
    package struct Peer: Sendable, Equatable, Codable {
        package var node: NodeKeys
        /// Whether that node still sends to the receiver with its older key.
        package var usesOldKey: Bool
    }

    package var cursor: KeyCursor
    package var generation: KeyGeneration
    /// By node ID: the nodes that changed since the request's cursor. A node that is missing keeps its keys.
    package var peers: [String: Peer]

    package var isEmpty: Bool { peers.isEmpty }
}
