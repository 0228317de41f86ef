import SwarmCore

/// nftables text of one network's namespace.
extension BalancerTable {
    package static let tableName = "inet swarm"

    struct ClassKey: Hashable, Comparable {
        var slots: UInt32
        var bucket: UInt32
        init(_ entry: Entry) { (slots, bucket) = (UInt32(entry.slots.count), entry.bucket) }
        var mark: UInt32 { slots << 20 | bucket }
        var chain: String { "k\(slots)_\(bucket)" }
        static func < (left: ClassKey, right: ClassKey) -> Bool { left.mark < right.mark }
    }

    /// The slot travels in the conntrack mark, because nftables 1.0.2 refuses `numgen` in a concatenated key.
    private static func classRules(_ key: ClassKey) -> [String] {
        ["ct mark set numgen inc mod \(key.slots) goto backend"]
    }

    /// The elements that make a task's connection to its own service come from the gateway.
    private func selfElements(_ member: IPv4Address) -> [(set: String, key: String)] {
        [("self4", "\(member) . \(member)")]
            + (ipv6.map { [("self6", "\($0.address(for: member)) . \($0.address(for: member))")] } ?? [])
    }

    /// A conntrack zone, of which there are 65,535. The low half of the data-path address tells all nodes of one /16
    /// apart; of others, the upper half spreads them. Two doors with one zone only lose what zones are for.
    private static func zone(_ door: IPv4Address) -> UInt32 {
        let (high, low) = (door.value >> 16, door.value & 0xffff)
        return max(1, low ^ (high &* 0x9e37 & 0xffff))
    }

    private static func doorElements(_ door: IPv4Address) -> [(map: String, key: String, value: String)] {
        let mac = MACAddress(doorOf: door).description
        return [
            ("entry", mac, String(door.value)), ("zones", mac, String(zone(door))), ("back", String(door.value), mac),
        ]
    }

    private func block(_ head: String, _ type: String, _ elements: [String]) -> String {
        let content =
            elements.isEmpty ? "" : "\n    elements = { \(elements.joined(separator: ",\n      ")) }"
        return "  \(head) {\n    \(type)\(content)\n  }\n"
    }

    package func replacement() -> WholeTable {
        var text = ""
        let services = entries.map { BalancerElements($0, ipv6: ipv6) }
        let elements = Dictionary(grouping: services.flatMap { $0.entrances + $0.slots }, by: \.map)
        let own = members.sorted().flatMap(selfElements)
        func map(_ name: String, _ type: String) -> String {
            block("map \(name)", type, (elements[name] ?? []).map { "\($0.key) : \($0.value)" })
        }
        text += services.map(\.objects.declaration).joined()
        var (pre, post): ([String], [String]) = ([], [RuleText.markRemoval])
        var backend = ["meta mark set meta mark & 0x000fffff"]
        var families: [(RuleFamily, String, String)] = [(.ip, "4", gateway.description)]
        if let ipv6 { families.append((.ip6, "6", ipv6.address(for: gateway).description)) }
        for (family, suffix, gateway) in families {
            let type = family.addressType
            text += map("svc\(suffix)", "typeof \(family) daddr : meta mark")
            text += map("be\(suffix)", "type mark . mark : \(type)")
            text += map("policies\(suffix)", "type \(type) : verdict")
            text += block(
                "set self\(suffix)", "type \(type) . \(type)", own.filter { $0.set == "self\(suffix)" }.map(\.key))
            pre += ["\(family) daddr vmap @policies\(suffix)", "meta mark set \(family) daddr map @svc\(suffix)"]
            backend.append("dnat \(family) to meta mark . ct mark map @be\(suffix)")
            post.append("ct status dnat \(family) saddr . \(family) daddr @self\(suffix) snat \(family) to \(gateway)")
        }
        text += RuleChain(name: "backend", rules: backend + ["drop"]).declaration
        for key in classes.sorted() { text += RuleChain(name: key.chain, rules: Self.classRules(key)).declaration }
        text += block("map classes", "type mark : verdict", classes.sorted().map { "\($0.mark) : goto \($0.chain)" })
        pre.append("meta mark & 0xfff0000f vmap @classes")
        text += RuleChain(name: "pre", hook: "nat hook prerouting priority dstnat", rules: pre).declaration
        text += RuleChain(name: "post", hook: "nat hook postrouting priority srcnat", rules: post).declaration
        if !doors.isEmpty { text += returnPath() }
        return WholeTable(name: Self.tableName, content: text)
    }

