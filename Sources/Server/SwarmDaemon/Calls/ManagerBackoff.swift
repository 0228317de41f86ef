import SwarmCore

/// The one backoff that a node's calls to managers share, so that more features do not mean more rounds of retries.
struct ManagerBackoff: Sendable {
    static let maximum: Duration = .seconds(5)
    /// A failure after this long without one starts again from the shortest delay.
    private static let memory: Duration = .seconds(30)

    private var backoff: Backoff = Backoff(initial: .milliseconds(250), maximum: maximum)
    private var retryAt: Instant = .zero

    /// Returns how long the caller waits. Calls that fail during one wait are repeated together at its end.
    mutating func noteFailure(at now: Instant, using generator: inout some RandomNumberGenerator) -> Duration {
        if now - retryAt > Self.memory { backoff.reset() }
        if retryAt <= now { retryAt = now + backoff.next(using: &generator) }
        return retryAt - now
    }

    mutating func noteSuccess() { self = ManagerBackoff() }
}
