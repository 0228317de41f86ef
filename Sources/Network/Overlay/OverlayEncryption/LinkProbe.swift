package import SwarmCore

/// One side of a test of UDP ports between two machines, before one of them joins the other's swarm.
///
/// Both sides send until each knows that the other has heard it. The datagrams go through raw sockets, so it does not
/// matter whether WireGuard or VXLAN has the port. Both drop them as malformed.
package struct LinkProbe: Sendable {
    /// The first four bytes of each datagram.
    package static let magic: UInt32 = 0x0053_574D
    /// The condition of an nftables rule that lets probes pass.
    static let isNoProbe: String = "@th,64,32 != \(magic)"

    /// One port of the other side.
    package struct Lane: Sendable, Equatable {
        package var sourcePort: UInt16
        package var address: IPv4Address
        package var port: UInt16
        fileprivate var hasHeard = false
        fileprivate var isConfirmed = false
        fileprivate var owesAnswer = false
    }

    package struct Datagram: Sendable, Equatable {
        package var address: IPv4Address
        /// With the UDP header.
        package var bytes: [UInt8]

        package init(address: IPv4Address, bytes: [UInt8]) { (self.address, self.bytes) = (address, bytes) }
    }

    private let nonce: UInt64
    private let followsPeer: Bool
    package private(set) var lanes: [Lane]

    /// As WireGuard sends: from its own port, and back to where the peer's packets come from. So the probe passes the
    /// same firewalls and NAT.
    package init(wireGuardAt address: IPv4Address, port: UInt16, ownPort: UInt16, nonce: UInt64) {
        (self.nonce, followsPeer) = (nonce, true)
        lanes = [0, 1].map { Lane(sourcePort: ownPort &+ $0, address: address, port: port &+ $0) }
    }

    /// As VXLAN sends: from any port, so that each side's firewall must admit it.
    package init(vxlanAt address: IPv4Address, port: UInt16, nonce: UInt64) {
        (self.nonce, followsPeer) = (nonce, false)
        lanes = [Lane(sourcePort: 49_152 | UInt16(truncatingIfNeeded: nonce), address: address, port: port)]
    }

    /// The other side's ports for which no datagram has come back yet.
    package var closedPorts: [UInt16] { lanes.filter { !$0.isConfirmed }.map(\.port) }

    /// The datagrams of one round.
    package mutating func send() -> [Datagram] {
        lanes.indices.compactMap { index in
            let lane: Lane = lanes[index]
            guard !lane.isConfirmed || lane.owesAnswer else { return nil }
            lanes[index].owesAnswer = false
            let state: UInt8 = lane.isConfirmed ? 2 : lane.hasHeard ? 1 : 0
            let payload: [UInt8] = prefix + [UInt8(index), state]
            let header: [UInt16] = [lane.sourcePort, lane.port, UInt16(8 + payload.count), 0]
            return Datagram(address: lane.address, bytes: header.flatMap { Self.bytes($0) } + payload)
        }
    }

    package mutating func receive(_ datagram: Datagram) {
        let bytes: [UInt8] = datagram.bytes
        guard bytes.count == 10 + prefix.count, bytes.dropFirst(8).starts(with: prefix) else { return }
        let (index, state): (Int, UInt8) = (Int(bytes[bytes.count - 2]), bytes[bytes.count - 1])
        guard lanes.indices.contains(index), followsPeer || datagram.address == lanes[index].address else { return }
        (lanes[index].hasHeard, lanes[index].owesAnswer) = (true, state < 2)
        if state > 0 { lanes[index].isConfirmed = true }
        guard followsPeer else { return }
        (lanes[index].address, lanes[index].port) = (datagram.address, UInt16(bytes[0]) << 8 | UInt16(bytes[1]))
    }

    private var prefix: [UInt8] { Self.bytes(Self.magic) + Self.bytes(nonce) }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        stride(from: number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) }
    }
}
