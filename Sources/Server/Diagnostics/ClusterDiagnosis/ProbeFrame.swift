import Overlay
import SwarmCore

/// A frame that tests whether VXLAN carries packets of one size. It is addressed to the target's own bridge, so no
/// container sees it.
package struct ProbeFrame: Sendable, Equatable {
    /// IEEE 802's first EtherType for local experiments.
    package static let etherType: UInt16 = 0x88b5
    static let overhead = DesiredTunnel.overhead
    private static let smallerSizes = [64, 526, 1000, 1200, 1250, 1300, 1350, 1400, 1450]
    private static let headerLength = 12

    /// Identifies one round of probes.
    package var token: UInt64
    /// The sender's number in that round.
    package var sender: UInt32
    /// Without the Ethernet header, as an MTU counts.
    package var size: Int

    package init(token: UInt64, sender: UInt32, size: Int) {
        (self.token, self.sender, self.size) = (token, sender, size)
    }

    /// Reads a frame without its Ethernet header.
    package init?(payload: ArraySlice<UInt8>) {
        guard payload.count >= Self.headerLength else { return nil }
        token = payload.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        sender = payload.dropFirst(8).prefix(4).reduce(0) { $0 << 8 | UInt32($1) }
        size = payload.count
    }

    /// The sizes to send, from small to `mtu`.
    package static func sizes(upTo mtu: Int) -> [Int] { smallerSizes.filter { $0 < mtu } + [mtu] }

    /// The UDP payload: the VXLAN header (RFC 7348) and the frame.
    package func datagram(to tunnel: ProbeAddresses.Tunnel) -> [UInt8] {
        var bytes: [UInt8] = [0x08, 0, 0, 0] + Self.bytes(tunnel.vni << 8)
        // A locally administered source that no bridge or container has.
        bytes += tunnel.bridge.bytes + MACAddress(0x02ff, IPv4Address(sender)).bytes + Self.bytes(Self.etherType)
        bytes += Self.bytes(token) + Self.bytes(sender)
        return bytes + Array(repeating: 0, count: max(0, size - Self.headerLength))
    }

    private static func bytes(_ value: some FixedWidthInteger) -> [UInt8] {
        stride(from: value.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: value >> $0) }
    }
}
