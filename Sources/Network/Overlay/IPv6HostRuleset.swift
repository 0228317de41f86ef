package import LoadBalancer
package import SwarmCore

/// The content of the host's IPv6 table: published ports, egress, and the limits of forwarding.
package struct IPv6HostRuleset: Sendable, Equatable {
    package static let tableName: String = "ip6 swarmd"

    /// An uplink's IPv6 address or its translator's, and the port there.
    package struct Target: Sendable, Equatable {
        package var address: IPv6Address
        package var port: UInt16
    }

    /// The links that forward only because swarmd needs it. They forward to uplinks and nowhere else.
    package enum Restriction: Sendable, Equatable {
        case links([String])
        case allLinks
    }

    /// Whether any uplink carries IPv6.
    package var isForwarding: Bool = false
    /// The addresses that dual-stack networks have on their uplinks.
    package var uplinks: [IPv6Address] = []
    /// The subnets that the host routes into uplinks.
    package var routedSubnets: [IPv6Subnet] = []
    /// The subnets of all dual-stack networks on this node.
    package var subnets: [IPv6Subnet] = []
    package var ports: [PublishedPort.Key: Target] = [:]
    /// Published ports that refuse IPv6 clients.
    package var closedPorts: Set<PublishedPort.Key> = []
    package var restriction: Restriction = .links([])
    /// With br_netfilter, frames that only cross one of these pass the forward hook too.
    package var bridges: [String] = []

    package init() {}

    /// A host that needs no IPv6 rules gets no table.
    package var isEmpty: Bool { !isForwarding && closedPorts.isEmpty }

    /// `prefix` starts the name of every uplink.
    package func replacement(prefix: String) -> WholeTable {
        let content: String =
            closed.declaration + maps.map(\.declaration).joined() + chains(prefix).map(\.declaration).joined()
        return WholeTable(name: Self.tableName, content: content)
    }

    /// The commands from `old` to this content, as transactions to run in order; nil if the table must be replaced.
    package func transactions(from old: IPv6HostRuleset, prefix: String) -> [String]? {
        guard !isEmpty, !old.isEmpty, isForwarding == old.isForwarding else { return nil }
        let name: String = Self.tableName
        var commands: [String] = closed.changes(from: old.closed, in: name)
        if ports != old.ports { commands += zip(maps, old.maps).flatMap { $0.changes(from: $1, in: name) } }
        for (new, former) in zip(chains(prefix), old.chains(prefix)) where new != former {
            commands += new.rewrite(in: name)
        }
        return RuleText.transactions(commands)
    }

    private var closed: RuleMap<PublishedPort.Key, String> {
        let elements: [PublishedPort.Key: String] = Dictionary(
            uniqueKeysWithValues: closedPorts.map { ($0, "0") })
        return Self.map("closed", "inet_proto . inet_service : mark", elements)
    }

    /// Addresses and ports are in separate maps, because old versions of nftables mishandle concatenated values.
    private var maps: [RuleMap<PublishedPort.Key, String>] {
        let bound: [PublishedPort.Key: Target] = ports.filter { $0.key.boundIPv6Address != nil }
        let open: [PublishedPort.Key: Target] = ports.filter { $0.key.boundIPv6Address == nil }
        let key: String = "inet_proto . inet_service"
        return [
            Self.map("addresses", "\(key) : ipv6_addr", open.mapValues(\.address.description)),
            Self.map("ports", "\(key) : inet_service", open.mapValues(\.port.description)),
            Self.map("bound_addresses", "ipv6_addr . \(key) : ipv6_addr", bound.mapValues(\.address.description)),
            Self.map("bound_ports", "ipv6_addr . \(key) : inet_service", bound.mapValues(\.port.description)),
        ]
    }

    private static func map(
        _ name: String, _ type: String, _ elements: [PublishedPort.Key: String]
    ) -> RuleMap<PublishedPort.Key, String> {
        RuleMap(
            name: name, type: type, elements: elements,
            key: { ($0.boundIPv6Address.map { "\($0) . " } ?? "") + "\($0.transport.rawValue) . \($0.port)" },
            value: { $0 })
    }

    /// The same chains in the same order, as long as `isForwarding` stays.
    private func chains(_ prefix: String) -> [RuleChain] {
        // Linux 6.1 refuses a lookup in a map whose result goes nowhere.
        let isClosed: String = "ct state new meta mark set \(RuleText.port) map @closed"
        let refusal: RuleChain = RuleChain(
            name: "refuse", hook: "filter hook input priority raw",
            rules: ["\(isClosed) meta l4proto tcp reject with tcp reset", "\(isClosed) reject"])
        guard isForwarding else { return [refusal] }
        let (uplink, bound): (String, String) = ("\"\(prefix)*\"", "ip6 daddr . \(RuleText.port)")
        // The kernel does not forward packets from link-local clients.
        let entry: [String] = ["ip6 saddr != fe80::/10 fib daddr type local goto publish"]
        let clamp: String = "tcp flags & syn == syn tcp option maxseg size set \(IPv6Translator.segmentSize)"
        return [
            refusal,
            RuleChain(
                name: "publish",
                rules: [
                    "\(RuleText.hasPorts) dnat to \(bound) map @bound_addresses : \(bound) map @bound_ports",
                    "\(RuleText.hasPorts) dnat to \(RuleText.port) map @addresses : \(RuleText.port) map @ports",
                ]),
            RuleChain(name: "pre", hook: "nat hook prerouting priority dstnat", rules: entry),
            RuleChain(name: "local_out", hook: "nat hook output priority -100", rules: entry),
            RuleChain(name: "post", hook: "nat hook postrouting priority srcnat", rules: sourceRules(uplink)),
            RuleChain(
                name: "clamp_out", hook: "filter hook postrouting priority mangle",
                rules: ["ip6 daddr \(IPv6Translator.prefix) \(clamp)"]),
            RuleChain(
                name: "clamp_in", hook: "filter hook prerouting priority mangle",
                rules: ["ip6 saddr \(IPv6Translator.prefix) \(clamp)"]),
            RuleChain(name: "forward", hook: "filter hook forward priority filter", rules: forwardRules(uplink)),
        ]
    }

    /// A client of a dual-stack task keeps its address, unless the reply would not come back this way.
    private func sourceRules(_ uplink: String) -> [String] {
        let clients: IPv4Subnet = IPv6Translator.clients
        let (first, last) = (clients.network.advanced(by: 1), clients.broadcast.advanced(by: -1))
        // With `persistent`, the kernel chooses the address by a hash of the client's alone.
        let translated: String =
            "ip6 daddr \(IPv6Translator.prefix) snat to "
            + "\(IPv6Translator.address(for: first))-\(IPv6Translator.address(for: last)) persistent"
        guard !uplinks.isEmpty else { return [translated] }
        let own: [IPv6Subnet] = uplinks.map { IPv6Subnet($0, prefixLength: 128) }
        let loopback: IPv6Subnet = IPv6Subnet(IPv6Address(high: 0, low: 1), prefixLength: 128)
        return [
            translated,
            "oifname \(uplink) ct status dnat ip6 saddr \(RuleText.intervals([loopback] + own + subnets)) masquerade",
            "oifname != \(uplink) ip6 saddr \(RuleText.intervals(own + routedSubnets)) masquerade",
        ]
    }

    private func forwardRules(_ uplink: String) -> [String] {
        // While an uplink is missing, its traffic would follow the default route.
        let own: [IPv6Subnet] = [IPv6Subnet(Uplink.ipv6Address(for: IPv4Address(0)), prefixLength: 96)]
        var rules: [String] = [
            "oifname != \(uplink) ip6 daddr \(RuleText.intervals(own + [IPv6Translator.prefix])) drop",
            "ct state established,related accept", "ct status dnat accept", "oifname \(uplink) drop",
        ]
        if !bridges.isEmpty {
            rules.append("iifname . oifname \(RuleText.set(bridges.map { "\"\($0)\" . \"\($0)\"" })) accept")
        }
        switch restriction {
        case .allLinks: rules.append("iifname != \(uplink) drop")
        case .links(let names) where !names.isEmpty:
            rules.append("iifname \(RuleText.set(names.map { "\"\($0)\"" })) drop")
        case .links: break
        }
        return rules
    }
}
