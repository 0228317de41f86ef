import LoadBalancer
package import SwarmCore

/// The nftables tables that enforce egress lists in one network's namespace.
///
/// A limited container is held to its hardware address, which selects its lists, so other containers need no pinning.
/// Every packet of a connection that it has opened is checked, so removing a rule ends the rule's connections.
package struct EgressTables: Sendable {
    package struct Member: Sendable, Equatable {
        let mac: MACAddress
        let limit: EgressLimit

        package init(mac: MACAddress, limit: EgressLimit) { (self.mac, self.limit) = (mac, limit) }
    }

    package static let filterName: String = "inet swarm_egress"
    private static let portsName: String = "bridge swarm_egress"
    package static let removal: String = [filterName, portsName].map(TableContent.removal).joined()
    /// Its output names each limited link in quotes.
    package static let linkQuery: String = "list set \(portsName) limited"

    private let shape: NetworkShape
    /// On a bridge network, where it leads to the host.
    private let gateway: IPv4Address?
    /// By link.
    package let members: [String: Member]
    /// Links that were limited by lists that this daemon does not know yet. They send nothing.
    package let closedLinks: Set<String>
    private let nodes: Set<String>
    /// By list: the number in the name of its chain.
    private var numbers: [String: Int] = [:]

    /// `nodes` are the addresses of both families that `internet` excludes. Returns nil if no rules are needed.
    package init?(
        _ network: DesiredNetwork, members: [String: Member], closedLinks: Set<String> = [], nodes: Set<String>,
        after former: EgressTables?
    ) {
        guard !members.isEmpty || !closedLinks.isEmpty else { return nil }
        shape = NetworkShape(subnet: network.subnet, ipv6: network.ipv6, ingressAddress: nil, isProtected: false)
        gateway = network.vni == nil && !network.isIngress ? network.gateway : nil
        (self.members, self.closedLinks, self.nodes) = (members, closedLinks, nodes)
        if let former, former.members == members {
            numbers = former.numbers
            return
        }
        var last: Int = former?.numbers.values.max() ?? 0
        for list in Set(members.values.flatMap { [$0.limit.own, $0.limit.ceiling] }).compactMap(\.self).sorted() {
            if former?.numbers[list] == nil { last += 1 }
            numbers[list] = former?.numbers[list] ?? last
        }
    }

    /// Replaces both tables in one transaction.
    package var replacement: String { Self.removal + filter.declaration + ports.declaration }

    /// The transactions from the tables that these came after; nil if they must be replaced.
    package func transactions(from former: EgressTables) -> [String]? {
        guard shape == former.shape, gateway == former.gateway else { return nil }
        guard members != former.members || closedLinks != former.closedLinks || nodes != former.nodes else { return [] }
        var changes: TableChanges = TableChanges()
        for chain in listChains(where: { former.numbers[$0] == nil }) {
            changes.updates += ["add chain \(Self.filterName) \(chain.name)"] + chain.rewrite(in: Self.filterName)
        }
        changes.replace(former.filterElements, with: filterElements, in: Self.filterName)
        changes.replace(former.ports.elements, with: ports.elements, in: Self.portsName)
        for number in Set(former.numbers.values).subtracting(numbers.values).sorted() {
            changes.deletions += ["flush", "delete"].map { "\($0) chain \(Self.filterName) list\(number)" }
        }
        return changes.transactions
    }

    package var refusalQueries: [String] {
        shape.families.flatMap { family in
            ["ports", "pairs"].map { "list set \(Self.filterName) refused_\($0)\(family.suffix)" }
        }
    }

    func identity(of mac: String) -> PolicyIdentity? {
        members.values.first { $0.mac == MACAddress(mac) }?.limit.identity
    }

    // MARK: Content

    /// The IP hooks see neither frames with a VLAN tag, nor IPv6 on a network without it.
    private var ports: TableContent {
        let links: [String] = closedLinks.union(members.keys).sorted()
        let pins: [RuleElement] = links.compactMap { link in
            members[link].map { RuleElement(set: "pinned", key: "\"\(link)\" . \($0.mac)") }
        }
        let types: String = (shape.families.map(\.header) + ["arp"]).joined(separator: ", ")
        let rules: [String] = [
            "iifname != @limited accept", "ether type { \(types) } iifname . ether saddr @pinned accept", "drop",
        ]
        return TableContent(
            name: Self.portsName, sets: [("set limited", "type ifname"), ("set pinned", "type ifname . ether_addr")],
            elements: links.map { RuleElement(set: "limited", key: "\"\($0)\"") } + pins,
            chains: [PolicyChain(name: "from_port", hook: "prerouting priority -200", rules: rules)])
    }

    private var filterElements: [RuleElement] {
        var elements: [RuleElement] = nodes.sorted().map {
            RuleElement(set: $0.contains(":") ? "nodes6" : "nodes4", key: $0)
        }
        for member in members.values.sorted(by: { $0.mac < $1.mac }) {
            for case let (map, list?) in [("own_lists", member.limit.own), ("ceilings", member.limit.ceiling)] {
                elements.append(RuleElement(set: map, key: "\(member.mac)", value: "jump list\(numbers[list] ?? 0)"))
            }
        }
        return elements
    }

    private var filter: TableContent {
        var sets: [(head: String, type: String)] = [
            ("map own_lists", "type ether_addr : verdict"), ("map ceilings", "type ether_addr : verdict"),
            ("set nodes4", "type ipv4_addr"), ("set nodes6", "type ipv6_addr"),
        ]
        var (counting, rejecting, internet): ([String], [String], [String]) = (["ct state invalid drop"], [], [])
        for family in shape.families {
            let (header, suffix): (String, String) = (family.header, family.suffix)
            let (type, pair): (String, String) = (
                "type ether_addr . \(family.addressType)", "ether saddr . \(header) daddr"
            )
            let size: String = "flags dynamic, timeout; timeout 10m; size \(AddressFilter.maximumRefusedPorts);"
            sets += [
                ("set refused_ports\(suffix)", "\(type) . inet_proto . inet_service; \(size)"),
                ("set refused_pairs\(suffix)", "\(type); \(size)"),
            ]
            counting += [
                "meta l4proto { tcp, udp, sctp } update @refused_ports\(suffix) "
                    + "{ \(pair) . meta l4proto . th dport counter } goto answer",
                "update @refused_pairs\(suffix) { \(pair) counter }",
            ]
            // The reset of a bridged packet bypasses NAT, and must come from the address that the client called.
            rejecting.append("ct status dnat \(header) daddr set ct original \(header) daddr")
            let excluded: [String] = EgressRule.privateSubnets.map(\.description).filter {
                $0.contains(":") == (header == "ip6")
            }
            internet += ["{ \(excluded.joined(separator: ", ")) }", "@nodes\(suffix)"].map {
                "\(header) daddr \($0) goto refuse"
            }
        }
        rejecting += ["meta l4proto tcp reject with tcp reset", "reject with icmpx type admin-prohibited"]
        let shared: [PolicyChain] = [
            PolicyChain(name: "answer", rules: rejecting),
            PolicyChain(name: "refuse", rules: counting + ["goto answer"]),
            PolicyChain(name: "only_internet", rules: internet),
        ]
        return TableContent(
            name: Self.filterName, sets: sets, elements: filterElements,
            chains: shared + listChains { _ in true } + entrances)
    }

    /// They go by the destination and not by the link, because another task or node can serve as a gateway too.
    private var entrances: [PolicyChain] {
        let replies: String = "ct direction reply accept"
        // NAT replaces these addresses with ones that no rule would name.
        let translated: [String] = ["\(EgressRule.peers)"] + (gateway.map { ["\($0)"] } ?? [])
        let local: [String] =
            shape.families.map { "\($0.header) daddr \($0.subnet)" } + [
                "ip daddr { 224.0.0.0/4, 255.255.255.255 }", "ip6 daddr { fe80::/10, ff00::/8 }",
            ]
        return [
            PolicyChain(name: "check_lists", rules: ["ether saddr vmap @own_lists", "ether saddr vmap @ceilings"]),
            PolicyChain(
                name: "before_nat", hook: "prerouting priority mangle",
                rules: [replies] + translated.map { "ip daddr \($0) goto check_lists" }),
            PolicyChain(
                name: "forwarded", hook: "forward priority filter",
                rules: [replies] + (gateway.map { ["ct original ip daddr \($0) accept"] } ?? [])
                    + ["oifname \"\(Uplink.innerName)\" goto check_lists"] + local.map { $0 + " accept" }
                    + ["goto check_lists"]),
        ]
    }

    private func listChains(where isWanted: (String) -> Bool) -> [PolicyChain] {
        numbers.filter { isWanted($0.key) }.sorted { $0.value < $1.value }.map {
            PolicyChain(name: "list\($0.value)", rules: EgressChain.rules(for: $0.key))
        }
    }
}
