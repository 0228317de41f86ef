import CLinux
import CNetlink
import Glibc
import LoadBalancer
import SwarmCore

/// Resets balanced TCP connections, also those whose client only waits and whose task is out of reach.
///
/// A reset needs the client's sequence number, which conntrack does not tell. So the flow is deleted, and the client
/// gets a segment outside its window from the address that it connected to. It answers with an ACK, and this kernel,
/// which has no such connection, answers that with the reset. If a firewall drops the segment, the client's next packet
/// has that effect. A SYN would make a client that is connecting from the same port fail.
struct ConnectionReset {
    /// The addresses and ports of one direction of a flow.
    struct Ends: Hashable {
        var source: [UInt8]
        var sourcePort: UInt16
        var target: [UInt8]
        var targetPort: UInt16

        var reversed: Ends { Ends(source: target, sourcePort: targetPort, target: source, targetPort: sourcePort) }
    }

    let hostNamespace: String?
    let ipv6: Flow.StandIn?

    /// `flows` have been deleted in the network's namespace. Those of published ports have a second flow on the host.
    func reset(_ flows: [Flow], in namespace: String?) throws(SwarmError) {
        let inner: Set<Ends> = Set(flows.filter { !$0.isClosed }.map(\.sent))
        guard !inner.isEmpty else { return }
        let host: NetlinkSocket = try openInNetworkNamespace(hostNamespace) { () throws(SwarmError) in
            try NetlinkSocket(NETLINK_NETFILTER)
        }
        let outer: [Flow] = try host.forget(.tcp, ipv6: ipv6) { inner.contains($0.answered.reversed) }
        try prompt(Array(inner.subtracting(outer.map(\.answered.reversed))), in: namespace)
        try prompt(outer.map(\.sent), in: hostNamespace)
    }

    private func prompt(_ clients: [Ends], in namespace: String?) throws(SwarmError) {
        guard !clients.isEmpty else { return }
        let length: Int = ipv6 == nil ? 4 : 16
        let socket: Int32 = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
            let descriptor: Int32 = clinux_open_raw(length == 4 ? 0 : 1)
            guard descriptor >= 0 else { throw systemError("open a raw socket") }
            return descriptor
        }
        defer { close(socket) }
        for ends in clients where ends.source.count == length && ends.target.count == length {
            _ = unsafe clinux_send_ack(
                socket, Int32(length), ends.target, ends.targetPort, ends.source, ends.sourcePort)
        }
    }
}
