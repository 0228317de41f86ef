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
    private static let headerLength: Int = 12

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
        var neighbours: NetlinkPayload = Self.rule(Self.neighbourPriority, from: IPv4Address(0), table: Self.mainTable)
        neighbours.put(Int(FRA_SUPPRESS_PREFIXLEN), UInt32(0))
        guard !wanted.isEmpty else { return try remove(neighbours) }
        for rule in [neighbours] + wanted.map(Self.datagramRule) { try add(rule) }
    }

    private typealias Found = (priority: UInt32?, ports: ClosedRange<UInt16>?)

    /// The rules that lead to the return path's table.
    private func list() throws(SwarmError) -> [Found] {
        let rules: [[UInt8]] = try socket.dump(RTM_GETRULE, .rule(sourceLength: 0, table: 0), "list routing rules") {
            $0.count >= Self.headerLength && $0[4] == KernelNetwork.returnTable
        }
        return rules.map { rule -> Found in
            let attributes: ArraySlice<UInt8> = rule.dropFirst(Self.headerLength)
            let priority: UInt32? = attributes.attribute(FRA_PRIORITY)?.hostInteger(at: 0)
            guard let ends = attributes.attribute(FRA_SPORT_RANGE)?.hostInteger(at: 0), ends & 0xffff <= ends >> 16
            else { return (priority, nil) }
            return (priority, UInt16(ends & 0xffff)...UInt16(ends >> 16))
        }
    }

    private static func ports(_ rules: [Found], _ priority: UInt32) -> [ClosedRange<UInt16>] {
        rules.filter { $0.priority == priority }.compactMap(\.ports)
    }

    private func add(_ rule: NetlinkPayload) throws(SwarmError) {
        try socket.request(
            RTM_NEWRULE, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), rule, "add a routing rule for a published port",
            ignoring: [NLE_EXIST])
    }

    private func remove(_ rule: NetlinkPayload) throws(SwarmError) {
        try socket.request(RTM_DELRULE, rule, "remove a routing rule", ignoring: [NLE_OBJ_NOTFOUND])
    }

    private static func datagramRule(_ ports: ClosedRange<UInt16>) -> NetlinkPayload {
        rule(datagramPriority, from: IPv4Address(0), ports: ports)
    }

    private static func streamRule(_ ports: ClosedRange<UInt16>, from source: IPv4Address?) -> NetlinkPayload {
        var payload: NetlinkPayload = rule(streamPriority, from: source, ports: ports)
        payload.put(Int(FRA_IP_PROTO), UInt8(IPPROTO_TCP))
        return payload
    }

    private static func rule(
        _ priority: UInt32, from source: IPv4Address?, ports: ClosedRange<UInt16>? = nil,
        table: UInt8 = KernelNetwork.returnTable
    ) -> NetlinkPayload {
        var payload: NetlinkPayload = .rule(sourceLength: source == nil ? 0 : 32, table: table)
        payload.put(Int(FRA_PRIORITY), priority)
        if let source { payload.put(Int(FRA_SRC), source) }
        if let ports { payload.put(Int(FRA_SPORT_RANGE), UInt32(ports.lowerBound) | UInt32(ports.upperBound) << 16) }
        return payload
    }
}
