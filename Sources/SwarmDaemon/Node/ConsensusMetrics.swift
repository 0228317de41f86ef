import Consensus
import CoreMetrics
import SwarmNode
import Telemetry

/// Counts leader changes and committed writes from the node machine's steps.
struct ConsensusMetrics {
    private let leaderChanges: Counter
    private let committedWrites: Counter
    private var lastLeaderTerm: Term?

    init(registry: PrometheusRegistry = .shared) {
        leaderChanges = Counter(
            "swarmd_leader_changes_total", help: "Leader elections that this manager has seen.", registry: registry)
        committedWrites = Counter(
            "swarmd_committed_writes_total", help: "Transactions that this manager has applied.", registry: registry)
    }

    /// Runs on the write path: it allocates nothing, and updates a counter once for a whole batch.
    mutating func record(_ step: NodeStep) {
        if let term = step.leaderTerm, term != lastLeaderTerm {
            lastLeaderTerm = term
            leaderChanges.increment()
        }
        let writes = step.effects.count { if case .committed = $0 { true } else { false } }
        if writes > 0 { committedWrites.increment(by: writes) }
    }
}
