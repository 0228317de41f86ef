import CNetlink
import Glibc
import HostSystem
import LoadBalancer
import Logging
import Overlay
import SwarmCore

extension KernelNetwork {
    /// Makes UDP flows of one network choose again: those of tasks that left, and those that found nobody. A datagram
    /// socket that keeps sending would stay with a task that is gone, or with nobody, for ever.
    func forget(_ networkID: String, _ departed: [IPv4Address], _ awakened: [IPv4Address]) {
        guard !departed.isEmpty || !awakened.isEmpty else { return }
        let (departed, awakened) = (Set(departed), Set(awakened))
        forget(.udp, in: networkPath(networkID)) { flow in
            awakened.contains(flow.target) || (flow.isRedirected && departed.contains(flow.answerer))
        }
    }

    /// Deletes the UDP flows to published ports that lead to no current task of their port.
    /// - Parameter old: nil if the rules that the flows followed are unknown.
    func forgetPublished(_ networkID: String, _ old: GatewayTable?, _ new: GatewayTable) {
        let isChanged =
            old.map { old in
                old.pools.contains { $0.key.transport == .udp && !new.pools[$0.key, covers: $0.value] }
                    || new.ports.keys.contains { $0.transport == .udp && old.ports[$0] == nil }
                    || old.ports.keys.contains { $0.transport == .udp && new.ports[$0] == nil }
            } ?? true
        guard isChanged else { return }
        forget(.udp, in: networkPath(networkID)) { flow in
            let pool = new.ports[.init(transport: .udp, port: flow.targetPort)].flatMap { new.pools[$0] }
            let isCurrent = pool.map { $0.allBackends.contains(flow.answerer) } ?? !flow.isRedirected
            return flow.target == new.uplink.networkAddress && !isCurrent
        }
    }

    /// Deletes the host's UDP flows that its rules would now send elsewhere, so that a sender that started before a
    /// port was published reaches it.
    /// - Parameter old: nil if the rules were missing, and containers' flows may have left without masquerade.
    func forgetPublished(_ old: HostRuleset?, _ new: HostRuleset) {
        let (local, uplinks) = (Set(observed.linkMTUs.keys), Set(new.uplinks))
        let isUnmasqueraded: @Sendable (Flow) -> Bool = { flow in
            uplinks.contains(flow.source) && flow.source == flow.replyTarget && !local.contains(flow.target)
        }
        if old == nil, !uplinks.isEmpty { forget(.tcp, in: configuration.hostNamespace, where: isUnmasqueraded) }
        let before = old?.ports.filter { $0.key.transport == .udp }
        let after = new.ports.filter { $0.key.transport == .udp }
        guard before != after || after.keys.contains(where: { old?.limits[$0] != new.limits[$0] }) else { return }
        let former = Set((before ?? [:]).values)
        forget(.udp, in: configuration.hostNamespace) { flow in
            let key = PublishedPort.Key(transport: .udp, port: flow.targetPort, address: flow.target)
            let actual = HostRuleset.Target(address: flow.answerer, port: flow.answererPort)
            let isLocal = local.contains(flow.target) || flow.target.value >> 24 == 127
            let isOpen = new.limits[key.onAllAddresses]?.ipv4.contains { $0.contains(flow.target) } ?? true
            guard isLocal, isOpen, let wanted = after[key] ?? after[key.onAllAddresses] else {
                return former.contains(actual) || isUnmasqueraded(flow)
            }
            return wanted != actual
        }
    }

    /// Resets the TCP connections of tasks that were lost with their node, or are no longer the primary.
    func forgetLost(_ old: DesiredNetworking?, _ new: DesiredNetworking) {
        for (id, network) in new.networks {
            let lost = network.lost.subtracting(old?.networks[id]?.lost ?? [])
            guard !lost.isEmpty else { continue }
            forget(.tcp, in: networkPath(id), resets: true) { $0.isRedirected && lost.contains($0.answerer) }
        }
    }

    /// The clients get no reset, because they may have yet to read a complete response.
    func forgetEnded(_ old: DesiredNetworking, _ new: DesiredNetworking) {
        endedTasks.update(from: old, to: new) { [self] id, isStale in
            await forget(.tcp, in: networkPath(id), where: isStale)
        }
    }

