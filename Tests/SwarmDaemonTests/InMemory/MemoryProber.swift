import Execution
import Synchronization

@testable import SwarmDaemon

/// Answers every check at once, as the test decides.
final class MemoryProber: Prober {
    private let state = Mutex<(outcome: ProbeOutcome, runs: Int)>((.passed, 0))

    var runs: Int { state.withLock { $0.runs } }

    func answer(_ outcome: ProbeOutcome) { state.withLock { $0.outcome = outcome } }

    func run(_ check: ProbeCheck, at location: ProbeTarget.Location) -> ProbeOutcome {
        state.withLock {
            $0.runs += 1
            return $0.outcome
        }
    }
}
