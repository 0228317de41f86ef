package import SwarmCore
package import SwarmModel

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
///
/// A starting task also gets early checks between those. They can only make it healthy: their failures do not count,
/// and do not move the regular checks.
package struct HealthMachine: Sendable, Equatable {
    package enum Status: String, Sendable { case starting, healthy, unhealthy }

    package enum Event: Sendable, Equatable {
        /// The container runs, since `age`; also after a pause and after a restart of the daemon.
        case started(age: Duration)
        case finished(check: Int, HealthResult)
        /// The node is at fault, so this is neither a success nor a failure.
        case couldNotRun(check: Int, reason: String)
        /// The ``StartGate`` is closed, so the check has not run, or its success does not count.
        case tooSoon(check: Int)
        /// ``deadline`` has come.
        case deadlineReached
        /// The container is paused or has ended.
        case suspended
    }

    package enum Effect: Sendable, Equatable {
        /// To be answered by `.finished`, `.couldNotRun` or `.tooSoon` with the same number.
        case run(check: Int)
        /// Its answer is no longer waited for.
        case kill(check: Int)
        /// Checks have stopped running. Not repeated until one has run again.
        case warn(String)
        /// The status has changed; `output` is that of the check that changed it.
        case report(Status, output: String)
        /// Checks fail without changing the status, or have stopped doing so.
        case showFailures(FailedChecks?)
    }

    /// Results that are kept for those who ask.
    package static let resultsMax = 5
    private static let firstEarlyPause: Duration = .milliseconds(250)
    /// Failures that do not count are usual during a start, so they are shown only from this age on.
    private static let quietStart: Duration = .seconds(10)

    package let settings: HealthSettings
    package private(set) var status: Status
    package private(set) var failingStreak = 0
    /// The last few, oldest first.
    package private(set) var results: [HealthResult] = []
    /// When the machine next wants to be woken; nil while it waits for nothing.
    package var deadline: Instant? { running == nil ? [nextRegular, nextEarly].compactMap(\.self).min() : nil }
    /// Whether the latest check was begun ahead of the regular ones.
    package private(set) var isEarly = false
    private let checksEarly: Bool
    private var nextRegular: Instant?
    private var nextEarly: Instant?
    private var earlyPause: Duration
    private var start = Instant.zero
    private var shown: FailedChecks?
    private var shownAt: Instant?
    private var startPeriodEnd = Instant.zero
    private var checks = 0
    private var running: Int?
    private var hasWarned = false

    /// - Parameter wasHealthy: what a former daemon had found out.
    package init(settings: HealthSettings, wasHealthy: Bool = false, checksEarly: Bool = false) {
        self.settings = settings
        // With a start period, the regular checks already come at the user's start interval.
        self.checksEarly = checksEarly && !(settings.hasOwnStartInterval && settings.startPeriod > .zero)
        earlyPause = settings.hasOwnStartInterval ? settings.startInterval : Self.firstEarlyPause
        status = wasHealthy ? .healthy : .starting
    }

    package mutating func receive(_ event: Event, at now: Instant) -> [Effect] {
        switch event {
        case .started(let age):
            startPeriodEnd = now + (settings.startPeriod - age)
            start = now + (.zero - age)
            nextRegular = now + interval(at: now)
            planEarlyCheck(after: earlyPause, at: now)
            return []
        case .suspended:
            nextRegular = nil
            nextEarly = nil
            guard let running = running.take() else { return [] }
            return [.kill(check: running)]
        case .deadlineReached:
            guard let deadline, now >= deadline else { return [] }
            isEarly = nextRegular.map { now < $0 } ?? false
            checks += 1
            running = checks
            return [.run(check: checks)]
        case .finished(let check, let result):
            guard running == check else { return [] }
            (running, hasWarned) = (nil, false)
            return record(result, at: now)
        case .couldNotRun(let check, let reason):
            guard running == check else { return [] }
            running = nil
            planNextCheck(at: now)
            return exchange(&hasWarned, with: true) ? [] : [.warn(reason)]
        case .tooSoon(let check):
            guard running == check else { return [] }
            running = nil
            if !isEarly { nextRegular = now + interval(at: now) }
            // Reading the sockets is cheap, so the pause does not double.
            planEarlyCheck(after: max(earlyPause, min((now - start) / 8, .seconds(2))), at: now)
            return []
        }
    }

    private mutating func planNextCheck(at now: Instant) {
        if !isEarly || status != .starting { nextRegular = now + interval(at: now) }
        if isEarly, !settings.hasOwnStartInterval { earlyPause *= 2 }
        planEarlyCheck(after: earlyPause, at: now)
    }

    private mutating func planEarlyCheck(after pause: Duration, at now: Instant) {
        nextEarly = checksEarly && status == .starting && earlyPause < interval(at: now) ? now + pause : nil
    }

    /// Each change is a write to the Raft log, so a check with a short interval shows only some of its counts.
    private mutating func showFailures(hasPassed: Bool, isUrgent: Bool, at now: Instant) -> [Effect] {
        let isQuiet: Bool = hasPassed || failingStreak == 0 && now - start < Self.quietStart
        let failed: FailedChecks? = isQuiet ? nil : FailedChecks(count: failingStreak, limit: settings.retries)
        let pause: Duration = .seconds(failingStreak > 3 ? 10 : 2)
        guard failed != shown, status != .unhealthy, isUrgent || shownAt.map({ now - $0 >= pause }) ?? true else {
            return []
        }
        shown = failed
        shownAt = now
        return [.showFailures(failed)]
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
        } else if !isEarly, status != .starting || now - startPeriodEnd >= result.end - result.start {
            // A check that began within the start period does not count, whenever it ended.
            failingStreak += 1
            if failingStreak >= settings.retries { status = .unhealthy }
        }
        planNextCheck(at: now)
        let failures: [Effect] = showFailures(hasPassed: result.exitCode == 0, isUrgent: status != before, at: now)
        return failures + (status == before ? [] : [.report(status, output: result.output)])
    }
}
