package import SwarmCore
package import SwarmModel

/// Decides which runs of one job begin, wait or end without their tasks' doing.
package struct RunPlanner {
    /// Finished runs that are kept beyond `cron.history` until every child has acted on them.
    private static let maximumUnseen: UInt64 = 100

    package private(set) var job: ScheduledJob
    private let now: Timestamp
    private let clock: SteadyClock
    /// Finished runs that are kept beyond `cron.history` for what they know of the parents.
    private var kept: Set<UInt64> = []

    package init(_ job: ScheduledJob, at now: Timestamp, clock: SteadyClock = SteadyClock()) {
        (self.job, self.now, self.clock) = (job, now, clock)
    }

    /// - Parameter findService: looks a name up in a state that is committed no later than this plan.
    package mutating func advance(findService: @escaping (String) -> Service?) {
        job.log.takeBackLastSuccess(to: now)
        enforceTimeout()
        var graph = ParentRuns(findService: findService)
        graph.update(&job, at: now)
        kept = Set(graph.runsToKeep(of: job).suffix(Int(Self.maximumUnseen)))
        if !job.options.cronSuspend, let schedule = job.schedule,
            let due = job.log.cursor.take(from: schedule, at: now)
        {
            let number = job.log.add(.schedule, scheduledAt: due.instant)
            job.log.change(number) { $0.missedSince = due.missedSince }
        }
        startWaitingRuns()
    }

    /// Removes the finished runs beyond `cron.history`.
    package mutating func cutHistory(children: () -> [Service]) {
        let (count, limit) = (job.log.finishedCount, UInt64(job.options.cronHistory))
        guard job.log.runs.count(where: \.state.isFinished) > limit else { return }
        let seen = children().compactMap(ScheduledJob.init).map { $0.log.seenOfParents[job.service.id] ?? 0 }.min()
        let excess = count - limit
        let last: UInt64 = max(min(excess, seen ?? .max), excess - min(excess, Self.maximumUnseen))
        job.log.removeFinished(through: last, keeping: kept)
    }

    /// When to plan again although nothing changes.
    package var revisitAt: Timestamp? {
        var times = [job.nextRun]
        if let timeout = job.options.cronTimeout {
            times += job.log.runs(.running).map { run in run.startedAt.map { end(of: timeout, since: $0) } }
        }
        if let deadline = job.options.cronDeadline {
            times += readyRuns.filter { !$0.trigger.isRequested }.map { $0.scheduledAt + deadline + .nanoseconds(1) }
        }
        return times.compactMap(\.self).min()
    }

    private var readyRuns: [JobRun] { job.log.runs(.waiting).filter { !$0.lacksParents } }

    private func end(of timeout: Duration, since start: Timestamp) -> Timestamp {
        clock.start(of: timeout, dated: start) + timeout
    }

    private mutating func enforceTimeout() {
        for run in job.log.runs(.running) {
            // The clock of the leader that started it may have been ahead.
            let start = min(run.startedAt ?? now, now)
            job.log.change(run.number) { $0.startedAt = start }
            guard let timeout = job.options.cronTimeout, end(of: timeout, since: start) <= now else { continue }
            finish(run, .failed, "timed out after \(GoDuration.format(timeout.wholeNanoseconds))")
        }
    }

    private mutating func startWaitingRuns() {
        let options = job.options
        for run in readyRuns where !run.trigger.isRequested {
            if options.cronSuspend {
                finish(run, .skipped, "the job is suspended")
            } else if let deadline = options.cronDeadline, run.scheduledAt + deadline < now {
                finish(run, .missed, "not started within \(GoDuration.format(deadline.wholeNanoseconds))")
            }
        }
        for run in readyRuns {
            if options.cronOverlap == .replace {
                for old in job.log.runs(.running) { finish(old, .replaced, "run \(run.number) took its place") }
            }
            guard job.log.runs(.running).count < options.cronOverlap.maximumActiveRuns else { break }
            job.log.change(run.number) { ($0.state, $0.startedAt, $0.reason) = (.running, now, nil) }
            job.service.jobStatus = JobStatus(jobIteration: ObjectVersion(index: run.number), lastExecution: now)
        }
        guard let active = job.log.runs(.running).first?.number else { return }
        // Each alert is different work, so a later run cannot stand in for its run.
        let queued = readyRuns.filter { !$0.trigger.isRequested && $0.alert == nil }
            .sorted { $0.scheduledAt < $1.scheduledAt }
        for run in queued.dropLast() { finish(run, .skipped, "run \(active) was still active") }
        for run in readyRuns { job.log.change(run.number) { $0.reason = "run \(active) is still active" } }
    }

    private mutating func finish(_ run: JobRun, _ state: JobRun.State, _ reason: String) {
        job.log.finish(run.number, as: state, reason, at: now)
    }
}
