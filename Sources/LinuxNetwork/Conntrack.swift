import CNetlink
import Glibc
import Logging
import Overlay
import SwarmCore

/// Which flows must choose again.
enum StaleFlows: Hashable {
    /// Those that a balancer led to this task.
    case to(IPv4Address)
    /// Those that were sent to this virtual address while nobody was behind it.
    case unanswered(IPv4Address)
    /// Those that were sent to this published port while nobody was behind it.
    case unansweredPort(UInt16)
}

extension KernelNetwork {
    /// Makes UDP flows of one network choose again: those of tasks that left, and those that found nobody. A datagram
    /// socket that keeps sending would stay with a task that is gone, or with nobody, for ever.
    func forget(_ networkID: String, _ departed: [IPv4Address], _ awakened: [IPv4Address]) {
        forget(.udp, departed.map { .to($0) } + awakened.map { .unanswered($0) }, in: networkPath(networkID))
    }

    /// As for a network, for the node's published ports.
    func forgetPublished(_ old: HostRuleset, _ new: HostRuleset) {
        let backends = Set(new.udpBackends)
        let departed = Set(old.udpBackends).subtracting(backends).sorted()
        let idle = Set(old.ports.filter { $0.transport == .udp && $0.backends.isEmpty }.map(\.key))
        let awakened = new.ports.filter { idle.contains($0.key) && !$0.backends.isEmpty }.map(\.publishedPort)
        forget(
            .udp, departed.map { .to($0) } + awakened.map { .unansweredPort($0) }, in: configuration.hostNamespace)
    }

    /// TCP ends by itself, unless its task was lost with its node. Then the kernel remembers it for minutes or days,
    /// and leads the next connection from the same client port there, too. Once it is forgotten, its next packet goes
    /// to a task that lives, whose reset tells the client. IPVS has `expire_nodest_conn` for this.
    func forgetLost(_ old: DesiredNetworking?, _ new: DesiredNetworking) {
        for (id, network) in new.networks {
            let lost = network.lost.subtracting(old?.networks[id]?.lost ?? [])
            // Published ports are balanced by the host.
            forget(.tcp, lost.map { .to($0) }, in: network.isIngress ? configuration.hostNamespace : networkPath(id))
        }
    }

    private func forget(_ transport: TransportProtocol, _ flows: [StaleFlows], in namespace: String?) {
        guard !flows.isEmpty else { return }
        let sweeper = self.sweeper
        Task { await sweeper.forget(transport, flows, in: namespace) }
    }
}

/// Forgets flows behind the back of those who wait for the network: the kernel walks through its whole table to find
/// them, which takes 40 ms where there is room for 262,144 flows. Rules are right already.
actor FlowSweeper {
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    func forget(_ transport: TransportProtocol, _ flows: [StaleFlows], in namespace: String?) {
        // A network that is gone by now has taken its flows along.
        if let namespace, !isNetworkNamespace(namespace) { return }
        do throws(SwarmError) {
            let socket = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
                try NetlinkSocket(NETLINK_NETFILTER)
            }
            try socket.forget(transport, Set(flows))
        } catch {
            logger.warning("old flows are still remembered", metadata: ["error": "\(error)"])
        }
    }
}

extension HostRuleset {
    fileprivate var udpBackends: [IPv4Address] { ports.filter { $0.transport == .udp }.flatMap(\.backends) }
}

extension NetlinkSocket {
    private static func message(_ type: cntl_msg_types) -> Int {
        Int(NFNL_SUBSYS_CTNETLINK) << 8 | Int(type.rawValue)
    }

    /// conntrack -D --proto …, with one walk through the kernel's table for all of them: a service of a hundred
    /// tasks that ended would cost every node four seconds otherwise.
    fileprivate func forget(_ transport: TransportProtocol, _ stale: Set<StaleFlows>) throws(SwarmError) {
        let messages = try dump(Self.message(IPCTNL_MSG_CT_GET), .flows(of: transport), "list flows") {
            Flow($0)?.kinds.contains(where: stale.contains) == true
        }
        for flow in messages.compactMap(Flow.init) {
            var payload = NetlinkPayload.netfilter()
            payload.put(Int(CTA_TUPLE_REPLY.rawValue) | NetlinkPayload.nested, Array(flow.tuple))
            let type = Self.message(IPCTNL_MSG_CT_DELETE)
            try request(type, payload, "forget a flow", ignoring: [NLE_OBJ_NOTFOUND])
        }
    }
}

/// One that the kernel remembers.
private struct Flow {
    /// The answers that are expected (`CTA_TUPLE_REPLY`), which name the flow. The sender's packets would also name
    /// its successor, which may have been led to a task that lives since this one was listed.
    var tuple: ArraySlice<UInt8>
    var kinds: [StaleFlows]

    init?(_ message: [UInt8]) {
        let parts = message.dropFirst(NetlinkPayload.netfilter().bytes.count)
        guard let original = Self.part(CTA_TUPLE_ORIG.rawValue, of: parts),
            let reply = Self.part(CTA_TUPLE_REPLY.rawValue, of: parts),
            let target = Self.address(CTA_IP_V4_DST, in: original),
            let answerer = Self.address(CTA_IP_V4_SRC, in: reply),
            let port = Self.part(CTA_PROTO_DST_PORT.rawValue, of: Self.part(CTA_TUPLE_PROTO.rawValue, of: original))
        else { return nil }
        tuple = reply
        kinds = [.unanswered(target), .unansweredPort(port.reduce(0) { $0 << 8 | UInt16($1) })]
        if answerer != target { kinds.append(.to(answerer)) }
    }

    private static func part(_ type: UInt32, of bytes: ArraySlice<UInt8>?) -> ArraySlice<UInt8>? {
        bytes.flatMap { NetlinkAttribute.list($0).first { $0.type == type }?.value }
    }

    private static func address(_ type: ctattr_ip, in tuple: ArraySlice<UInt8>) -> IPv4Address? {
        part(type.rawValue, of: part(CTA_TUPLE_IP.rawValue, of: tuple)).flatMap { NetlinkSocket.ipv4(Array($0)) }
    }
}

extension NetlinkPayload {
    /// `NLA_F_NESTED`: unlike older parts of netlink, this one insists on it.
    fileprivate static let nested = 1 << 15
    /// Which parts of a tuple are compared (kernel: `CTA_FILTER_F_CTA_PROTO_NUM`, not in its public headers).
    private static let comparesTransport: UInt32 = 1 << 3

    /// Asks for IPv4's flows of one protocol alone.
    fileprivate static func flows(of transport: TransportProtocol) -> NetlinkPayload {
        let number =
            switch transport {
            case .tcp: UInt8(IPPROTO_TCP)
            case .udp: UInt8(IPPROTO_UDP)
            case .sctp: UInt8(IPPROTO_SCTP)
            }
        var payload = netfilter()
        payload.nest(Int(CTA_TUPLE_ORIG.rawValue) | nested) { tuple in
            tuple.nest(Int(CTA_TUPLE_PROTO.rawValue) | nested) { $0.put(Int(CTA_PROTO_NUM.rawValue), number) }
        }
        payload.nest(Int(CTA_FILTER.rawValue) | nested) { filter in
            filter.put(Int(CTA_FILTER_ORIG_FLAGS.rawValue), comparesTransport)
            filter.put(Int(CTA_FILTER_REPLY_FLAGS.rawValue), UInt32(0))
        }
        return payload
    }
}
