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

    /// The clients that got a segment from one namespace.
    ///
    /// Each segment leaves a flow without NAT there. It gets new connections from the client's port refused, and each
    /// attempt renews it. So it must be deleted once the client has had time to answer.
    struct Prompts {
        static let answerTime: Duration = .seconds(1)

        var clients: Set<Ends>
        var namespace: String?
    }

    let hostNamespace: String?
    let ipv6: Flow.StandIn?

    /// Deletes `flows` through `socket`, which is in the network's `namespace`, and resets their clients.
    ///
    /// Those of published ports have a second flow on the host, which goes first. Otherwise a new connection from the
    /// same client port could reach a living task through it, and would then be taken for the old one.
    func reset(_ flows: [Flow], in namespace: String?, through socket: NetlinkSocket) throws(SwarmError) -> [Prompts] {
        let inner: Set<Ends> = Set(flows.filter { !$0.isClosed }.map(\.sent))
        let onHost: Result<[Flow], SwarmError> = Result { () throws(SwarmError) in try forgetOnHost(inner) }
        try socket.delete(flows, ipv6: ipv6)
        let outer: [Flow] = try onHost.get()
        let prompts: [Prompts] = [
            Prompts(clients: inner.subtracting(outer.map(\.answered.reversed)), namespace: namespace),
            Prompts(clients: Set(outer.map(\.sent)), namespace: hostNamespace),
        ].filter { !$0.clients.isEmpty }
        for sent in prompts { try prompt(sent.clients, in: sent.namespace) }
        return prompts
    }

    private func forgetOnHost(_ inner: Set<Ends>) throws(SwarmError) -> [Flow] {
        guard !inner.isEmpty else { return [] }
        let host: NetlinkSocket = try openInNetworkNamespace(hostNamespace) { () throws(SwarmError) in
            try NetlinkSocket(NETLINK_NETFILTER)
        }
        let outer: [Flow] = try host.flows(.tcp, ipv6: ipv6) { inner.contains($0.answered.reversed) }
        try host.delete(outer, ipv6: ipv6)
        return outer
    }

    private func prompt(_ clients: Set<Ends>, in namespace: String?) throws(SwarmError) {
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
