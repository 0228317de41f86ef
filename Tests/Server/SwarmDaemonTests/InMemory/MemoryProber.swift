import Execution
import Synchronization

@testable import SwarmDaemon

/// Answers every check at once, as the test decides.
final class MemoryProber: Prober {
    private let outcome = Mutex(ProbeOutcome.passed)

    func answer(_ new: ProbeOutcome) { outcome.withLock { $0 = new } }

    func run(_ check: ProbeCheck, at location: ProbeTarget.Location, commandTimeout: Duration) -> ProbeOutcome {
        outcome.withLock { $0 }
    }
}
