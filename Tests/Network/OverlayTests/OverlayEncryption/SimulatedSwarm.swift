import Overlay
import Reports
import SwarmCore

/// Nodes with WireGuard devices in memory, and a leader's directory. Tests choose the order of their steps.
struct SimulatedSwarm {
    struct Node {
        var state: MeshState
        var devices: [Int: ObservedDevice] = [:]
        var publicKeys: [Int: WireGuardKey] = [:]
        var routes: [IPv4Address: Int] = [:]
        var cursor: KeyCursor?
        /// A slot whose device cannot be created.
        var brokenSlot: Int?
    }

    var nodes: [String: Node] = [:]
    var directory = KeyDirectory(id: 1, at: Timestamp(nanoseconds: 0))
    var now = Instant.zero
    var down: Set<String> = []
    /// A firewall drops this port.
    var blockedPort: UInt16?
    private var keyCount: UInt32 = 0

    init(_ names: [String]) throws {
        for (index, name) in names.enumerated() { try add(name, at: IPv4Address(0x0A00_0001 + UInt32(index))) }
        try settle()
    }

    /// Both keys of a pair have the same bytes here.
    mutating func makeKey() throws -> WireGuardKeyPair {
        keyCount += 1
        let bytes = IPv4Address(keyCount &* 0x9E37_79B1).bytes + [UInt8](repeating: 0, count: 28)
        guard let secret = WireGuardPrivateKey(bytes: bytes), let key = WireGuardKey(bytes: bytes) else {
            throw SwarmError(.internal, "wrong key length")
        }
        return WireGuardKeyPair(privateKey: secret, publicKey: key)
    }

    mutating func add(_ name: String, at address: IPv4Address) throws {
        nodes[name] = Node(state: MeshState(address: address, firstPort: 7947, key: try makeKey()))
    }

    func report(of name: String) -> KeyReport? { nodes[name]?.state.report(implementation: .kernel, error: nil) }
    var unfinished: [String] { directory.unfinishedNodes { !down.contains($0) } }
    mutating func rotate() { directory.rotate(at: Timestamp(nanoseconds: now.nanoseconds)) }

    mutating func exchange(_ name: String) throws {
        guard let report = report(of: name) else { return }
        try directory.record(report, of: name, at: Timestamp(nanoseconds: now.nanoseconds)) { [down] in
            !down.contains($0)
        }
        let (update, key) = (directory.update(for: name, since: nodes[name]?.cursor), try makeKey())
        nodes[name]?.state.merge(update, freshKey: key)
        nodes[name]?.cursor = update.cursor
        reconcile(name)
    }

    mutating func reconcile(_ name: String) {
        guard var node = nodes[name] else { return }
        var devices: [Int: ObservedDevice] = [:]
        for desired in node.state.devices(at: now) where desired.slot != node.brokenSlot {
            var device = node.devices[desired.slot] ?? ObservedDevice()
            let change = desired.change(from: device)
            (device.privateKey, device.port) = (change.privateKey ?? device.privateKey, change.port ?? device.port)
            for key in change.removedPeers { device.peers[key] = nil }
            for peer in change.peers {
                var found = device.peers[peer.publicKey] ?? ObservedDevice.Peer()
                found.allowedAddresses = [IPv4Subnet(peer.address, prefixLength: 32)]
                found.sendsKeepalives = found.sendsKeepalives || peer.sendsKeepalives
                device.peers[peer.publicKey] = found
            }
            devices[desired.slot] = device
        }
        node.devices = devices
        node.publicKeys = devices.compactMapValues { $0.privateKey.flatMap { WireGuardKey(bytes: $0.bytes) } }
        node.state.advance(devices, at: now)
        node.routes = node.state.routes
        nodes[name] = node
    }

    /// Completes the handshakes that the node starts with devices that know its key.
    mutating func shakeHands(_ name: String) {
        guard let node = nodes[name] else { return }
        for (slot, device) in node.devices where device.port != blockedPort {
            guard let own = node.publicKeys[slot] else { continue }
            for (key, peer) in device.peers where peer.sendsKeepalives {
                for (otherName, other) in nodes {
                    guard let otherSlot = other.publicKeys.first(where: { $0.value == key })?.key,
                        other.devices[otherSlot]?.peers[own] != nil, other.devices[otherSlot]?.port != blockedPort
                    else { continue }
                    nodes[name]?.devices[slot]?.peers[key]?.lastHandshake = 1
                    nodes[otherName]?.devices[otherSlot]?.peers[own]?.lastHandshake = 1
                }
            }
        }
    }

    mutating func settle() throws {
        for _ in 0..<12 {
            for name in nodes.keys.sorted() where !down.contains(name) { try exchange(name) }
            for name in nodes.keys.sorted() { shakeHands(name) }
            now = now + .milliseconds(500)
        }
    }

    /// Whether a packet would arrive at once: it has a route and a session, and the receiver accepts its source.
    func delivers(from sender: String, to receiver: String) -> Bool {
        guard let source = nodes[sender], let target = nodes[receiver], let slot = source.routes[target.state.address],
            let own = source.publicKeys[slot],
            let peer = source.devices[slot]?.peers.first(where: { $0.value.allows(target.state.address) }),
            let targetSlot = target.publicKeys.first(where: { $0.value == peer.key })?.key
        else { return false }
        return peer.value.lastHandshake > 0
            && target.devices[targetSlot]?.peers[own]?.allows(source.state.address) == true
    }

    var brokenPaths: [String] {
        nodes.keys.sorted().flatMap { sender in
            nodes.keys.sorted().filter { $0 != sender && !delivers(from: sender, to: $0) }.map { sender + ">" + $0 }
        }
    }

    var keysInUse: Set<WireGuardKey> {
        Set(nodes.values.flatMap { Array($0.publicKeys.values) + $0.devices.values.flatMap(\.peers.keys) })
    }
}

extension ObservedDevice.Peer {
    fileprivate func allows(_ address: IPv4Address) -> Bool { allowedAddresses.contains { $0.contains(address) } }
}
