package import SwarmCore

/// The outcome of one health check.
package struct HealthResult: Sendable, Equatable {
    package var start: Timestamp
    package var end: Timestamp
    /// -1 when the container could not start the command, or it took too long.
    package var exitCode: Int
    package var output: String

    package init(start: Timestamp, end: Timestamp, exitCode: Int, output: String) {
        (self.start, self.end, self.exitCode, self.output) = (start, end, exitCode, output)
    }
}

/// One container's health, from check to check, as Docker Engine counts it.
///
/// One check runs at a time; the next is due an interval after the last has ended. The runtime enforces the timeout,
/// because only it can tell a slow command from a slow containerd.
package struct HealthMachine: Sendable, Equatable {
    package enum Status: String, Sendable { case starting, healthy, unhealthy }

    package enum Event: Sendable, Equatable {
        /// The container runs, since `age`; also after a pause and after a restart of the daemon.
        case started(age: Duration)
        case finished(check: Int, HealthResult)
        /// The node is at fault, so this is neither a success nor a failure.
        case couldNotRun(check: Int, reason: String)
        /// ``deadline`` has come.
        case deadlineReached
        /// The container is paused or has ended.
        case suspended
    }

    package enum Effect: Sendable, Equatable {
        /// To be answered by `.finished` or `.couldNotRun` with the same number.
        case run(check: Int)
        /// Its answer is no longer waited for.
        case kill(check: Int)
        /// Checks have stopped running. Not repeated until one has run again.
        case warn(String)
        /// The status has changed; `output` is that of the check that changed it.
        case report(Status, output: String)
    }

    /// Results that are kept for those who ask.
    package static let resultsMax = 5

    package let settings: HealthSettings
    package private(set) var status: Status
    package private(set) var failingStreak = 0
    /// The last few, oldest first.
    package private(set) var results: [HealthResult] = []
    /// When the machine next wants to be woken; nil while it waits for nothing.
    package private(set) var deadline: Instant?
    private var startPeriodEnd = Instant.zero
    private var checks = 0
    private var running: Int?
    private var hasWarned = false

    /// - Parameter wasHealthy: what a former daemon had found out.
    package init(settings: HealthSettings, wasHealthy: Bool = false) {
        self.settings = settings
        status = wasHealthy ? .healthy : .starting
    }

    package mutating func receive(_ event: Event, at now: Instant) -> [Effect] {
        switch event {
        case .started(let age):
            startPeriodEnd = now + (settings.startPeriod - age)
            deadline = now + interval(at: now)
            return []
        case .suspended:
            deadline = nil
            guard let running = running.take() else { return [] }
            return [.kill(check: running)]
        case .deadlineReached:
            guard let deadline, now >= deadline else { return [] }
            self.deadline = nil
            guard running == nil else { return [] }
            checks += 1
            running = checks
            return [.run(check: checks)]
        case .finished(let check, let result):
            guard running == check else { return [] }
            (running, hasWarned) = (nil, false)
            return record(result, at: now)
        case .couldNotRun(let check, let reason):
            guard running == check else { return [] }
            (running, deadline) = (nil, now + interval(at: now))
            return exchange(&hasWarned, with: true) ? [] : [.warn(reason)]
        }
    }

    private func interval(at now: Instant) -> Duration {
        status == .starting && now < startPeriodEnd ? settings.startInterval : settings.interval
    }

    private mutating func record(_ result: HealthResult, at now: Instant) -> [Effect] {
        if results.count >= Self.resultsMax { results.removeFirst() }
        results.append(result)
        let before = status
        if result.exitCode == 0 {
            (failingStreak, status) = (0, .healthy)
        } else if status != .starting || now - startPeriodEnd >= result.end - result.start {
            // A check that began within the start period does not count, whenever it ended.
            failingStreak += 1
            if failingStreak >= settings.retries { status = .unhealthy }
        }
        deadline = now + interval(at: now)
        return status == before ? [] : [.report(status, output: result.output)]
    }
}
