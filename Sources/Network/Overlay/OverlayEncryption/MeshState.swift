package import Reports
package import SwarmCore

/// One node's keys, what it knows of the other nodes', and which key it uses for each of them.
///
/// A WireGuard device has one private key, so a rotation starts a second device on the other port. Both receive. The
/// route to a peer moves to the new device after a handshake there. The old device drops the peer once both nodes have
/// moved, and is removed with its last peer. A peer that does not take part keeps the old device until a forced
/// rotation needs its port.
package struct MeshState: Sendable, Equatable, Codable {
    /// How long the old device still accepts a peer that has moved, for packets that are under way.
    static let drainTime: Duration = .seconds(2)
    /// Handshakes that cross cancel each other, and WireGuard retries only after 5 s. So of two nodes, the one with the
    /// greater key waits this long before it starts one.
    static let handshakeDelay: Duration = .milliseconds(400)

    private struct LocalKey: Sendable, Equatable, Codable {
        /// 0 until the leader has named the generation of the node's first key.
        var generation: UInt64
        var slot: Int
        var pair: WireGuardKeyPair
        /// Whether its device has worked. Until then no other node learns of the key.
        var isPublished = false
    }

    private struct Peer: Sendable, Equatable, Codable {
        var node: NodeKeys
        var usesOldKey: Bool
        /// The generation with which this node sends to the peer.
        var route: UInt64?
        /// The generation that neither node needs for the other any more.
        var retired: UInt64?
    }

    package var address: IPv4Address
    /// See ``NodeKeys/publicAddress``.
    package var publicAddress: IPv4Address?
    /// The port of slot 0. Slot 1 has the next one.
    package let firstPort: UInt16
    private var generation: KeyGeneration?
    /// At most two, the older one first.
    private var keys: [LocalKey]
    private var peers: [String: Peer] = [:]
    private var movedAt: [String: Instant] = [:]
    /// When each key of a peer was first put on a device.
    private var addedAt: [WireGuardKey: Instant] = [:]

    /// The instants mean nothing to another process.
    private enum CodingKeys: String, CodingKey { case address, publicAddress, firstPort, generation, keys, peers }

    package init(address: IPv4Address, firstPort: UInt16, key: WireGuardKeyPair) {
        (self.address, self.firstPort) = (address, firstPort)
        keys = [LocalKey(generation: 0, slot: 0, pair: key)]
    }

    // MARK: Input

    /// `freshKey` is used if the update starts a rotation.
    package mutating func merge(_ update: KeyUpdate, freshKey: WireGuardKeyPair) {
        for (id, changed) in update.peers.sorted(by: { $0.key < $1.key }) {
            if peers[id]?.node != changed.node {
                for (rival, peer) in peers where rival != id && peer.node.conflicts(with: changed.node) {
                    peers[rival] = nil
                }
            }
            var peer = peers[id] ?? Peer(node: changed.node, usesOldKey: changed.usesOldKey)
            (peer.node, peer.usesOldKey) = (changed.node, changed.usesOldKey)
            peers[id] = changed.node.keys.isEmpty ? nil : peer
        }
        let number = update.generation.number
        guard number > generation?.number ?? 0 else { return }
        generation = update.generation
        if let newest = keys.indices.last, keys[newest].generation == 0 || !keys[newest].isPublished {
            // No other node has seen this key. An older one that works must stay.
            keys[newest].generation = number
            return
        }
        keys = keys.suffix(1) + [LocalKey(generation: number, slot: 1 - (keys.last?.slot ?? 1), pair: freshKey)]
    }

    /// Drops the other peers, and returns their IDs.
    @discardableResult package mutating func keepPeers(where isMember: (String) -> Bool) -> [String] {
        let dropped = peers.keys.filter { !isMember($0) }.sorted()
        for id in dropped { peers[id] = nil }
        return dropped
    }

    /// Takes the next steps of a rotation. `devices` has the working devices by slot, after their last change.
    package mutating func advance(_ devices: [Int: ObservedDevice], at now: Instant) {
        for index in keys.indices where devices[keys[index].slot]?.privateKey == keys[index].pair.privateKey {
            keys[index].isPublished = true
        }
        let former = addedAt
        addedAt = [:]
        for key in devices.values.flatMap(\.peers.keys) { addedAt[key] = former[key] ?? now }
        var moved: [String: Instant] = [:]
        for (id, var peer) in peers {
            let shared = published.filter { peer.node.key(of: $0.generation) != nil }
            let isConnected = shared.last.flatMap { lastHandshake(with: peer, $0, devices) } ?? 0 > 0
            if isConnected || !shared.contains(where: { $0.generation == peer.route }) {
                peer.route = shared.last?.generation
            }
            if shared.count == 2, peer.route == shared[1].generation, !peer.usesOldKey {
                let since = movedAt[id] ?? now
                moved[id] = since
                if now - since >= Self.drainTime { peer.retired = shared[0].generation }
            }
            peers[id] = peer
        }
        movedAt = moved
        if published.count == 2, !peers.values.contains(where: { key(of: $0, on: keys[0]) != nil }) {
            keys.removeFirst()
            movedAt = [:]
        }
    }

    private var published: [LocalKey] { keys.filter { $0.isPublished && $0.generation > 0 } }

    private func port(of key: LocalKey) -> UInt16 { firstPort &+ UInt16(truncatingIfNeeded: key.slot) }

    /// The peer's key that belongs on the device of `own`.
    private func key(of peer: Peer, on own: LocalKey) -> PublishedKey? {
        let isRetired = peer.retired == own.generation && peer.route != own.generation
        return isRetired || peer.node.address == address ? nil : peer.node.key(of: own.generation)
    }

    private func lastHandshake(with peer: Peer, _ own: LocalKey, _ devices: [Int: ObservedDevice]) -> Int64? {
        key(of: peer, on: own).flatMap { devices[own.slot]?.peers[$0.publicKey]?.lastHandshake }
    }

    // MARK: Output

    package func devices(at now: Instant) -> [DesiredDevice] {
        keys.map { own in
            let known = peers.values.compactMap { peer -> WireGuardPeer? in
                guard let key = key(of: peer, on: own) else { return nil }
                let hasWaited = addedAt[key.publicKey].map { now - $0 >= Self.handshakeDelay } ?? false
                var known = WireGuardPeer(
                    publicKey: key.publicKey, address: peer.node.address, port: key.port,
                    sendsKeepalives: hasWaited || own.pair.publicKey < key.publicKey)
                known.endpoint = peer.node.endpoint(for: address)
                return known
            }
            return DesiredDevice(
                slot: own.slot, privateKey: own.pair.privateKey, port: port(of: own),
                peers: known.sorted { $0.address < $1.address })
        }
    }

    /// The slot of the device that leads to each peer's address.
    package var routes: [IPv4Address: Int] {
        var routes: [IPv4Address: Int] = [:]
        for peer in peers.values where peer.node.address != address {
            routes[peer.node.address] = keys.first { $0.generation == peer.route }?.slot
        }
        return routes
    }

    package func report(implementation: WireGuardImplementation?, error: String?) -> KeyReport {
        let own = published.map {
            PublishedKey(generation: $0.generation, publicKey: $0.pair.publicKey, port: port(of: $0))
        }
        var report = KeyReport(node: NodeKeys(address: address, keys: own))
        report.node.publicAddress = publicAddress
        (report.generation, report.implementation) = (generation, implementation)
        report.error = error.map {
            String(String.UnicodeScalarView($0.unicodeScalars.prefix(KeyReport.errorLengthMax)))
        }
        report.peersOnOldKey = peers.filter { $0.value.route != nil && $0.value.route != own.last?.generation }
            .keys.sorted()
        return report
    }

    /// For each peer, its newest key that this node shares a generation with.
    package func sessions(_ devices: [Int: ObservedDevice]) -> [PeerSession] {
        peers.sorted { $0.key < $1.key }.compactMap { id, peer in
            guard let own = published.last(where: { key(of: peer, on: $0) != nil }), let key = key(of: peer, on: own)
            else { return nil }
            return PeerSession(
                node: id, address: peer.node.address, port: key.port,
                lastHandshake: lastHandshake(with: peer, own, devices) ?? 0, addedAt: addedAt[key.publicKey])
        }
    }
}

/// The state of the tunnel to one peer.
package struct PeerSession: Sendable, Equatable {
    package var node: String
    package var address: IPv4Address
    package var port: UInt16
    /// In seconds since 1970; 0 before the first handshake.
    package var lastHandshake: Int64
    package var addedAt: Instant?

    package init(node: String, address: IPv4Address, port: UInt16, lastHandshake: Int64, addedAt: Instant?) {
        (self.node, self.address, self.port) = (node, address, port)
        (self.lastHandshake, self.addedAt) = (lastHandshake, addedAt)
    }

    /// A session lasts 180 s, and keepalives renew it before that.
    package func isAlive(at time: Timestamp) -> Bool { lastHandshake != 0 && time.seconds - lastHandshake <= 200 }

    /// A new peer gets time for WireGuard's first retry.
    package func hasFailed(at now: Instant, time: Timestamp) -> Bool {
        guard let addedAt, now - addedAt >= .seconds(7) else { return false }
        return !isAlive(at: time)
    }
}