    @discardableResult func forget(
        _ transport: TransportProtocol, in namespace: String?, resets: Bool = false,
        where isStale: @escaping @Sendable (Flow) -> Bool
    ) -> [Task<Void, Never>] {
        let (sweeper, host) = (self.sweeper, configuration.hostNamespace)
        func sweep(_ ipv6: Flow.StandIn?) -> Task<Void, Never> {
            let reset: ConnectionReset? = resets ? ConnectionReset(hostNamespace: host, ipv6: ipv6) : nil
            return Task { await sweeper.forget(transport, in: namespace, ipv6: ipv6, reset: reset, where: isStale) }
        }
        // A dual-stack network's IPv6 flows are judged by the IPv4 addresses that theirs follow from.
        guard let mapping = desired?.networks.values.first(where: { networkPath($0.id) == namespace })?.ipv6 else {
            return [sweep(nil)]
        }
        let standIn: Flow.StandIn = { mapping.ipv4Address(for: $0) ?? IPv6FlowFilter.uplinkAddress($0) ?? .init(0) }
        return [sweep(nil), sweep(standIn)]
    }
}

extension [PublishedPort.Key: GatewayTable.Pool] {
    /// Whether the pool with that key still has all tasks of the former one.
    fileprivate subscript(key: PublishedPort.Key, covers former: GatewayTable.Pool) -> Bool {
        self[key].map { $0 == former || Set($0.allBackends).isSuperset(of: former.allBackends) } ?? false
    }
}

/// Forgets flows behind the back of those who wait for the network: the kernel walks through its whole table to find
/// them, which takes 40 ms where there is room for 262,144 flows. Rules are right already.
actor FlowSweeper {
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    /// With `ipv6`, it looks at IPv6 flows instead.
    func forget(
        _ transport: TransportProtocol, in namespace: String?, ipv6: Flow.StandIn? = nil,
        reset: ConnectionReset? = nil, where isStale: @escaping (Flow) -> Bool
    ) {
        // A network that is gone by now has taken its flows along.
        if let namespace, !isNetworkNamespace(namespace) { return }
        do throws(SwarmError) {
            let socket = try openInNetworkNamespace(namespace) { () throws(SwarmError) -> NetlinkSocket? in
                // The walk costs as much for a namespace without flows.
                let count = Sysctl.readFile("/proc/sys/net/netfilter/nf_conntrack_count")
                return count?.first == "0" ? nil : try NetlinkSocket(NETLINK_NETFILTER)
            }
            guard let socket else { return }
            // One walk through the kernel's table for all of them: a service of a hundred tasks that ended would cost
            // every node four seconds otherwise.
            let stale: [Flow] = try socket.flows(transport, ipv6: ipv6, where: isStale)
            guard let reset else { return try socket.delete(stale, ipv6: ipv6) }
            for prompts in try reset.reset(stale, in: namespace, through: socket) {
                Task {
                    try? await Task.sleep(for: ConnectionReset.Prompts.answerTime)
                    forget(.tcp, in: prompts.namespace, ipv6: ipv6) { prompts.clients.contains($0.answered) }
                }
            }
        } catch {
            logger.warning("failed to delete stale conntrack entries", metadata: ["error": "\(error)"])
        }
    }
}

extension NetlinkSocket {
    /// Which parts of a tuple are compared (kernel: `CTA_FILTER_F_CTA_PROTO_NUM`, not in its public headers).
    private static let comparesTransport: UInt32 = 1 << 3

    static func message(_ type: cntl_msg_types) -> Int {
        Int(NFNL_SUBSYS_CTNETLINK) << 8 | Int(type.rawValue)
    }

    /// conntrack -D
    func delete(_ flows: [Flow], ipv6: Flow.StandIn?) throws(SwarmError) {
        for flow in flows {
            let payload = NetlinkRequest.netfilter(family: ipv6 == nil ? AF_INET : AF_INET6)
            payload.put(CTA_TUPLE_REPLY.rawValue | UInt32(NLA_F_NESTED), Array(flow.tuple))
            let type = Self.message(IPCTNL_MSG_CT_DELETE)
            try request(type, payload, "delete a conntrack entry", ignoring: [NLE_OBJ_NOTFOUND])
        }
    }

