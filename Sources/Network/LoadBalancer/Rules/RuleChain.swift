package import SwarmCore

/// One nftables chain, as text for a new table or as commands that change an existing one.
package struct RuleChain: Sendable, Equatable {
    package var name: String
    /// The type, hook and priority of a base chain. Nil for a chain that is only jumped to.
    package var hook: String?
    package var rules: [String]

    package init(name: String, hook: String? = nil, rules: [String]) {
        (self.name, self.hook, self.rules) = (name, hook, rules)
    }

    package var declaration: String {
        let lines: [String] = (hook.map { ["type \($0); policy accept;"] } ?? []) + rules
        return "  chain \(name) {\n" + lines.map { "    \($0)\n" }.joined() + "  }\n"
    }

    /// Replaces the rules of the chain, which must exist.
    package func rewrite(in table: String) -> [String] {
        ["flush chain \(table) \(name)"] + rules.map { "add rule \(table) \(name) \($0)" }
    }

    /// Nothing for a chain without rules: packets pay for a hook even then. No rule may jump to such a chain.
    package var declarationIfUsed: String { rules.isEmpty ? "" : declaration }

    /// The commands from `old`, for a base chain that exists only while it has rules.
    package func changesIfUsed(from old: RuleChain, in table: String) -> [String] {
        guard self != old, let hook else { return [] }
        if rules.isEmpty { return rewrite(in: table) + ["delete chain \(table) \(name)"] }
        let creation: String = "add chain \(table) \(name) { type \(hook); policy accept; }"
        return (old.rules.isEmpty ? [creation] : []) + rewrite(in: table)
    }
}

/// One nftables map, as text for a new table or as commands that change an existing one.
package struct RuleMap<Key: Hashable & Comparable & Sendable, Value: Equatable & Sendable>: Sendable {
    package var name: String
    package var type: String
    package var elements: [Key: Value]
    package var key: @Sendable (Key) -> String
    package var value: @Sendable (Value) -> String

    package init(
        name: String, type: String, elements: [Key: Value], key: @escaping @Sendable (Key) -> String,
        value: @escaping @Sendable (Value) -> String
    ) {
        (self.name, self.type, self.elements, self.key, self.value) = (name, type, elements, key, value)
    }

    package var declaration: String {
        // One element a line, because an error message quotes the whole line.
        let lines: [String] = elements.sorted { $0.key < $1.key }.map { "\(key($0.key)) : \(value($0.value))" }
        let content: String = lines.isEmpty ? "" : "    elements = { \(lines.joined(separator: ",\n      ")) }\n"
        return "  map \(name) {\n    type \(type)\n\(content)  }\n"
    }

    package func changes(from old: RuleMap, in table: String) -> [String] {
        guard elements != old.elements else { return [] }
        let removed: [String] = old.elements.filter { elements[$0.key] != $0.value }.keys.sorted().map(key)
        let added: [String] = elements.filter { old.elements[$0.key] != $0.value }.sorted { $0.key < $1.key }
            .map { "\(key($0.key)) : \(value($0.value))" }
        return [("delete", removed), ("add", added)].filter { !$0.1.isEmpty }.map { verb, list in
            "\(verb) element \(table) \(name) { \(list.joined(separator: ",\n")) }"
        }
    }
}

package enum RuleText {
    /// The protocols that have ports.
    package static let hasPorts: String = "meta l4proto { tcp, udp, sctp }"
    /// Balancers choose a task by the packet's mark. A tunnel would pass that on to the host's routing rules.
    static let markRemoval: String = "meta mark set 0"
    package static let port: String = "meta l4proto . th dport"

    /// Most packets need no other rule of a forward chain. Handshakes go on to ``segmentClamps(on:)``.
    package static let establishedShortcut: String = "tcp flags & syn == 0 ct state established accept"

    /// Matches frames with a ``MACAddress/init(doorOf:)``. Two bytes compare faster than an address under a mask.
    package static let fromDoor: String = "@ll,48,16 \(MACAddress.doorPrefix)"
    package static let toDoor: String = "@ll,0,16 \(MACAddress.doorPrefix)"

    /// For a set with an element for each node. With a size, the kernel takes a hash table whose lookups cost less.
    /// It refuses elements beyond the size, and the table is then loaded again with a larger one.
    package static func size(forNodes count: Int) -> String { "size \(max(3072, 2 * count))" }

    /// Lowers the segment size that TCP handshakes through these links announce to what the routes to both ends carry.
    /// Path MTU discovery cannot do that where large packets vanish without an ICMP error.
    package static func segmentClamps(on links: String) -> [String] {
        ["iifname", "oifname"].map { "tcp flags & syn == syn \($0) \(links) tcp option maxseg size set rt mtu" }
    }

    package static func set(_ elements: [some CustomStringConvertible]) -> String {
        "{ " + elements.map(\.description).joined(separator: ", ") + " }"
    }

    /// Leaves out subnets that lie in others, because nftables may refuse overlapping intervals.
    package static func intervals(_ subnets: [IPv4Subnet]) -> String {
        set(
            outermost(subnets.sorted { ($0.address, $0.prefixLength) < ($1.address, $1.prefixLength) }) {
                $0.overlaps($1)
            })
    }

    package static func intervals(_ subnets: [IPv6Subnet]) -> String {
        set(
            outermost(subnets.sorted { ($0.address, $0.prefixLength) < ($1.address, $1.prefixLength) }) {
                $0.overlaps($1)
            })
    }

    private static func outermost<Subnet>(_ sorted: [Subnet], overlap: (Subnet, Subnet) -> Bool) -> [Subnet] {
        var kept: [Subnet] = []
        for subnet in sorted where kept.last.map({ overlap($0, subnet) }) != true { kept.append(subnet) }
        return kept
    }

    /// The letters and digits of an object's identifier, for the names of its chains and counters.
    package static func identifier(_ id: String) -> String { id.filter { $0.isASCII && ($0.isLetter || $0.isNumber) } }

    /// Joins each list of commands into one transaction and leaves out the empty ones.
    package static func transactions(_ lists: [String]...) -> [String] {
        lists.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }
    }

    /// Whether nftables reads the name, between quotes, as exactly that link. It has no escape for quotes.
    package static func isLiteral(linkName name: String) -> Bool {
        name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f && !"\"\\*".utf8.contains($0) }
    }
}
