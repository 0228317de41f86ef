import SwarmCore
import Synchronization

@testable import SwarmDaemon

/// A clock that moves only when the test moves it.
final class ManualClock: NodeClock {
    private let state = Mutex(
        (now: Instant.zero + .seconds(1), time: Timestamp(nanoseconds: 1_800_000_000_000_000_000)))
    @NodeLoop private var timers: [Int: (at: Instant, body: @NodeLoop () -> Void)] = [:]
    @NodeLoop private var lastTimer = 0

    func now() -> Instant { state.withLock { $0.now } }
    func timestamp() -> Timestamp { state.withLock { $0.time } }

    @NodeLoop func schedule(after delay: Duration, _ body: @escaping @NodeLoop () -> Void) -> CancelTimer {
        lastTimer += 1
        let key = lastTimer
        timers[key] = (now() + delay, body)
        return { self.timers[key] = nil }
    }

    @NodeLoop func sleep(for delay: Duration) async -> Bool {
        let (stream, continuation) = AsyncStream<Void>.makeStream()
        let cancel = schedule(after: delay) { continuation.finish() }
        for await _ in stream {}
        cancel()
        return !Task.isCancelled
    }

    /// Moves both clocks, and fires the timers that are due.
    @NodeLoop func advance(by step: Duration) {
        state.withLock { $0 = ($0.now + step, $0.time + step) }
        let due = timers.filter { $0.value.at <= now() }.sorted { $0.value.at < $1.value.at }
        for (key, _) in due { timers.removeValue(forKey: key)?.body() }
    }

    /// Moves only the wall clock.
    func skip(_ duration: Duration) { state.withLock { $0.time = $0.time + duration } }
}
