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
            let (field, address): (String, String) = masked(subnet)
            guard let ports = rule.ports else {
                sets[field, default: []].insert(address)
                continue
            }
            if ports.range.count > 1 {
                ranges.append("\(field) == \(address) \(match(ports))")
            } else {
                sets["\(field) . \(port)", default: []].insert("\(address) . \(key(ports))")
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

    private static func masked(_ subnet: IPSubnet) -> (field: String, address: String) {
        switch subnet {
        case .v4(let subnet): return ("ip daddr & \(IPv4Address(subnet.mask))", "\(subnet.address)")
        case .v6(let subnet):
            let mask: IPv6Subnet = IPv6Subnet(IPv6Address(high: .max, low: .max), prefixLength: subnet.prefixLength)
            return ("ip6 daddr & \(mask.network)", "\(subnet.address)")
        }
    }

    private static func match(_ ports: RulePorts) -> String { "\(ports.transport) dport \(ports.numbers)" }
    private static func key(_ ports: RulePorts) -> String { "\(ports.transport) . \(ports.numbers)" }
    private static func set(_ elements: Set<String>) -> String { "{ \(elements.sorted().joined(separator: ",\n")) }" }
}
