/// Allows each key a burst of events, and one more after each interval: the generic cell rate algorithm.
package struct RateLimiter: Sendable {
    /// What happens to a new key while the most keys are stored.
    package enum Overflow: Sendable {
        case refuse
        /// All such keys have one allowance together.
        case share
    }

    private let burst: Int
    private let interval: Duration
    private let keysMax: Int
    private let overflow: Overflow
    /// When each key has its whole burst again.
    private var recoveredAt: [String: Instant] = [:]
    private var nextSweep: Instant?

    package init(burst: Int, interval: Duration, keysMax: Int = .max, overflow: Overflow = .refuse) {
        (self.burst, self.interval, self.keysMax, self.overflow) = (burst, interval, keysMax, overflow)
    }

    package var keyCount: Int { recoveredAt.count }

    /// Counts an event, or returns false if its key has had too many.
    package mutating func admits(_ key: String = "", at now: Instant) -> Bool {
        // At most once a second, so that a flood of keys does not cost a sweep each.
        if keyCount >= keysMax, now >= nextSweep ?? now {
            recoveredAt = recoveredAt.filter { $0.value > now }
            nextSweep = now + .seconds(1)
        }
        let hasRoom: Bool = keyCount < keysMax || recoveredAt[key] != nil
        guard hasRoom || overflow == .share else { return false }
        let key: String = hasRoom ? key : ""
        let recovery: Instant = max(recoveredAt[key] ?? now, now) + interval
        guard recovery - now <= interval * burst else { return false }
        recoveredAt[key] = recovery
        return true
    }

    /// Gives the key its whole burst again.
    package mutating func forget(_ key: String) { recoveredAt[key] = nil }
}
