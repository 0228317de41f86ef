import SwarmCore

/// A named nftables map from slot numbers to tasks. Unlike a map inside a rule, it changes one element at a time.
struct SlotMap: Sendable, Equatable {
    var name: String
    var slots: [IPv4Address]
    /// Nil for a map of IPv4 addresses.
    var ipv6: IPv6Mapping?

    var declaration: String { map(of: slots.indices).declaration }

    /// Nil creates the map.
    func changes(from old: SlotMap?, in table: String) -> [String] {
        guard let old else {
            let empty: RuleMap<Int, String> = map(of: 0..<0)
            return ["add map \(table) \(name) { type \(empty.type); }"]
                + map(of: slots.indices).changes(from: empty, in: table)
        }
        let common: Int = ipv6 == old.ipv6 ? min(slots.count, old.slots.count) : 0
        let changed: [Int] = (0..<max(slots.count, old.slots.count)).filter {
            $0 >= common || slots[$0] != old.slots[$0]
        }
        return map(of: changed).changes(from: old.map(of: changed), in: table)
    }

    private func map(of indices: some Sequence<Int>) -> RuleMap<Int, String> {
        var elements: [Int: String] = [:]
        for index in indices where index < slots.count {
            elements[index] = ipv6?.address(for: slots[index]).description ?? slots[index].description
        }
        let family: RuleFamily = ipv6 == nil ? .ip : .ip6
        return RuleMap(
            name: name, type: "mark : \(family.addressType)", elements: elements, key: { String($0) }, value: { $0 })
    }
}
