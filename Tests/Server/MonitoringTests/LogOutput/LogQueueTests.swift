import Events
import Glibc
import Logging
import Monitoring
import SwarmCore
import Synchronization
import Testing

@Suite struct LogQueueTests {
    /// An output that can block or fail, with a clock that only the test moves.
    private final class Output: Sendable {
        let lines = Mutex<[String]>([])
        let isBlocked = Atomic(false)
        let hasBegun = Atomic(false)
        let isFailing = Atomic(false)
        let now = Mutex(Instant.zero)

        /// The lines without their time.
        var written: [String] { lines.withLock { $0 }.map { String($0.drop { $0 != " " }.dropFirst().dropLast()) } }

        func queue(maximumBytes: Int = 1 << 20) -> LogQueue {
            LogQueue(
                encoder: LogEncoder(.logfmt), maximumBytes: maximumBytes, now: { self.now.withLock { $0 } },
                timestamp: { Timestamp(nanoseconds: 0) }, write: { self.write($0) })
        }

        private func write(_ line: String) -> Bool {
            hasBegun.store(true, ordering: .releasing)
            while isBlocked.load(ordering: .acquiring) { usleep(1000) }
            if isFailing.load(ordering: .acquiring) { return false }
            lines.withLock { $0.append(line) }
            return true
        }
    }

    private let output = Output()
    private let timeout: Duration = .seconds(60)

    private func dropCount(_ count: Int) -> String {
        "level=warning msg=\"dropped log lines that could not be written\" count=\(count) event=log.dropped"
    }

    @Test func `a logger's metadata and level apply`() {
        let queue = output.queue()
        var logger = Logger(label: "test") { _ in QueueLogHandler(queue) }
        logger[metadataKey: "a"] = "1"
        logger.debug("hidden")
        logger.notice("first", metadata: ["b": "x y"])
        logger.log(LogEntry(.warning, event: "e", "second"))
        #expect(queue.flush(timeout: timeout))
        #expect(output.written == ["level=notice msg=first a=1 b=\"x y\"", "level=warning msg=second a=1 event=e"])
    }

    @Test func `a blocked output does not block callers, and lines beyond the buffer are counted`() {
        let queue = output.queue(maximumBytes: 500)
        output.isBlocked.store(true, ordering: .releasing)
        queue.add(LogEntry(.debug, "100"), from: "a")
        // A writer that starts later would report the lines that were dropped until then as a count of their own.
        let deadline = ContinuousClock.now + timeout
        while !output.hasBegun.load(ordering: .acquiring), ContinuousClock.now < deadline { usleep(1000) }
        for number in 101..<200 { queue.add(LogEntry(.debug, "\(number)"), from: "a") }
        #expect(!queue.flush(timeout: .milliseconds(10)))
        output.isBlocked.store(false, ordering: .releasing)
        #expect(queue.flush(timeout: timeout))
        // Each line has 56 bytes.
        #expect(output.written == (100..<109).map { "level=debug msg=\($0)" } + [dropCount(91)])
    }

    @Test func `lines lost to write errors are counted when the output works again`() {
        let queue = output.queue()
        output.isFailing.store(true, ordering: .releasing)
        for _ in 0..<3 {
            queue.add(LogEntry(.info, "lost"), from: "a")
            #expect(queue.flush(timeout: timeout))
        }
        output.isFailing.store(false, ordering: .releasing)
        queue.add(LogEntry(.info, "kept"), from: "a")
        #expect(queue.flush(timeout: timeout))
        #expect(output.written == [dropCount(3), "level=info msg=kept"])
    }

    @Test func `the count of suppressed lines is written without a later line`() async throws {
        let queue = output.queue()
        for _ in 0..<105 { queue.add(LogEntry(.info, "m"), from: "a") }
        output.now.withLock { $0 = .zero + LogRateLimiter.period }
        let deadline = ContinuousClock.now + timeout
        while output.written.count < 101, ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(output.written.last?.hasSuffix("count=5 event=log.suppressed suppressed.msg=m") == true)
        #expect(queue.flush(timeout: timeout))
    }

    @Test func `only the file that JOURNAL_STREAM names is the journal`() throws {
        let descriptor = open("/dev/full", O_WRONLY | O_CLOEXEC)
        try #require(descriptor >= 0)
        defer { close(descriptor) }
        var status = stat()
        try #require(fstat(descriptor, &status) == 0)
        let file = LogDescriptor(descriptor)
        #expect(file.isJournal(stream: "\(status.st_dev):\(status.st_ino)"))
        #expect(!file.isJournal(stream: "\(status.st_dev):\(status.st_ino + 1)"))
        #expect(!file.isJournal(stream: nil))
        #expect(!file.write("a line\n"))
    }
}
