package import LoadBalancer
package import Reports
package import SwarmCore

/// The host's table that applies a `FirewallMirror` to published ports.
///
/// It names no published port, so a port is guarded from the moment it opens. Its NAT chain sees only a connection's
/// first packet, and an open port costs that packet one lookup for each stage.
package struct MirrorTable: Sendable, Equatable {
    package static let name = "swarmd_firewall"
    package static let tableName = "inet " + name

    private let mirror: FirewallMirror
    /// The other nodes, which count as private clients.
    private let members: Set<IPv4Address>
    /// The ports whose IPv6 clients swarmd relays. Their packets are not forwarded.
    private let relayed: Set<PublishedPort.Key>

    /// Nil if the mirror refuses nobody and has no alias. The host then gets no table.
    package init?(_ mirror: FirewallMirror, members: Set<IPv4Address>, relayed: some Sequence<PublishedPort.Key>) {
        guard !mirror.stages.isEmpty || !mirror.aliases.isEmpty else { return nil }
        (self.mirror, self.members, self.relayed) = (mirror, members, Set(relayed.map(\.onAllAddresses)))
    }

    /// `prefix` starts the name of every uplink.
    package func replacement(prefix: String) -> WholeTable {
        var writer = Writer(links: mirror.links, uplinks: "\"\(prefix)*\"", hasMembers: !members.isEmpty)
        var lookups: [Bool: [String]] = [:]
        for stage in mirror.stages {
            var entries: [String: [String]] = [:]
            let ports = stage.ports.flatMap { refusal, ports in ports.map { (port: $0, refusal: refusal) } }
            for (port, refusal) in ports.sorted(by: { $0.port.range.lowerBound < $1.port.range.lowerBound }) {
                let chain = writer.chain(for: refusal, isIPv6: stage.isIPv6)
                entries[port.transport, default: []].append("\(port.numbers) : jump \(chain)")
            }
            lookups[stage.isIPv6, default: []] += entries.sorted { $0.key < $1.key }.map {
                "meta l4proto \($0.key) ct original proto-dst vmap \(RuleText.set($0.value))"
            }
        }
        let relays = relayed.sorted().map { "\($0.transport.rawValue) . \($0.port)" }
        let chains = [
            RuleChain(name: "ipv4_ports", rules: lookups[false] ?? []),
            RuleChain(name: "ipv6_ports", rules: lookups[true] ?? []),
            // It comes before every chain that translates, because those end the hook.
            RuleChain(
                name: "published", hook: "nat hook postrouting priority -190",
                rules: [
                    "oifname \(writer.uplinks) meta nfproto ipv4 goto ipv4_ports",
                    "oifname \(writer.uplinks) goto ipv6_ports",
                ]),
        ]
        let input = RuleChain(
            name: "relayed", hook: "filter hook input priority filter",
            rules: relays.isEmpty
                ? []
                : ["meta nfproto ipv6 ct state new iif != lo \(RuleText.port) \(RuleText.set(relays)) goto ipv6_ports"])
        let aliases = mirror.aliases.flatMap { $0.chains(prefix: prefix) }
        let elements = members.isEmpty ? "" : " elements = \(RuleText.set(members.sorted()));"
        return WholeTable(
            name: Self.tableName,
            content: "  set members { type ipv4_addr;\(elements) }\n"
                + (writer.chains + chains + aliases).map(\.declaration).joined()
                + input.declarationIfUsed)
    }

    /// Writes the chains that drop refused clients, and let the others return.
    private struct Writer {
        let links: [String]
        let uplinks: String
        let hasMembers: Bool
        var chains: [RuleChain] = []
        var names: [[String]: String] = [:]

        mutating func chain(for refusal: FirewallMirror.Refusal, isIPv6: Bool) -> String {
            // Tasks and the host's own programs are no clients from outside.
            var rules = ["iifname \(uplinks) accept", "meta iif 0 accept"]
            let (inside, outside) = (refusal.regions[.private] ?? [], refusal.regions[.public] ?? [])
            if inside != outside {
                let subnets = EgressRule.privateSubnets.filter { if case .v6 = $0 { isIPv6 } else { !isIPv6 } }
                let target = chain(byLink: inside, isIPv6: isIPv6)
                rules.append("\(isIPv6 ? "ip6" : "ip") saddr \(RuleText.set(subnets)) goto \(target)")
                if hasMembers, !isIPv6 { rules.append("ip saddr @members goto \(target)") }
            }
            let target = chain(byLink: outside, isIPv6: isIPv6)
            return chain(rules + ["goto \(target)"])
        }

        private mutating func chain(byLink regions: [ClientRegion], isIPv6: Bool) -> String {
            var rules: [String] = []
            for (index, link) in links.dropLast().enumerated() {
                let wider = index + 1 + FirewallMirror.position(of: link, in: links.dropFirst(index + 1))
                guard regions[index] != regions[wider],
                    RuleText.isLiteral(linkName: link.hasSuffix("*") ? String(link.dropLast()) : link)
                else { continue }
                rules.append("iifname \"\(link)\" goto \(chain(Self.drops(regions[index], isIPv6: isIPv6)))")
            }
            return chain(rules + (regions.last.map { Self.drops($0, isIPv6: isIPv6) } ?? []))
        }

        private mutating func chain(_ rules: [String]) -> String {
            if let name = names[rules] { return name }
            let name = "clients_\(chains.count)"
            names[rules] = name
            chains.append(RuleChain(name: name, rules: rules))
            return name
        }

        private static func drops(_ region: ClientRegion, isIPv6: Bool) -> [String] {
            let (header, end): (String, UInt128) = isIPv6 ? ("ip6", .max) : ("ip", 1 << 32)
            func address(_ number: UInt128) -> String {
                isIPv6
                    ? IPv6Address(high: UInt64(number >> 64), low: UInt64(truncatingIfNeeded: number)).description
                    : IPv4Address(UInt32(number)).description
            }
            return region.boxes.compactMap { box in
                let conditions = [
                    condition("\(header) saddr", box.source, below: end, address),
                    condition("ct original \(header) daddr", box.destination, below: end, address),
                    condition("th sport", box.sourcePort, below: 1 << 16, \.description),
                ]
                return conditions.contains(nil) ? nil : conditions.compactMap(\.self).joined() + "counter drop"
            }
        }

        /// Empty if all values match, and nil if none does.
        private static func condition(
            _ field: String, _ numbers: NumberSet, below end: UInt128, _ text: (UInt128) -> String
        ) -> String? {
            let possible = NumberSet(0..<end)
            let (inside, outside) = (numbers.intersection(possible), possible.subtracting(numbers))
            guard !inside.isEmpty, !outside.isEmpty else { return inside.isEmpty ? nil : "" }
            let isNegated = outside.ranges.count < inside.ranges.count
            let items = (isNegated ? outside : inside).ranges.map {
                text($0.lowerBound) + ($0.upperBound - 1 == $0.lowerBound ? "" : "-" + text($0.upperBound - 1))
            }
            return "\(field) \(isNegated ? "!= " : ""){ \(items.joined(separator: ",\n")) } "
        }
    }
}
