/// Spaces the reads of a wait, so that it takes little time from a busy manager that also runs the awaited tasks.
struct PollPacer {
    private let readBegan: ContinuousClock.Instant = .now

    /// Four times as long as the read took, from 200 ms to 1 s.
    static func pause(after read: Duration) -> Duration { min(max(read * 4, .milliseconds(200)), .seconds(1)) }

    /// Create the pacer before a read, and call this after it.
    func pause() async throws { try await Task.sleep(for: Self.pause(after: .now - readBegan)) }
}
