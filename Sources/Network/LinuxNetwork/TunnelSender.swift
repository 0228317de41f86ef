import CLinux
import CNetlink
import Glibc
package import SwarmCore

/// Sends datagrams as a VXLAN device does: from the node's data-path address, and without forbidding fragmentation.
package final class TunnelSender {
    private static let sendTimeoutMilliseconds: Int32 = 100

    private let descriptor: Int32

    /// `namespace` is the path of the underlay, or nil for the host.
    package init(from address: IPv4Address, namespace: String? = nil) throws(SwarmError) {
        let descriptor = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
            let kind = Int32(SOCK_DGRAM.rawValue)
            var descriptor = clinux_open_bound(kind, address.value.bigEndian)
            // Behind NAT no link has the address, and the kernel chooses one by route.
            if descriptor < 0 { descriptor = clinux_open_bound(kind, 0) }
            guard descriptor >= 0 else { throw systemError("open a UDP socket") }
            return descriptor
        }
        var mode = IP_PMTUDISC_DONT
        _ = unsafe setsockopt(
            descriptor, Int32(IPPROTO_IP), IP_MTU_DISCOVER, &mode, socklen_t(MemoryLayout<Int32>.size))
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// A datagram that cannot be sent is lost like any other. May block briefly.
    package func send(_ bytes: [UInt8], to address: IPv4Address, port: UInt16) {
        var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        _ = unsafe poll(&request, 1, Self.sendTimeoutMilliseconds)
        let peer = clinux_peer(address: address.value.bigEndian, port: port.bigEndian)
        _ = unsafe clinux_datagram_send(descriptor, peer, bytes, bytes.count)
    }
}
