import CNetlink
import SwarmCore

/// The routing rules in a container for ``ReturnPath/datagramPorts``:
///
///     218: from 0.0.0.0 lookup main suppress_prefixlength 0
///     219: from 0.0.0.0 sport FIRST-LAST lookup 217
///
/// They apply only while the source address is open, and the first keeps replies to neighbours on their own network.
struct PortRules {
    private static let (neighbourPriority, portPriority): (UInt32, UInt32) = (218, 219)
    private static let mainTable: UInt8 = 254
    private static let headerLength: Int = 12

    let socket: NetlinkSocket

    func ports() throws(SwarmError) -> [ClosedRange<UInt16>] {
        try socket.dump(RTM_GETRULE, .rule(sourceLength: 0, table: 0), "list routing rules").compactMap { rule in
            let attributes: ArraySlice<UInt8> = rule.dropFirst(Self.headerLength)
            guard attributes.attribute(FRA_PRIORITY)?.hostInteger(at: 0) == Self.portPriority,
                let ends = attributes.attribute(FRA_SPORT_RANGE)?.hostInteger(at: 0), ends & 0xffff <= ends >> 16
            else { return nil }
            return UInt16(ends & 0xffff)...UInt16(ends >> 16)
        }
    }

    func set(_ wanted: [ClosedRange<UInt16>]) throws(SwarmError) {
        for range in try ports() { try socket.request(RTM_DELRULE, Self.rule(for: range), "remove a routing rule") }
        var neighbours: NetlinkPayload = Self.rule(Self.neighbourPriority, table: Self.mainTable)
        neighbours.put(Int(FRA_SUPPRESS_PREFIXLEN), UInt32(0))
        for rule in [neighbours] + wanted.map(Self.rule(for:)) {
            try socket.request(
                RTM_NEWRULE, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), rule, "add a routing rule for a published port",
                ignoring: [NLE_EXIST])
        }
    }

    private static func rule(for range: ClosedRange<UInt16>) -> NetlinkPayload {
        var payload: NetlinkPayload = rule(portPriority, table: KernelNetwork.returnTable)
        payload.put(Int(FRA_SPORT_RANGE), UInt32(range.lowerBound) | UInt32(range.upperBound) << 16)
        return payload
    }

    private static func rule(_ priority: UInt32, table: UInt8) -> NetlinkPayload {
        var payload: NetlinkPayload = .rule(sourceLength: 32, table: table)
        payload.put(Int(FRA_PRIORITY), priority)
        payload.put(Int(FRA_SRC), IPv4Address(0))
        return payload
    }
}
