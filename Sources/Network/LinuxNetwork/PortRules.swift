import CNetlink
import Glibc
import Overlay
import SwarmCore

/// The routing rules in a container that select replies by their port. For ``ReturnPath/datagramPorts``:
///
///     218: from 0.0.0.0 lookup main suppress_prefixlength 0
///     219: from 0.0.0.0 sport FIRST-LAST lookup 217
///
/// They apply only while the source address is open, and the first keeps replies to neighbours on their own network.
/// For ``OwnRouting/streamPorts``, just before the main table so that the container's rules keep their usual order:
///
///     32765: from ADDRESS ipproto tcp sport FIRST-LAST lookup 217
struct PortRules {
    private static let (neighbourPriority, datagramPriority): (UInt32, UInt32) = (218, 219)
    private static let streamPriority: UInt32 = 32_765
    private static let mainTable: UInt8 = 254

    let socket: NetlinkSocket

    /// A return path without the rule for all that leaves from its address belongs to a container with own routing.
    func read() throws(SwarmError) -> (datagramPorts: [ClosedRange<UInt16>], ownRouting: OwnRouting?) {
        let rules: [Found] = try list()
        let isForAll: Bool = rules.contains { $0.priority == UInt32(KernelNetwork.returnTable) }
        return (
            Self.ports(rules, Self.datagramPriority),
            isForAll ? nil : OwnRouting(streamPorts: Self.ports(rules, Self.streamPriority))
        )
    }

    func set(for path: ReturnPath?) throws(SwarmError) {
        let rules: [Found] = try list()
        for range in Self.ports(rules, Self.streamPriority) { try remove(Self.streamRule(range, from: nil)) }
        for range in path?.ownRouting?.streamPorts ?? [] { try add(Self.streamRule(range, from: path?.address)) }
        let (former, wanted) = (Self.ports(rules, Self.datagramPriority), path?.datagramPorts ?? [])
        guard former != wanted else { return }
        for range in former { try remove(Self.datagramRule(range)) }
        let neighbours = NetlinkRequest.rule(Self.neighbourPriority, from: IPv4Address(0), table: Self.mainTable)
        neighbours.put(FRA_SUPPRESS_PREFIXLEN, UInt32(0))
        guard !wanted.isEmpty else { return try remove(neighbours) }
        for rule in [neighbours] + wanted.map(Self.datagramRule) { try add(rule) }
    }

    private typealias Found = (priority: UInt32?, ports: ClosedRange<UInt16>?)

    /// The rules that lead to the return path's table.
    private func list() throws(SwarmError) -> [Found] {
        try socket.dump(RTM_GETRULE, .rule(nil, table: 0), "list routing rules") { rule in
            guard rule.load(fib_rule_hdr.self)?.table == KernelNetwork.returnTable else { return nil }
            let attributes = rule.attributes(after: fib_rule_hdr.self)
            let ports = attributes.attribute(FRA_SPORT_RANGE)?.load(fib_rule_port_range.self)
            let priority = attributes.attribute(FRA_PRIORITY)?.load(UInt32.self)
            return (priority, ports.flatMap { $0.start <= $0.end ? $0.start...$0.end : nil })
        }
    }

    private static func ports(_ rules: [Found], _ priority: UInt32) -> [ClosedRange<UInt16>] {
        rules.filter { $0.priority == priority }.compactMap(\.ports)
    }

    private func add(_ rule: NetlinkRequest) throws(SwarmError) {
        try socket.request(
            RTM_NEWRULE, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), rule, "add a routing rule for a published port",
            ignoring: [NLE_EXIST])
    }

    private func remove(_ rule: NetlinkRequest) throws(SwarmError) {
        try socket.request(RTM_DELRULE, rule, "remove a routing rule", ignoring: [NLE_OBJ_NOTFOUND])
    }

    private static func datagramRule(_ ports: ClosedRange<UInt16>) -> NetlinkRequest {
        rule(datagramPriority, from: IPv4Address(0), ports: ports)
    }

    private static func streamRule(_ ports: ClosedRange<UInt16>, from source: IPv4Address?) -> NetlinkRequest {
        rule(streamPriority, from: source, ports: ports).put(FRA_IP_PROTO, UInt8(IPPROTO_TCP))
    }

    private static func rule(
        _ priority: UInt32, from source: IPv4Address?, ports: ClosedRange<UInt16>
    ) -> NetlinkRequest {
        .rule(priority, from: source, table: KernelNetwork.returnTable)
            .put(FRA_SPORT_RANGE, [UInt8](bytesOf: fib_rule_port_range(start: ports.lowerBound, end: ports.upperBound)))
    }
}
