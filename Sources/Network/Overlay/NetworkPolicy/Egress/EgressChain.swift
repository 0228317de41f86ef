import SwarmCore

/// Turns an egress list into the rules of a chain, which returns for a packet that the list allows.
///
/// Subnets of one prefix length share a hash set, so a packet costs a lookup for each length, and rules may overlap.
enum EgressChain {
    static func rules(for list: String) -> [String] {
        var sets: [String: Set<String>] = [:]
        var (ranges, internet): ([String], [RulePorts?]) = ([], [])
        for rule in (try? EgressRule.list(list)) ?? [] {
            guard case .subnet(let subnet) = rule.destination else {
                internet.append(rule.ports)
                continue
            }
            let (field, addresses): (String, [String]) = masked(subnet)
            guard let ports = rule.ports else {
                sets[field, default: []].formUnion(addresses)
                continue
            }
            if ports.range.count > 1 {
                ranges.append("\(field) \(set(Set(addresses))) \(match(ports))")
            } else {
                sets["\(field) . \(port)", default: []].formUnion(addresses.map { "\($0) . \(key(ports))" })
            }
        }
        let matches: [String] = sets.sorted { $0.key < $1.key }.map { "\($0.key) \(set($0.value))" } + ranges
        return matches.map { $0 + " return" } + internetRules(internet) + ["goto refuse"]
    }

    private static let port: String = "meta l4proto . th dport"

    private static func internetRules(_ all: [RulePorts?]) -> [String] {
        guard !all.isEmpty else { return [] }
        guard !all.contains(nil) else { return ["jump only_internet", "meta nfproto { ipv4, ipv6 } return"] }
        let ports: [RulePorts] = all.compactMap(\.self)
        let single: Set<String> = Set(ports.filter { $0.range.count == 1 }.map(key))
        return ["jump only_internet"] + (single.isEmpty ? [] : ["\(port) \(set(single)) return"])
            + ports.filter { $0.range.count > 1 }.map { match($0) + " return" }
    }

    /// Divides the subnet into up to eight whose length is a multiple of four, which leaves few lengths to look up.
    private static func masked(_ subnet: IPSubnet) -> (field: String, addresses: [String]) {
        switch subnet {
        case .v4(let subnet):
            let length: Int = (subnet.prefixLength + 3) & ~3
            let parts: Range<Int> = 0..<1 << (length - subnet.prefixLength)
            let mask: IPv4Address = IPv4Address(IPv4Subnet(subnet.address, prefixLength: length).mask)
            return ("ip daddr & \(mask)", parts.map { "\(subnet.address.advanced(by: $0 << (32 - length)))" })
        case .v6(let subnet):
            let (length, first): (Int, IPv6Address) = ((subnet.prefixLength + 3) & ~3, subnet.address)
            let parts: Range<UInt64> = 0..<1 << (length - subnet.prefixLength)
            let mask: IPv6Subnet = IPv6Subnet(IPv6Address(high: .max, low: .max), prefixLength: length)
            let addresses: [IPv6Address] = parts.map { (part: UInt64) in
                IPv6Address(high: first.high | part << (64 - length), low: first.low | part << (128 - length))
            }
            return ("ip6 daddr & \(mask.network)", addresses.map(\.description))
        }
    }

    private static func match(_ ports: RulePorts) -> String { "\(ports.transport) dport \(ports.numbers)" }
    private static func key(_ ports: RulePorts) -> String { "\(ports.transport) . \(ports.numbers)" }
    private static func set(_ elements: Set<String>) -> String { "{ \(elements.sorted().joined(separator: ",\n")) }" }
}
