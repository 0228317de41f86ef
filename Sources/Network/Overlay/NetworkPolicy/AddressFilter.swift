import LoadBalancer
import SwarmCore

/// The rules that apply a network's allow lists to forwarded packets, after the load balancer has chosen a task.
///
/// Maps turn the server's address into the number of its list (`meta priority`), and the client's address into the
/// number of its service or stack (`meta mark`). A rule is a set element with both numbers. A task therefore needs at
/// most three elements for each family, and a packet's cost does not depend on the number of rules.
///
/// An allowed connection gets a stamp (`ct mark`), with which its further packets skip the lookups. The stamp changes
/// whenever a rule or an address goes. All connections are then checked again, which ends the revoked ones.
struct AddressFilter: Sendable {
    static let tableName = "inet swarm_policy"
    static let neighbourDiscovery = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }"
    /// The most entries in each set of refusals. When the set with ports is full, only pairs are counted.
    static let (maximumRefusedPorts, maximumRefusedPairs) = (1024, 4096)
    private static let anybody: UInt32 = 1
    /// The tunnel's route lookup would see the mark.
    private static let passing = "meta mark set 0 meta priority set 0 accept"

    /// The two directions of a connection, with the header fields that hold its ends.
    private struct Direction {
        static let request = Direction(name: "request", client: "saddr", server: "daddr", port: "dport", link: "iif")
        static let response = Direction(name: "response", client: "daddr", server: "saddr", port: "sport", link: "oif")

        var name, client, server, port, link: String
    }

    let shape: NetworkShape
    private(set) var network = ProtectedNetwork()
    /// The sources that rules name, with the count of those rules.
    private var sources: [PolicyIdentity: (number: UInt32, users: Int)] = [:]
    private var nextNumber = AddressFilter.anybody + 1
    /// The rules use it with the highest bit set, which the load balancer's marks never have.
    private var stamp: UInt32

    init(_ shape: NetworkShape, firstStamp: UInt32) { (self.shape, stamp) = (shape, firstStamp) }

    /// Sources keep their numbers for as long as a rule names them.
    func updated(to new: ProtectedNetwork) -> AddressFilter {
        var filter = self
        filter.network = new
        let changes = new.lists.changes(since: network.lists)
        for grant in changes.compactMap(\.new).flatMap(\.grants) where grant.source != .anybody {
            if filter.sources[grant.source] == nil { filter.nextNumber += 1 }
            filter.sources[grant.source, default: (filter.nextNumber - 1, 0)].users += 1
        }
        for grant in changes.compactMap(\.old).flatMap(\.grants) {
            filter.sources[grant.source]?.users -= 1
            if filter.sources[grant.source]?.users == 0 { filter.sources[grant.source] = nil }
        }
        let departed = new.endpoints.changes(since: network.endpoints).lazy.compactMap(\.old)
        if !changes.isEmpty || departed.contains(where: { !elements(of: $0).isEmpty }) { filter.stamp &+= 1 }
        return filter
    }

    /// This filter must have come from `old`. Unless a list has changed, only the changed endpoints are read.
    func addChanges(from old: AddressFilter, to changes: inout TableChanges) {
        let lists = network.lists.changes(since: old.network.lists)
        let (removed, added) = (lists.compactMap(\.old), lists.compactMap(\.new))
        var (before, after) = (removed.flatMap(old.elements), added.flatMap(elements))
        if lists.isEmpty {
            let endpoints = network.endpoints.changes(since: old.network.endpoints)
            before += endpoints.compactMap(\.old).flatMap(old.elements)
            after += endpoints.compactMap(\.new).flatMap(elements)
        } else {
            before += old.network.endpoints.flatMap(old.elements)
            after += network.endpoints.flatMap(elements)
        }
        changes.replace(before, with: after, in: Self.tableName)
        // With the deletions, or a connection could get the new stamp under the old rules.
        if stampedChains != old.stampedChains {
            changes.deletions += stampedChains.flatMap { $0.rewrite(in: Self.tableName) }
        }
        guard (removed + added).contains(where: { $0.grants.contains(where: \.hasRange) }) else { return }
        for direction in [Direction.request, .response] {
            let wanted = ranges(direction)
            var both = wanted
            both.rules += old.ranges(direction).rules
            changes.updates += both.rewrite(in: Self.tableName)
            changes.deletions += wanted.rewrite(in: Self.tableName)
        }
    }

    // MARK: Elements

    func elements(of endpoint: PolicyEndpoint) -> [RuleElement] {
        let numbers = [
            ("lists", endpoint.list), ("services", sources[endpoint.identity]?.number),
            ("stacks", endpoint.identity.enclosingStack.flatMap { sources[$0]?.number }),
        ]
        return shape.families.flatMap { family in
            numbers.compactMap { map, number in
                number.map { RuleElement(set: map + family.suffix, key: family.address(endpoint.id), value: "\($0)") }
            }
        }
    }

    func elements(of list: AllowList) -> [RuleElement] { list.grants.compactMap { element(of: $0, in: list) } }

    /// Nil for a range of ports, which is a rule.
    func element(of grant: AllowList.Grant, in list: AllowList) -> RuleElement? {
        let pair = "\(number(of: grant.source)) . \(list.id)"
        guard let ports = grant.ports else { return RuleElement(set: "full_grants", key: pair) }
        guard !grant.hasRange else { return nil }
        return RuleElement(set: "port_grants", key: "\(pair) . \(ports.transport.number) . \(ports.range.lowerBound)")
    }

    private func number(of source: PolicyIdentity) -> UInt32 {
        source == .anybody ? Self.anybody : sources[source]?.number ?? 0
    }

    // MARK: Rules

    var content: TableContent {
        var sets = [
            ("set full_grants", "type mark . classid"),
            ("set port_grants", "type mark . classid . inet_proto . inet_service"),
        ]
        var chains = [PolicyChain(name: "let_pass", rules: [Self.passing]), admission]
        for direction in [Direction.request, .response] { chains += [ranges(direction), grants(direction)] }
        for family in shape.families {
            let (suffix, type) = (family.suffix, family.addressType)
            let dynamic = "flags dynamic, timeout; timeout 10m; size"
            sets += [
                ("map lists\(suffix)", "type \(type) : classid"), ("map services\(suffix)", "type \(type) : mark"),
                ("map stacks\(suffix)", "type \(type) : mark"),
                (
                    "set refused_ports\(suffix)",
                    "type \(type) . \(type) . inet_proto . inet_service; \(dynamic) \(Self.maximumRefusedPorts);"
                ),
                ("set refused_pairs\(suffix)", "type \(type) . \(type); \(dynamic) \(Self.maximumRefusedPairs);"),
            ]
            chains += [refusal(family), check(.request, family), check(.response, family)]
        }
        let all = network.lists.flatMap(elements) + network.endpoints.flatMap(elements)
        return TableContent(name: Self.tableName, sets: sets, elements: all, chains: chains + entrances)
    }

    /// The names of the sets that count refused packets.
    var refusalSets: [String] { shape.families.flatMap { ["refused_ports" + $0.suffix, "refused_pairs" + $0.suffix] } }

    /// Nil on the ingress network, whose return path needs the connections' marks.
    private var stampText: String? { shape.ingressAddress == nil ? String(stamp | 1 << 31) : nil }
    private var stampedChains: [PolicyChain] { [admission, forwarded] }

    private var admission: PolicyChain {
        PolicyChain(name: "admit", rules: [(stampText.map { "ct mark set \($0) " } ?? "") + Self.passing])
    }

    private var forwarded: PolicyChain {
        let rules = ["ct direction reply goto responses", "ct state new tcp flags & syn == 0 jump resumed"]
        return PolicyChain(
            name: "forwarded", hook: "forward priority filter",
            rules: (stampText.map { ["ct mark \($0) accept"] } ?? []) + rules + lookups(.request))
    }

    private var entrances: [PolicyChain] {
        [
            PolicyChain(name: "responses", rules: lookups(.response)),
            // Conntrack would take a server's packet of a forgotten connection for a new one that the server opened.
            PolicyChain(name: "resumed", rules: lookups(.response, verdict: "meta l4proto tcp reject with tcp reset")),
            forwarded,
        ]
    }

    private func lookups(_ direction: Direction, verdict: String? = nil) -> [String] {
        shape.families.map { family in
            "meta priority set \(family.header) \(direction.server) map @lists\(family.suffix) "
                + (verdict ?? "goto \(direction.name)\(family.suffix)")
        }
    }

    private func check(_ direction: Direction, _ family: PolicyFamily) -> PolicyChain {
        let (client, suffix) = ("\(family.header) \(direction.client)", family.suffix)
        var rules: [String] = []
        // Clients of published ports. Pinning keeps tasks from using these addresses.
        if let node = shape.ingressAddress {
            rules += ["\(client) != \(family.subnet) goto admit", "\(client) \(family.address(node)) goto admit"]
        }
        rules += ["\(client) map @services\(suffix)", "\(client) map @stacks\(suffix)", "\(Self.anybody)"].map {
            "meta mark set \($0) jump \(direction.name)_grants"
        }
        rules.append("\(direction.link)name \"\(Uplink.innerName)\" ct status dnat goto admit")
        // An ICMP error must not stamp the connection that it is about.
        rules.append("ct state related goto let_pass")
        if family.header == "ip6" { rules.append("\(Self.neighbourDiscovery) goto let_pass") }
        if direction.name == Direction.response.name {
            rules += ["meta l4proto tcp reject with tcp reset", "drop"]
        } else {
            let pair = "\(family.header) saddr . \(family.header) daddr"
            rules += [
                "ct state invalid drop",
                "meta l4proto { tcp, udp, sctp } update @refused_ports\(suffix) "
                    + "{ \(pair) . meta l4proto . th dport counter } goto refuse\(suffix)",
                "update @refused_pairs\(suffix) { \(pair) counter }", "goto refuse\(suffix)",
            ]
        }
        return PolicyChain(name: direction.name + suffix, rules: rules)
    }

    /// A SYN is dropped, so that a client whose rule is still on its way succeeds with its retransmission.
    private func refusal(_ family: PolicyFamily) -> PolicyChain {
        let header = family.header
        return PolicyChain(
            name: "refuse" + family.suffix,
            rules: [
                "meta l4proto != tcp drop", "tcp flags & (syn | rst) != 0 drop",
                // The reset of a bridged packet bypasses NAT, and must come from the address that the client called.
                "ct status dnat \(header) daddr set ct original \(header) daddr",
                "meta l4proto tcp reject with tcp reset",
            ])
    }

    private func grants(_ direction: Direction) -> PolicyChain {
        PolicyChain(
            name: direction.name + "_grants",
            rules: [
                "meta mark . meta priority . meta l4proto . th \(direction.port) @port_grants goto admit",
                "meta mark . meta priority @full_grants goto admit", "goto \(direction.name)_ranges",
            ])
    }

    private func ranges(_ direction: Direction) -> PolicyChain {
        var rules: [String] = []
        for list in network.lists {
            for grant in list.grants where grant.hasRange {
                guard let ports = grant.ports else { continue }
                rules.append(
                    "meta priority \(list.id) meta mark \(number(of: grant.source)) \(ports.transport.rawValue) "
                        + "\(direction.port) \(ports.range.lowerBound)-\(ports.range.upperBound) goto admit")
            }
        }
        return PolicyChain(name: direction.name + "_ranges", rules: rules)
    }
}

extension AllowList.Grant {
    var hasRange: Bool { ports.map { $0.range.count > 1 } ?? false }
}