    func flows(
        _ transport: TransportProtocol, ipv6: Flow.StandIn? = nil, where isWanted: (Flow) -> Bool
    ) throws(SwarmError) -> [Flow] {
        let request = NetlinkRequest.netfilter(family: ipv6 == nil ? AF_INET : AF_INET6)
        request.nest(CTA_TUPLE_ORIG.rawValue) { tuple in
            tuple.nest(CTA_TUPLE_PROTO.rawValue) { $0.put(CTA_PROTO_NUM.rawValue, transport.number) }
        }
        request.nest(CTA_FILTER.rawValue) {
            $0.put(CTA_FILTER_ORIG_FLAGS.rawValue, Self.comparesTransport).put(
                CTA_FILTER_REPLY_FLAGS.rawValue, UInt32(0))
        }
        return try dump(Self.message(IPCTNL_MSG_CT_GET), request, "list flows") { message in
            Flow(message, ipv6: ipv6).flatMap { isWanted($0) ? $0 : nil }
        }
    }
}

/// One that the kernel remembers.
struct Flow {
    /// Gives the IPv4 address that stands for an IPv6 address of a flow.
    typealias StandIn = @Sendable (IPv6Address) -> IPv4Address

    /// The answers that are expected (`CTA_TUPLE_REPLY`), which name the flow. The sender's packets would also name
    /// its successor, which may have been led to a task that lives since this one was listed.
    var tuple: ArraySlice<UInt8>
    let sent, answered: ConnectionReset.Ends
    /// Of the sender's packets.
    var source, target: IPv4Address
    var targetPort: UInt16 { sent.targetPort }
    /// Of the replies, before NAT is undone.
    var answerer, replyTarget: IPv4Address
    var answererPort: UInt16 { answered.sourcePort }
    /// TCP only: both sides have finished, or one has reset it.
    var isClosed: Bool

    /// Nil for other protocols, such as ICMP.
    var transport: TransportProtocol? {
        let number = tuple.attribute(CTA_TUPLE_PROTO.rawValue)?.attribute(CTA_PROTO_NUM.rawValue)?.first
        return [TransportProtocol.tcp, .udp, .sctp].first { $0.number == number }
    }
    var isRedirected: Bool { answerer != target }
    /// On the host: the inner address of a flow that is forwarded to it or masqueraded from it.
    var directAddress: IPv4Address? { isRedirected ? answerer : source != replyTarget ? source : nil }

    init?(_ message: NetlinkBytes, ipv6: StandIn? = nil) {
        func address(_ bytes: [UInt8]) -> IPv4Address? {
            if let ipv6 { IPv6Address(bytes: bytes).map(ipv6) } else { NetlinkSocket.ipv4(bytes) }
        }
        let parts = message.attributes(after: nfgenmsg.self)
        guard let original = parts.attribute(CTA_TUPLE_ORIG.rawValue),
            let reply = parts.attribute(CTA_TUPLE_REPLY.rawValue)
        else { return nil }
        tuple = reply
        sent = Self.ends(of: original)
        answered = Self.ends(of: reply)
        guard let source = address(sent.source), let target = address(sent.target),
            let answerer = address(answered.source), let replyTarget = address(answered.target)
        else { return nil }
        (self.source, self.target, self.answerer, self.replyTarget) = (source, target, answerer, replyTarget)
        let tcp = parts.attribute(CTA_PROTOINFO.rawValue)?.attribute(CTA_PROTOINFO_TCP.rawValue)
        // TCP_CONNTRACK_TIME_WAIT and TCP_CONNTRACK_CLOSE.
        isClosed = [7, 8].contains(tcp?.attribute(CTA_PROTOINFO_TCP_STATE.rawValue)?.first ?? 0)
    }

    private static func ends(of tuple: NetlinkBytes) -> ConnectionReset.Ends {
        let addresses = tuple.attribute(CTA_TUPLE_IP.rawValue)
        let ports = tuple.attribute(CTA_TUPLE_PROTO.rawValue)
        func bytes(_ ipv4: ctattr_ip, _ ipv6: ctattr_ip) -> [UInt8] {
            Array(addresses?.attribute(ipv4.rawValue) ?? addresses?.attribute(ipv6.rawValue) ?? [])
        }
        func port(_ type: ctattr_l4proto) -> UInt16 { UInt16(bigEndian: ports?.attribute(type.rawValue)?.load() ?? 0) }
        return ConnectionReset.Ends(
            source: bytes(CTA_IP_V4_SRC, CTA_IP_V6_SRC), sourcePort: port(CTA_PROTO_SRC_PORT),
            target: bytes(CTA_IP_V4_DST, CTA_IP_V6_DST), targetPort: port(CTA_PROTO_DST_PORT))
    }
}
