import HostSystem
import Testing

@Suite(.timeLimit(.minutes(1))) struct IdleThreadTests {
    private actor Worker {
        nonisolated let thread = BlockingThread()
        nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
        private var lastJob = ContinuousClock.now

        /// Keeps the thread busy with short jobs for three pauses, and says how long after the last one it was idle.
        func rest(untilIdleFor pause: Duration) async -> Duration {
            let end = ContinuousClock.now + pause * 3
            Task(executorPreference: thread) { await self.work(until: end) }
            await thread.idle(for: pause)
            return .now - lastJob
        }

        private func work(until end: ContinuousClock.Instant) async {
            while lastJob < end {
                await Task.yield()
                lastJob = .now
            }
        }
    }

    @Test func everyJobBeginsThePauseAnew() async {
        let worker = Worker()
        for _ in 0..<3 { #expect(await worker.rest(untilIdleFor: .milliseconds(10)) >= .milliseconds(10)) }
    }
}
