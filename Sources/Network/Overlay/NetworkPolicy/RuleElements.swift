import SwarmCore

/// One element of an nftables set or map.
struct RuleElement: Sendable, Hashable {
    var set: String
    var key: String
    var value: String?

    var text: String { value.map { "\(key) : \($0)" } ?? key }
}

/// One nftables chain.
struct PolicyChain: Sendable, Equatable {
    var name: String
    /// The hook and priority of a base chain.
    var hook: String?
    var rules: [String]

    func rewrite(in table: String) -> [String] {
        ["flush chain \(table) \(name)"] + rules.map { "add rule \(table) \(name) \($0)" }
    }
}

/// A whole nftables table.
struct TableContent {
    var name: String
    /// The head and the type of each set and map, such as `("set open_ports", "type ifname")`.
    var sets: [(head: String, type: String)]
    var elements: [RuleElement]
    /// A chain comes after the chains that it jumps to.
    var chains: [PolicyChain]

    /// Succeeds whether the table exists or not.
    static func removal(of table: String) -> String { "table \(table)\ndelete table \(table)\n" }

    var declaration: String {
        let bySet = Dictionary(grouping: elements, by: \.set)
        var lines = ["table \(name) {"]
        for (head, type) in sets {
            lines += ["\(head) {", type]
            // One element a line, because an error message quotes the whole line.
            if let own = bySet[String(head.dropFirst(4))] {
                lines.append("elements = { \(own.map(\.text).joined(separator: ",\n")) }")
            }
            lines.append("}")
        }
        for chain in chains {
            lines.append("chain \(chain.name) {")
            if let hook = chain.hook { lines.append("type filter hook \(hook); policy accept;") }
            lines += chain.rules + ["}"]
        }
        return (lines + ["}\n"]).joined(separator: "\n")
    }
}

/// The commands that change loaded tables, in two transactions.
///
/// Pure deletions come second, because a packet may read one map before a commit and the next map after it.
struct TableChanges {
    var updates: [String] = []
    var deletions: [String] = []

    var transactions: [String] {
        [updates, deletions].filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }
    }

    mutating func replace(_ old: [RuleElement], with new: [RuleElement], in table: String) {
        let (before, after) = (Set(old), Set(new))
        let added = new.filter { !before.contains($0) }
        let addedKeys = Set(added.map(Self.key))
        let removed = old.filter { !after.contains($0) }.map(Self.key)
        updates += Self.commands("delete", removed.filter(addedKeys.contains), in: table)
        updates += Self.commands("add", added, in: table)
        deletions += Self.commands("delete", removed.filter { !addedKeys.contains($0) }, in: table)
    }

    private static func key(of element: RuleElement) -> RuleElement { RuleElement(set: element.set, key: element.key) }

    private static func commands(_ verb: String, _ elements: [RuleElement], in table: String) -> [String] {
        Dictionary(grouping: elements, by: \.set).sorted { $0.key < $1.key }.map { set, own in
            "\(verb) element \(table) \(set) { \(own.map(\.text).joined(separator: ",\n")) }"
        }
    }
}

/// One address family of a network.
struct PolicyFamily {
    /// nftables' word for the header.
    var header: String
    /// Ends the names of the family's sets and chains.
    var suffix: String
    var addressType: String
    var subnet: String
    /// The addresses of the links between networks and the host.
    var uplinks: String
    var address: (IPv4Address) -> String

    static func all(subnet: IPv4Subnet, ipv6: IPv6Mapping?) -> [PolicyFamily] {
        let first = PolicyFamily(
            header: "ip", suffix: "4", addressType: "ipv4_addr", subnet: subnet.canonical.description,
            uplinks: "169.254.64.0/18", address: { $0.description })
        guard let ipv6 else { return [first] }
        let second = PolicyFamily(
            header: "ip6", suffix: "6", addressType: "ipv6_addr", subnet: ipv6.ipv6.description,
            uplinks: "fd73:776d:6400::/48", address: { ipv6.address(for: $0).description })
        return [first, second]
    }
}