    /// Replies go back, bridged, through the door their flow came in by; a conntrack zone for each door keeps one
    /// client port used towards two nodes apart, and two nodes whose doors have one address.
    ///
    /// Flows from the uplink get no mark, because a task's replies go to this node's door anyway.
    private func returnPath() -> String {
        let elements = doors.sorted().flatMap(Self.doorElements)
        func content(_ map: String) -> [String] { elements.filter { $0.map == map }.map { "\($0.key) : \($0.value)" } }
        let size = RuleText.size(forNodes: doors.count)
        return block("map entry", "typeof ether saddr : ct mark", content("entry"))
            + block("map zones", "typeof ether saddr : ct zone; \(size)", content("zones"))
            + block("map back", "typeof ct mark : ether daddr; \(size)", content("back"))
                + """
                  chain raw {
                    type filter hook prerouting priority raw; policy accept;
                    \(RuleText.fromDoor) ct original zone set ether saddr map @zones
                  }
                  chain first_packet {
                    type nat hook prerouting priority dstnat - 2; policy accept;
                    iifname != "\(Uplink.innerName)" ct mark set ether saddr map @entry
                  }
                  chain mangle {
                    type filter hook prerouting priority mangle; policy accept;
                    ct mark != 0 ct direction reply ether daddr set ct mark map @back
                  }

                """
    }

    /// The element commands from `old` to this content, as transactions to run in order; nil when the
    /// table's frame differs.
    ///
    /// Slots beyond a shrunken service go in the second transaction: a packet may have read the old count
    /// before the first.
    package func transactions(from old: BalancerTable) -> [String]? {
        guard gateway == old.gateway, ipv6 == old.ipv6, doors.isEmpty == old.doors.isEmpty else { return nil }
        var first: [String] = []
        var second: [String] = []
        let name = Self.tableName
        for key in classes.subtracting(old.classes).sorted() {
            first.append("add chain \(name) \(key.chain)")
            first.append("flush chain \(name) \(key.chain)")
            first += Self.classRules(key).map { "add rule \(name) \(key.chain) \($0)" }
            first.append("add element \(name) classes { \(key.mark) : goto \(key.chain) }")
        }
        for change in entries.changes(since: old.entries) {
            let commands = BalancerElements(change.new, ipv6: ipv6, comparedWith: change.old)
                .changes(from: BalancerElements(change.old, ipv6: ipv6, comparedWith: change.new), in: name)
            first += commands.updates
            second += commands.deletions
        }
        for key in old.classes.subtracting(classes).sorted() {
            first += ["delete element \(name) classes { \(key.mark) }", "flush chain \(name) \(key.chain)"]
            second.append("delete chain \(name) \(key.chain)")
        }
        let moved = members == old.members ? [] : members.symmetricDifference(old.members).sorted()
        for element in moved.filter(members.contains).flatMap(selfElements) {
            first.append("add element \(name) \(element.set) { \(element.key) }")
        }
        for element in moved.filter(old.members.contains).flatMap(selfElements) {
            first.append("delete element \(name) \(element.set) { \(element.key) }")
        }
        for element in doors.subtracting(old.doors).sorted().flatMap(Self.doorElements) {
            first.append("add element \(name) \(element.map) { \(element.key) : \(element.value) }")
        }
        for element in old.doors.subtracting(doors).sorted().flatMap(Self.doorElements) {
            first.append("delete element \(name) \(element.map) { \(element.key) }")
        }
        return [first, second].filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }
    }
}
