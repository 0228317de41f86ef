package import Reports
package import SwarmCore

/// Another node, as a WireGuard device should know it.
package struct WireGuardPeer: Sendable, Equatable {
    /// Keeps sessions and the state of firewalls alive. Turning it on also starts a handshake at once.
    package static let keepaliveSeconds: UInt16 = 25

    package var publicKey: WireGuardKey
    /// The node's data-path address: the only source address that it may use inside the tunnel.
    package var address: IPv4Address
    /// Where its packets go. Nil keeps the endpoint and the source address that the device has.
    package var endpoint: IPv4Address?
    package var port: UInt16
    package var sendsKeepalives: Bool

    package init(publicKey: WireGuardKey, address: IPv4Address, port: UInt16, sendsKeepalives: Bool) {
        (self.publicKey, self.address, self.port, self.sendsKeepalives) = (publicKey, address, port, sendsKeepalives)
        endpoint = address
    }
}

/// A WireGuard device as found.
package struct ObservedDevice: Sendable, Equatable {
    package struct Peer: Sendable, Equatable {
        package var allowedAddresses: [IPv4Subnet] = []
        package var sendsKeepalives = false
        /// In seconds since 1970; 0 before the first handshake.
        package var lastHandshake: Int64 = 0

        package init() {}
    }

    package var privateKey: WireGuardPrivateKey?
    package var port: UInt16 = 0
    package var peers: [WireGuardKey: Peer] = [:]

    package init() {}
}

/// A change to a WireGuard device. What it does not name stays as it is.
package struct DeviceChange: Sendable, Equatable {
    package var privateKey: WireGuardPrivateKey?
    package var port: UInt16?
    package var removedPeers: [WireGuardKey] = []
    package var peers: [WireGuardPeer] = []

    package init() {}

    package var isEmpty: Bool { self == DeviceChange() }
}

/// A WireGuard device as it should be.
package struct DesiredDevice: Sendable, Equatable {
    /// 0 or 1. It selects the device's name and port.
    package var slot: Int
    package var privateKey: WireGuardPrivateKey
    package var port: UInt16
    package var peers: [WireGuardPeer]

    /// Endpoints are not compared, because WireGuard follows a peer to the address that its packets come from.
    package func change(from found: ObservedDevice) -> DeviceChange {
        var change = DeviceChange()
        if found.privateKey != privateKey { change.privateKey = privateKey }
        if found.port != port { change.port = port }
        change.removedPeers = Set(found.peers.keys).subtracting(peers.map(\.publicKey)).sorted()
        change.peers = peers.compactMap { peer in
            guard let known = found.peers[peer.publicKey],
                known.allowedAddresses == [IPv4Subnet(peer.address, prefixLength: 32)]
            else { return peer }
            guard peer.sendsKeepalives, !known.sendsKeepalives else { return nil }
            // A peer behind NAT answers only where its handshake came from.
            var kept = peer
            if known.lastHandshake > 0 { kept.endpoint = nil }
            return kept
        }
        return change
    }
}
