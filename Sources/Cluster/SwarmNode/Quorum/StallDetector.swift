import SwarmCore

/// Measures the time in which this process did not run: swapped out, throttled, or on a suspended virtual machine.
///
/// A manager asks to be woken once in each interval. A longer gap between two steps is therefore a local stall, and
/// the silence of its peers during that gap says nothing about them.
struct StallDetector: Sendable {
    private let interval: Duration
    private var lastStepAt: Instant?

    /// With two heartbeats to an interval, a follower that hears its leader needs no extra steps.
    init(heartbeatInterval: Duration) { interval = heartbeatInterval * 2 }

    var nextDeadline: Instant? { lastStepAt.map { $0 + interval } }

    /// Records a step and returns the length of the stall before it, if there was one.
    mutating func step(at now: Instant) -> Duration? {
        defer { lastStepAt = now }
        guard let due = nextDeadline, now > due else { return nil }
        return now - due
    }
}
