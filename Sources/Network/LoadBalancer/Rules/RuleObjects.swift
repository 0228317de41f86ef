/// Chains, sets and counters that come and go together with the services that need them.
struct RuleObjects: Sendable, Equatable {
    /// A named set or counter. Its name says everything about it, so it is never changed.
    struct Stateful: Sendable, Hashable {
        var kind: String
        var name: String
        var body: String
    }

    /// A chain comes after the chains that it jumps to.
    var chains: [RuleChain] = []
    var stateful: [Stateful] = []
    var maps: [SlotMap] = []

    static func += (left: inout RuleObjects, right: RuleObjects) {
        left.chains += right.chains
        left.stateful += right.stateful
        left.maps += right.maps
    }

    var declaration: String {
        stateful.map { "  \($0.kind) \($0.name) { \($0.body) }\n" }.joined()
            + maps.map(\.declaration).joined() + chains.map(\.declaration).joined()
    }

    /// The commands from `old` to these objects. Unchanged chains keep their round-robin counters.
    ///
    /// `deletions` belong in a later transaction: older kernels consider an object busy in the transaction that removes
    /// its last reference.
    func changes(from old: RuleObjects, in table: String) -> (updates: [String], deletions: [String]) {
        let former: [String: RuleChain] = Dictionary(old.chains.map { ($0.name, $0) }) { first, _ in first }
        let (names, kept, known) = (Set(chains.map(\.name)), Set(stateful), Set(old.stateful))
        var updates: [String] = stateful.filter { !known.contains($0) }
            .map { "add \($0.kind) \(table) \($0.name) { \($0.body) }" }
        var unusedMaps: [String: SlotMap] = Dictionary(old.maps.map { ($0.name, $0) }) { first, _ in first }
        for map in maps { updates += map.changes(from: unusedMaps.removeValue(forKey: map.name), in: table) }
        for chain in chains where former[chain.name] != chain {
            updates += ["add chain \(table) \(chain.name)"] + chain.rewrite(in: table)
        }
        let unused: [String] = old.chains.map(\.name).filter { !names.contains($0) }
        updates += unused.map { "flush chain \(table) \($0)" }
        let deletions: [String] =
            unused.map { "delete chain \(table) \($0)" }
            + old.stateful.filter { !kept.contains($0) }.map { "delete \($0.kind) \(table) \($0.name)" }
        return (updates, deletions + unusedMaps.keys.sorted().map { "delete map \(table) \($0)" })
    }
}
