import HeapModule
import SwarmModel

/// The nodes that may take tasks of one kind, in the groups that its placement preferences ask for.
///
/// Within a pass nodes only fill up. So a node that refuses once refuses always, and a rank that was true when it was
/// noted can only have grown: it is set right when its node or group comes to the top. With bin-packing, the node
/// that takes a task gets a lower rank, and that node is at the top already.
final class Search {
    private let filters: FilterChain
    private let ranking: Ranking
    /// All nodes first; a group that is divided holds groups, any other holds nodes.
    private var groups = [Group()]
    /// The group of each node; empty when there is but one.
    private var homes: [Int] = []
    private(set) var refusals: [Refusal: Int] = [:]

    init(
        _ filters: FilterChain, _ ranking: Ranking, over labels: [SpreadLabel], _ ledger: NodeLedger,
        _ tally: ServiceTally
    ) {
        (self.filters, self.ranking) = (filters, ranking)
        // The search recurses once for each, and a stored service may exceed the limit.
        if !labels.isEmpty { divide(ledger, by: Array(labels.prefix(SwarmLimit.preferences.maximum)), tally.counts) }
        var ranks = [[Rank]](repeating: [], count: groups.count)
        var ungrouped: [Rank] = []
        if labels.isEmpty { ungrouped.reserveCapacity(ledger.nodes.count) }
        for position in ledger.nodes.indices {
            if let refusal = filters.refusal(at: position, ledger, tally) {
                refusals[refusal, default: 0] += 1
            } else if labels.isEmpty {
                ungrouped.append(ranking.rank(position, ledger, tally))
            } else {
                ranks[homes[position]].append(ranking.rank(position, ledger, tally))
                climb(from: homes[position]) {
                    $0.nodes += 1
                    $0.shortage = min($0.shortage, tally.shortages[position])
                    $0.total += ledger.totals[position]
                }
            }
        }
        if labels.isEmpty { swap(&ranks[0], &ungrouped) }
        // Groups that lie deeper have higher numbers: each is complete before the one that it lies in.
        for index in groups.indices.reversed() where groups[index].nodes > 0 {
            guard let parent = groups[index].parent else { continue }
            ranks[parent].append(groups[index].rank(at: index))
        }
        // Of a thousand nodes few are ever looked at: a heap is made in linear time, a sorted list is not.
        for index in groups.indices.reversed() { groups[index].members = Heap(ranks.removeLast()) }
    }

    /// Makes the groups, and counts in each what its nodes have of the service, whether they take more or not.
    private func divide(_ ledger: NodeLedger, by labels: [SpreadLabel], _ counts: [Int]) {
        var parts: [[String: Int]] = [[:]]
        homes.reserveCapacity(ledger.nodes.count)
        for (position, node) in ledger.nodes.enumerated() {
            var group = 0
            for label in labels {
                let value = label.value(of: node)
                if let known = parts[group][value] {
                    group = known
                } else {
                    parts[group][value] = groups.count
                    groups[group].isDivided = true
                    groups.append(Group(parent: group))
                    parts.append([:])
                    group = groups.count - 1
                }
            }
            homes.append(group)
            climb(from: group) { $0.own += counts[position] }
        }
    }

    private func climb(from group: Int, _ change: (inout Group) -> Void) {
        var next: Int? = group
        while let group = next {
            change(&groups[group])
            next = groups[group].parent
        }
    }

    func add(at position: Int) {
        guard !homes.isEmpty else { return }
        climb(from: homes[position]) {
            $0.own += 1
            $0.total += 1
        }
    }

    func best(_ ledger: NodeLedger, _ tally: ServiceTally) -> Int? { best(in: 0, ledger, tally) }

    private func best(in group: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int? {
        while let top = groups[group].members.min {
            if groups[group].isDivided {
                let present = groups[top.position].rank(at: top.position)
                if present != top {
                    groups[group].members.replaceMin(with: present)
                } else if let found = best(in: top.position, ledger, tally) {
                    return found
                } else {
                    // Preferences never keep a task waiting: the next group takes it.
                    groups[group].members.removeMin()
                }
                continue
            }
            let position = top.position
            if let refusal = filters.refusal(afterFilling: position, ledger, tally) {
                refusals[refusal, default: 0] += 1
                groups[group].members.removeMin()
                continue
            }
            let present = ranking.rank(position, ledger, tally)
            guard present != top else { return position }
            groups[group].members.replaceMin(with: present)
        }
        return nil
    }
}

/// Nodes that have one value of a label in common.
private struct Group {
    var parent: Int?
    var isDivided = false
    /// Tasks of the service on its nodes.
    var own = 0
    /// All tasks on those of its nodes that take part.
    var total = 0
    var nodes = 0
    /// The least of its nodes.
    var shortage = Int.max
    var members = Heap<Rank>()

    init(parent: Int? = nil) { self.parent = parent }

    /// Fewest tasks of this service first, then fewest tasks at all for a node, in 1024ths.
    func rank(at index: Int) -> Rank {
        Rank(failures: shortage, primary: own, secondary: total << 10 / max(nodes, 1), position: index)
    }
}
