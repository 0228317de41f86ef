import SwarmModel

/// Gives a node a number. The node with the lower number is the better one.
protocol NodeScorer {
    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int
}

/// Avoids nodes on which the service keeps failing, and after them those that are short of room.
struct FailureScorer: NodeScorer {
    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int {
        tally.failures[node] + tally.shortages[node]
    }
}

/// Prefers the node with the fewest tasks of the service.
struct SpreadScorer: NodeScorer {
    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int { tally.counts[node] }
}

/// Prefers the node with the fewest tasks of all services.
struct TaskCountScorer: NodeScorer {
    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int { ledger.totals[node] }
}

/// Prefers the node that has the largest share of its CPU and memory reserved.
struct BinpackScorer: NodeScorer {
    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int {
        -Self.reserved(ledger.freeNanoCPUs[node], of: ledger.offeredNanoCPUs[node])
            - Self.reserved(ledger.freeMemory[node], of: ledger.offeredMemory[node])
    }

    /// In millionths.
    private static func reserved(_ free: Int64, of offered: Int64) -> Int {
        offered > 0 ? Int((1 - Double(max(free, 0)) / Double(offered)) * 1_000_000) : 0
    }
}

/// Prefers the node whose measured load is lowest.
struct LoadScorer: NodeScorer {
    /// Empty if no node has reported.
    private let steps: [Int]

    /// A node without a report counts as average, so that it is neither favoured nor shunned.
    init(_ loads: [ObjectID: NodeLoad], _ ledger: NodeLedger) {
        guard !loads.isEmpty else {
            steps = []
            return
        }
        let average = loads.values.reduce(0) { $0 + $1.step } / loads.count
        steps = ledger.nodes.map { loads[$0.id]?.step ?? average }
    }

    func score(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Int { steps.isEmpty ? 0 : steps[node] }
}

/// A strategy's scorers. Each one breaks the ties of the one before it.
struct Ranking {
    let strategy: PlacementStrategy
    let load: LoadScorer

    func rank(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Rank {
        let tasks = TaskCountScorer().score(node, ledger, tally)
        let (primary, secondary) =
            switch strategy {
            case .spread: (SpreadScorer().score(node, ledger, tally), tasks)
            case .binpack: (BinpackScorer().score(node, ledger, tally), -tasks)
            }
        return Rank(
            failures: FailureScorer().score(node, ledger, tally), primary: primary, secondary: secondary,
            load: load.score(node, ledger, tally), position: node)
    }
}
