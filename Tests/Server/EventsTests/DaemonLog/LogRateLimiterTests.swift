import Events
import SwarmCore
import Testing

@Suite struct LogRateLimiterTests {
    private let end = Instant.zero + LogRateLimiter.period

    private func failure(_ service: String) -> LogEntry {
        LogEntry(.warning, event: "task.failed", "task failed", ["service.name": service])
    }

    private func admitted(_ entries: [LogEntry], by limiter: inout LogRateLimiter, from site: String = "a") -> Int {
        entries.count { limiter.admits($0, from: site, at: .zero) }
    }

    @Test func `a crash loop hides neither another service nor a leader change`() {
        var limiter = LogRateLimiter()
        #expect(admitted(Array(repeating: failure("web"), count: 1000), by: &limiter) == 10)
        #expect(admitted([failure("db"), LogEntry(.info, event: "leader.elected", "leader")], by: &limiter) == 2)
    }

    @Test func `the count of suppressed lines is reported once, at the end of the period`() {
        var limiter = LogRateLimiter()
        #expect(admitted([failure("web")], by: &limiter) == 1)
        #expect(limiter.nextSummary == nil)
        #expect(admitted(Array(repeating: failure("web"), count: 24), by: &limiter) == 9)
        #expect(limiter.nextSummary == end)
        #expect(limiter.takeSummaries(at: .zero + .seconds(59)) == [])
        let fields = [
            "count": "15", "service.name": "web", "suppressed.event": "task.failed", "suppressed.msg": "task failed",
        ]
        let summary = LogEntry(.warning, event: "log.suppressed", "suppressed similar lines", fields)
        #expect(limiter.takeSummaries(at: end) == [summary])
        #expect(limiter.takeSummaries(at: end) == [])
        #expect(admitted([failure("web")], by: &limiter) == 1)
    }

    @Test func `subjects beyond the limit of a kind share one count`() {
        var limiter = LogRateLimiter()
        #expect(admitted((0..<5000).map { failure("s\($0)") }, by: &limiter) == 100)
        #expect(limiter.takeSummaries(at: end).map { $0.fields["count"] } == ["4900"])
    }

    @Test func `lines without an event are limited by their call site`() {
        var limiter = LogRateLimiter()
        let entries = (0..<150).map { LogEntry(.error, "failure \($0)") }
        #expect(admitted(entries, by: &limiter, from: "a") == 100)
        #expect(admitted(entries, by: &limiter, from: "b") == 100)
    }

    @Test(arguments: [LogEntry.Level.trace, .debug, .critical])
    func `some levels are not limited`(level: LogEntry.Level) {
        var limiter = LogRateLimiter()
        #expect(admitted(Array(repeating: LogEntry(level, "m"), count: 150), by: &limiter) == 150)
    }
}
