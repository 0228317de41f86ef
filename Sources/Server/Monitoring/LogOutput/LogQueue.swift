package import Events
import Glibc
import HostSystem
package import SwarmCore
import Synchronization

/// Rate-limits and formats log entries, and writes them on its own thread. A caller never waits for the output.
package final class LogQueue: Sendable {
    private struct Line {
        var text: String
        /// How many entries are lost if the line cannot be written.
        var entries = 1
    }

    private struct State {
        var limiter = LogRateLimiter()
        var lines: [Line] = []
        /// Includes the lines that the thread has taken and not yet written.
        var bytes = 0
        var dropped = 0
        var isWriting = false
        var isSummaryScheduled = false
    }

    private let state = Mutex(State())
    private let thread = BlockingThread()
    private let encoder: LogEncoder
    private let maximumBytes: Int
    private let now: @Sendable () -> Instant
    private let timestamp: @Sendable () -> Timestamp
    private let write: @Sendable (String) -> Bool

    /// `write` may block, and returns whether it wrote the line. While it blocks, up to `maximumBytes` are buffered.
    package init(
        encoder: LogEncoder, maximumBytes: Int = 1 << 20, now: @escaping @Sendable () -> Instant,
        timestamp: @escaping @Sendable () -> Timestamp, write: @escaping @Sendable (String) -> Bool
    ) {
        (self.encoder, self.maximumBytes) = (encoder, maximumBytes)
        (self.now, self.timestamp, self.write) = (now, timestamp, write)
    }

    package func add(_ entry: LogEntry, from callSite: String) {
        let now = now()
        state.withLock { state in
            for summary in state.limiter.takeSummaries(at: now) { append(summary, to: &state) }
            if state.limiter.admits(entry, from: callSite, at: now) {
                append(entry, to: &state)
            } else {
                scheduleSummary(&state, at: now)
            }
        }
    }

    /// Writes the counts of suppressed lines, and blocks until everything is written. Returns false after the timeout.
    @discardableResult
    package func flush(timeout: Duration) -> Bool {
        let end = now() + LogRateLimiter.period
        state.withLock { state in
            for summary in state.limiter.takeSummaries(at: end) { append(summary, to: &state) }
        }
        let deadline = ContinuousClock.now + timeout
        while state.withLock({ $0.isWriting }) {
            guard ContinuousClock.now < deadline else { return false }
            usleep(1000)
        }
        return true
    }

    private func append(_ entry: LogEntry, to state: inout State) {
        guard state.bytes < maximumBytes else { return state.dropped += 1 }
        appendDropCount(to: &state)
        append(Line(text: encoder.encode(entry, at: timestamp())), to: &state)
        guard !state.isWriting else { return }
        state.isWriting = true
        Task.detached(executorPreference: thread) { self.writeAll() }
    }

    private func appendDropCount(to state: inout State) {
        guard state.dropped > 0 else { return }
        let count = exchange(&state.dropped, with: 0)
        let message = "dropped log lines that could not be written"
        let entry = LogEntry(.warning, event: "log.dropped", message, ["count": "\(count)"])
        append(Line(text: encoder.encode(entry, at: timestamp()), entries: count), to: &state)
    }

    private func append(_ line: Line, to state: inout State) {
        state.lines.append(line)
        state.bytes += line.text.utf8.count
    }

    private func writeAll() {
        var didFail = false
        while true {
            let lines: [Line] = state.withLock { state in
                // After a failed write the count waits for the next entry. Retrying it now could spin forever.
                if !didFail { appendDropCount(to: &state) }
                state.isWriting = !state.lines.isEmpty
                return exchange(&state.lines, with: [])
            }
            guard !lines.isEmpty else { return }
            for line in lines {
                didFail = !write(line.text)
                state.withLock { state in
                    state.bytes -= line.text.utf8.count
                    if didFail { state.dropped += line.entries }
                }
            }
        }
    }

    /// Sets a timer, so that a count is written even if nothing more is logged.
    private func scheduleSummary(_ state: inout State, at now: Instant) {
        guard !state.isSummaryScheduled, let due = state.limiter.nextSummary else { return }
        state.isSummaryScheduled = true
        // A period that began earlier may suppress its first line later, and is then due first.
        let delay = min(due - now, .seconds(1))
        Task.detached { [weak self] in
            try? await Task.sleep(for: delay)
            self?.summarize()
        }
    }

    private func summarize() {
        let now = now()
        state.withLock { state in
            for summary in state.limiter.takeSummaries(at: now) { append(summary, to: &state) }
            state.isSummaryScheduled = false
            scheduleSummary(&state, at: now)
        }
    }
}
