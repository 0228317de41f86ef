import CLinux
import Glibc
package import Overlay
package import SwarmCore

/// The raw socket of a ``LinkProbe``. It gets a datagram after the host's firewall, even if the port is in use.
package final class LinkProbeSocket {
    private static let datagramsPerRound = 256

    private let descriptor: Int32

    package init() throws(SwarmError) {
        let descriptor: Int32 = clinux_open_raw_udp(LinkProbe.magic)
        guard descriptor >= 0 else { throw systemError("open a raw UDP socket") }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// Reads what has come, and sends the next datagrams. It never blocks.
    package func exchange(_ probe: inout LinkProbe) {
        var packet = [UInt8](repeating: 0, count: 128)
        for _ in 0..<Self.datagramsPerRound {
            let count: Int = unsafe recv(descriptor, &packet, 128, 0)
            guard count >= 20, let source = NetlinkSocket.ipv4(Array(packet[12..<16])) else { break }
            let header: Int = Int(packet[0] & 15) * 4
            probe.receive(LinkProbe.Datagram(address: source, bytes: Array(packet[..<count].dropFirst(header))))
        }
        for datagram in probe.send() {
            let peer = clinux_peer(address: datagram.address.value.bigEndian, port: 0)
            _ = unsafe clinux_datagram_send(descriptor, peer, datagram.bytes, datagram.bytes.count)
        }
    }

    /// The address from which the host would send there. Nothing is sent.
    package static func source(towards address: IPv4Address) -> IPv4Address {
        IPv4Address(UInt32(bigEndian: clinux_source_towards(address.value.bigEndian)))
    }

    /// The MTU of the link that has the address. It may block.
    package static func mtu(at address: IPv4Address) throws(SwarmError) -> Int? {
        let socket = try NetlinkSocket()
        let index: Int32? = try socket.addresses().first { $0.subnet.address == address }?.index
        return try socket.links().first { $0.index == index }?.mtu
    }
}
