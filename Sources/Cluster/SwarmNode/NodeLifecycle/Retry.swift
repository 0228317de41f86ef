package import SwarmCore

/// When to retry something that failed: after growing delays, up to a maximum, and without end.
package struct Retry: Sendable {
    private var backoff: Backoff
    private var notBefore = Instant.zero

    package init(initial: Duration, maximum: Duration) { backoff = Backoff(initial: initial, maximum: maximum) }

    package func isDue(at now: Instant) -> Bool { notBefore <= now }

    package mutating func failed(at now: Instant, using generator: inout some RandomNumberGenerator) {
        notBefore = now + backoff.next(using: &generator)
    }

    /// Makes the next attempt due at once.
    package mutating func reset() {
        notBefore = .zero
        backoff.reset()
    }
}
