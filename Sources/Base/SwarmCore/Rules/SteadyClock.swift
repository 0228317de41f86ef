/// Knows since when the wall clock has run without a jump, and so which dates can be trusted to end a wait.
///
/// Whatever deletes or fails something because of its age asks ``start(of:dated:)``.
package struct SteadyClock: Sendable {
    /// A smaller step is no jump, and a date that is ahead by less is not wrong.
    package static let tolerance: Duration = .seconds(60)

    private let slack: Duration
    /// The first reading after the last jump.
    private var first: (time: Timestamp, instant: Instant)?
    private var latest: Timestamp = .zero

    /// A wait that was overdue by up to `slack` at a start or a jump counts as over.
    package init(slack: Duration = .seconds(3600)) { self.slack = slack }

    package mutating func read(_ time: Timestamp, at instant: Instant) {
        latest = time
        if let first {
            let expected: Timestamp = first.time + (instant - first.instant)
            guard max(time - expected, expected - time) > Self.tolerance else { return }
        }
        first = (time, instant)
    }

    /// The time from which a wait counts. That is its date, unless the date lies in the future, or the wait seemed to
    /// be long over at the last jump or start. Then it begins again there, so it never ends much too early or too late.
    package func start(of wait: Duration, dated date: Timestamp) -> Timestamp {
        guard let since = first?.time, date > latest + Self.tolerance * 3 || date + wait + slack < since else {
            return date
        }
        return since
    }
}

extension Timestamp {
    /// 2025-01-01, which is before the first release.
    package static let earliestPlausible = Timestamp(nanoseconds: 1_735_689_600_000_000_000)

    /// Whether the clock that shows this time has not been set since a boot, as `known` is a plausible date.
    package func isUnset(given known: Timestamp) -> Bool { self < .earliestPlausible && known >= .earliestPlausible }
}
