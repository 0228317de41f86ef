import Consensus
import CoreMetrics
import SwarmCore
import SwarmNode
import Telemetry

/// Counts leader changes and committed writes, and times commits, from the node machine's steps.
struct ConsensusMetrics {
    /// More batches than this are under way only when the quorum is lost. Further ones are not timed.
    private static let maximumUncommitted = 1024

    private let leaderChanges: Counter
    private let committedWrites: Counter
    private let commitDuration: Recorder
    private var lastLeaderTerm: Term?
    /// The batches that this leader has appended, oldest first.
    private var uncommitted: [(lastIndex: LogIndex, appendedAt: Instant)] = []

    init(registry: PrometheusRegistry = .shared) {
        leaderChanges = Counter(
            "swarmd_leader_changes_total", help: "Leader elections that this manager has seen.", registry: registry)
        committedWrites = Counter(
            "swarmd_committed_writes_total", help: "Transactions that this manager has applied.", registry: registry)
        commitDuration = Recorder(
            "swarmd_raft_commit_duration_seconds", help: "Time from appending a batch on the leader to its commit.",
            buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5], registry: registry)
    }

    /// Runs on the write path: it updates each instrument once for a whole batch.
    mutating func record(_ step: NodeStep, at now: Instant) {
        if let term = step.leaderTerm, term != lastLeaderTerm {
            lastLeaderTerm = term
            leaderChanges.increment()
            uncommitted = []
        }
        let writes = step.effects.count { if case .committed = $0 { true } else { false } }
        if writes > 0 { committedWrites.increment(by: writes) }
        guard let commitIndex = step.leaderCommitIndex else { return }
        for case .persist(let batch) in step.effects where uncommitted.count < Self.maximumUncommitted {
            if let last = batch.entries.last { uncommitted.append((last.index, now)) }
        }
        while let first = uncommitted.first, first.lastIndex <= commitIndex {
            uncommitted.removeFirst()
            commitDuration.record(Double(now.nanoseconds - first.appendedAt.nanoseconds) / 1e9)
        }
    }
}

/// Times the planner's passes.
struct PlannerMetrics: Sendable {
    private let duration = Timer("swarmd_planner_duration_seconds", help: "Time that one planning pass took.")
    private let actions = Counter("swarmd_planner_actions_total", help: "Changes of objects that the planner made.")

    func measure(_ pass: () -> Plan) -> Plan {
        let start = ContinuousClock.now
        let plan = pass()
        duration.record(start.duration(to: .now))
        actions.increment(by: plan.actions.count)
        return plan
    }
}
