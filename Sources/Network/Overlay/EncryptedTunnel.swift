/// The VXLAN devices of encrypted networks, and those of other networks for the peers beyond public links.
///
/// They send and receive in a namespace whose only links are WireGuard devices, so no path without encryption exists.
/// Nodes have their data-path addresses there too, which makes the forwarding entries the same as on other networks.
package enum EncryptedTunnel {
    /// The UDP port inside that namespace. No swarm can have it as its data-path port, so it identifies these devices.
    package static let port: UInt16 = 789
    /// What VXLAN and WireGuard add to a packet. WireGuard's 80 bytes cover 60 of headers and up to 15 of padding.
    package static let overhead: Int = DesiredTunnel.overhead + 80
}
