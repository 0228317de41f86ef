import SwarmModel

/// Measures how evenly a service is spread, in the scheduler's order: over the groups of each placement preference,
/// then over nodes, then by the nodes' tasks of all services.
///
/// A move is an improvement only if it lowers the sum of squared counts at the first of these levels that it changes.
/// Those sums cannot fall for ever, so a series of moves ends and never returns to an earlier state.
struct Balance {
    /// For each preference, the group of each node. A group lies within one group of the level before.
    private var groups: [[Int]] = []
    /// The service's tasks in each of those groups.
    private var sizes: [[Int]] = []

    init(_ labels: [SpreadLabel], _ ledger: NodeLedger, _ tally: ServiceTally) {
        struct Key: Hashable {
            let parent: Int
            let value: String
        }
        for label in labels {
            var (numbers, level, counts): ([Key: Int], [Int], [Int]) = ([:], [], [])
            for (position, node) in ledger.nodes.enumerated() {
                let key = Key(parent: groups.last?[position] ?? 0, value: label.value(of: node))
                let number = numbers[key] ?? counts.count
                if numbers.updateValue(number, forKey: key) == nil { counts.append(0) }
                level.append(number)
                counts[number] += tally.counts[position]
            }
            groups.append(level)
            sizes.append(counts)
        }
    }

    /// The innermost group of a node.
    func group(of node: Int) -> Int { groups.last?[node] ?? 0 }

    func improves(from source: Int, to target: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        // With a difference of one, the two would only swap their counts.
        for (level, counts) in zip(groups, sizes) where level[source] != level[target] {
            let difference = counts[level[source]] - counts[level[target]]
            if difference != 1 { return difference > 1 }
        }
        let difference = tally.counts[source] - tally.counts[target]
        return difference == 1 ? ledger.totals[source] - ledger.totals[target] > 1 : difference > 1
    }

    func isEmptier(_ node: Int, than other: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        for (level, counts) in zip(groups, sizes) where counts[level[node]] != counts[level[other]] {
            return counts[level[node]] < counts[level[other]]
        }
        return (tally.counts[node], ledger.totals[node], node) < (tally.counts[other], ledger.totals[other], other)
    }

    mutating func move(from source: Int, to target: Int) {
        for (index, level) in groups.enumerated() {
            sizes[index][level[source]] -= 1
            sizes[index][level[target]] += 1
        }
    }
}
