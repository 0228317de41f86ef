/// Aligns the periodic jobs of a process, so that they share their wake-ups. Waking costs more than most of them.
package enum Ticks {
    /// Differs between processes, so that the nodes of a swarm do not all act at once.
    private static let origin: ContinuousClock.Instant = .now

    /// The time until the next multiple of `interval`. One that is nearer than a tenth of it is skipped.
    package static func delay(every interval: Duration) -> Duration {
        let start: ContinuousClock.Instant = origin
        let elapsed: Duration = .now - start
        return interval * (Int(elapsed / interval + 0.1) + 1) - elapsed
    }

    /// Returns false if the task was cancelled first.
    @discardableResult package nonisolated(nonsending) static func next(every interval: Duration) async -> Bool {
        (try? await Task.sleep(for: delay(every: interval))) != nil
    }
}
