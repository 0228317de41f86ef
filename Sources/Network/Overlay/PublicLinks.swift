import Reports
package import SwarmCore

/// What follows for overlays when this node or a peer has a public data-path address.
extension DesiredTunnel {
    package var hasPublicLink: Bool { peers.contains(where: isPublic) }

    var hasPublicAddress: Bool { DataPath.isPublic(address) }

    package func isPublic(_ peer: IPv4Address) -> Bool { DataPath.isPublic(between: address, and: peer) }
}

extension DesiredNetwork {
    package var usesWireGuard: Bool { vni != nil && (isEncrypted || publicLinks != nil) }
    /// Whether packets to the peers beyond public links leave by the second device.
    package var encryptsPublicLinks: Bool { publicLinks ?? .offered >= .preferred }

    /// The largest packet of a task that fits into a packet of `carried` bytes between nodes, and into
    /// one of `publiclyCarried` bytes on a public link.
    func mtu(over carried: Int, publiclyCarried: Int) -> Int {
        let overhead: Int = isEncrypted ? EncryptedTunnel.overhead : DesiredTunnel.overhead
        let own: Int = min(mtu, max(carried - overhead, NetworkPlanner.smallestMTU))
        guard encryptsPublicLinks else { return own }
        // A network keeps its IPv6, even if its largest packets then travel in fragments.
        let smallest: Int = ipv6 == nil ? NetworkPlanner.smallestMTU : IPv6LinkPlanner.smallestMTU
        let encrypted: Int = min(mtu + DesiredTunnel.overhead, publiclyCarried) - EncryptedTunnel.overhead
        return min(own, max(encrypted, smallest))
    }
}

extension DesiredNetworking {
    /// The earliest step that a network of this node is at; nil if none crosses a public link.
    package var publicLinks: LinkEncryption? { networks.values.compactMap(\.publicLinks).min() }

    /// The tunnel with only those peers from which the host accepts clear packets.
    var clearTunnel: DesiredTunnel? {
        guard var clear = tunnel, publicLinks == .required else { return tunnel }
        clear.peers = clear.peers.filter { !clear.isPublic($0) }
        return clear
    }
}
