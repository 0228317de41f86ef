import Consensus
import SwarmCore
import Telemetry
import Testing

@testable import SwarmDaemon
@testable import SwarmNode

@Suite struct ConsensusMetricsTests {
    @Test func `a batch is timed from its append to its commit, within one leadership`() {
        let registry = PrometheusRegistry()
        var metrics = ConsensusMetrics(registry: registry)
        func step(second: Int64, term: Term, appends index: LogIndex? = nil, commit: LogIndex?) {
            var batch = LogBatch(sequence: 1)
            if let index { batch.entries = [Entry(term: term, index: index, kind: .command)] }
            let step = NodeStep(
                effects: [.persist(batch)], isManager: true, leaderTerm: term, leaderCommitIndex: commit)
            metrics.record(step, at: Instant(nanoseconds: second * 1_000_000_000))
        }
        step(second: 1, term: 1, appends: 1, commit: 0)
        step(second: 2, term: 1, appends: 2, commit: 0)
        step(second: 4, term: 1, appends: 3, commit: 2)
        step(second: 5, term: 2, appends: 4, commit: nil)
        step(second: 60, term: 3, commit: 4)
        let page = registry.render()
        #expect(page.contains("swarmd_raft_commit_duration_seconds_count 2\n"))
        #expect(page.contains("swarmd_raft_commit_duration_seconds_sum 5\n"))
    }
}
