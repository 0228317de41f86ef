import SwarmCore

/// What one service has in its network's table.
struct BalancerElements {
    struct Element: Hashable {
        var map: String
        var key: String
        var value: String
    }

    /// Those that lead to the service from its virtual addresses.
    var entrances: [Element] = []
    /// Those that lead to its tasks.
    var slots: [Element] = []
    var objects: RuleObjects = RuleObjects()

    /// Nil has nothing. The slots that `other` has too are left out, which does not affect the changes between the two.
    init(_ entry: BalancerTable.Entry?, ipv6 mapping: IPv6Mapping?, comparedWith other: BalancerTable.Entry? = nil) {
        guard let entry, !entry.allBackends.isEmpty else { return }
        let ipv6: IPv6Mapping? = Self.usable(mapping, by: entry)
        var families: [(suffix: String, text: (IPv4Address) -> String)] = [("4", { $0.description })]
        if let ipv6 { families.append(("6", { ipv6.address(for: $0).description })) }
        guard entry.policy.isPlain else {
            let name: String = "policy\(entry.number)"
            objects = PolicyRules(name: name, backends: entry.slots, policy: entry.policy, ipv6: ipv6).objects
            entrances = families.map { Element(map: "policies" + $0, key: $1(entry.id), value: "goto \(name)") }
            return
        }
        var known: [IPv4Address] = []
        if let other, other.number == entry.number, other.policy.isPlain, Self.usable(mapping, by: other) == ipv6 {
            known = other.slots
        }
        let indices: [Int] = entry.slots.indices.filter { $0 >= known.count || known[$0] != entry.slots[$0] }
        for (suffix, text) in families {
            entrances.append(Element(map: "svc" + suffix, key: text(entry.id), value: String(entry.mark)))
            slots += indices.map {
                Element(map: "be" + suffix, key: "\(entry.number) . \($0)", value: text(entry.slots[$0]))
            }
        }
    }

    /// Endpoints outside the swarm have no IPv6 address.
    private static func usable(_ mapping: IPv6Mapping?, by entry: BalancerTable.Entry) -> IPv6Mapping? {
        mapping.flatMap { entry.allBackends.allSatisfy($0.ipv4.contains) ? $0 : nil }
    }

    /// The commands from `old` to this. Slots that only go are deleted in the second list: a packet may have read the
    /// old number of slots before the first.
    func changes(from old: BalancerElements, in table: String) -> (updates: [String], deletions: [String]) {
        var (updates, deletions) = objects.changes(from: old.objects, in: table)
        func delete(_ element: Element) -> String { "delete element \(table) \(element.map) { \(element.key) }" }
        let (before, after): (Set<Element>, Set<Element>) = (Set(old.slots + old.entrances), Set(slots + entrances))
        let keys: Set<[String]> = Set(slots.map { [$0.map, $0.key] })
        for slot in old.slots where !after.contains(slot) {
            if keys.contains([slot.map, slot.key]) {
                updates.append(delete(slot))
            } else {
                deletions.append(delete(slot))
            }
        }
        updates += old.entrances.filter { !after.contains($0) }.map(delete)
        updates += (slots + entrances).filter { !before.contains($0) }
            .map { "add element \(table) \($0.map) { \($0.key) : \($0.value) }" }
        return (updates, deletions)
    }
}
