import SwarmCore

/// The recent recommendations for one service. The count rises only to the lowest one within the up window, and falls
/// only to the highest one within the down window.
struct StabilizationWindow: Sendable {
    private struct Entry: Sendable {
        var count: UInt64
        var time: Instant
    }

    /// Oldest first. An entry that a newer one makes irrelevant is dropped, so counts fall along `highs` and rise along
    /// `lows`, and neither is longer than the service's range of counts.
    private var highs: [Entry]
    private var lows: [Entry]

    /// Nothing is known about the time before `now`, so the present count stands for it.
    init(holding count: UInt64, at now: Instant) {
        highs = [Entry(count: count, time: now)]
        lows = highs
    }

    /// Records the recommendation, and returns the count that the windows allow.
    mutating func stabilize(
        _ recommended: UInt64, from current: UInt64, _ policy: AutoscalePolicy, at now: Instant
    ) -> UInt64 {
        highs.removeAll { $0.count <= recommended || now - $0.time >= policy.downWindow }
        lows.removeAll { $0.count >= recommended || now - $0.time >= policy.upWindow }
        highs.append(Entry(count: recommended, time: now))
        lows.append(Entry(count: recommended, time: now))
        return min(max(current, lows[0].count), highs[0].count)
    }

    /// How long the count stays at `current` if the recommendations stay on this side of it.
    func wait(toRise: Bool, from current: UInt64, _ policy: AutoscalePolicy, at now: Instant) -> Duration {
        let obstacle: Entry? = toRise ? lows.last { $0.count <= current } : highs.last { $0.count >= current }
        return obstacle.map { $0.time + (toRise ? policy.upWindow : policy.downWindow) - now } ?? .zero
    }
}
