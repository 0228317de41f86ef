package import SwarmCore
package import SwarmModel

/// What a client's request does to a scheduled job. It queues and cancels runs; ``RunPlanner`` starts them.
package struct JobEdit {
    private let now: Timestamp
    /// The index of the state that the request is based on.
    private let index: UInt64
    /// The rules that the manager which received the request has read.
    private let offeredZone: ZoneRules?

    package init(at now: Timestamp, index: UInt64, zone: PackedValue?) {
        (self.now, self.index) = (now, index)
        offeredZone = try? zone?.decode(ZoneRules.self).value
    }

    /// The job after its creation or update, which by itself starts no run.
    package func job(
        _ service: Service, replacing old: Service?, findService: (String) -> Service?
    ) throws(SwarmError) -> ScheduledJob {
        let former = old.flatMap(ScheduledJob.init)
        let lastNumber = old?.jobStatus?.jobIteration.index ?? 0
        var job = former ?? ScheduledJob(service, log: RunLog(lastNumber: lastNumber, at: now))
        job.service = service
        job.service.jobStatus = old?.jobStatus ?? service.jobStatus
        job.log.specIndex = index
        job.log.zone = try zone(named: job.options.cronTimezone, stored: job.log.zone)
        if let before = former?.options,
            before.cronSuspend || before.cronSchedule != job.options.cronSchedule
                || before.cronTimezone != job.options.cronTimezone
        {
            job.skipMissedRuns(at: now)
        }
        let known = former?.service.spec.parentJobNames ?? []
        for name in service.spec.parentJobNames where !known.contains(name) {
            guard let parent = findService(name).flatMap(ScheduledJob.init) else { continue }
            job.log.seenOfParents[parent.service.id] = parent.log.finishedCount
        }
        return job
    }

    /// Takes over the offered rules if they are newer. Returns whether that changes any future instant.
    package func refreshZone(of job: inout ScheduledJob) -> Bool {
        guard let stored = job.log.zone, let offeredZone, offeredZone.name == stored.name,
            offeredZone.isNewer(than: stored), !offeredZone.agrees(with: stored, from: now)
        else { return false }
        job.log.zone = offeredZone
        return true
    }

    /// Queues a run of each job, all for one instant. Returns the runs' numbers.
    package func trigger(_ jobs: inout [ScheduledJob]) throws(SwarmError) -> [UInt64] {
        let instant: Timestamp = unusedInstant(in: jobs)
        var numbers: [UInt64] = []
        for index in jobs.indices { numbers.append(try queue(.manual, instant, of: &jobs[index])) }
        return numbers
    }

    /// Queues a run for each new firing. Those that find the queue full stay unknown, so the sender can repeat them.
    package func receive(
        _ alerts: [Alert], for job: inout ScheduledJob
    ) throws(SwarmError) -> (numbers: [UInt64], deferred: Int) {
        guard job.options.cronAlerts else { throw Self.acceptsNoAlerts(job.name) }
        var history: FiringHistory = job.log.firings ?? FiringHistory()
        let room: Int = RunLog.maximumWaitingAlerts - job.log.runs(.waiting).count { $0.trigger == .alert }
        var (numbers, deferred): ([UInt64], Int) = ([], 0)
        for alert in alerts {
            guard !history.update(with: alert.firing), let input = alert.input else { continue }
            guard numbers.count < room else {
                deferred += 1
                continue
            }
            history.add(alert.firing)
            let instant: Timestamp = unusedInstant(in: [job])
            numbers.append(job.log.add(.alert, scheduledAt: instant, alert: input))
        }
        job.log.firings = history
        return (numbers, deferred)
    }

    /// Ends the run with that number; by default the only active run, or else the only one that waits.
    package func cancel(_ job: inout ScheduledJob, run number: UInt64?) throws(SwarmError) -> UInt64 {
        let (log, name) = (job.log, job.name)
        func refusal(_ reason: String) -> SwarmError {
            SwarmError(.conflict, "cannot cancel a run of job \(name): \(reason)")
        }
        let state: JobRun.State = log.runs(.running).isEmpty ? .waiting : .running
        let runs: [JobRun] = number == nil ? log.runs(state) : log.runs.filter { $0.number == number }
        guard let run = runs.first else {
            throw number.map { Self.notFound(run: $0, of: name) } ?? refusal("none is running or waiting")
        }
        guard runs.count == 1 else {
            throw refusal("\(runs.count) runs are \(state.rawValue). Choose one with --run, or use --all")
        }
        guard !run.state.isFinished else {
            throw refusal("run \(run.number) has already ended (\(run.state.rawValue))")
        }
        job.log.finish(run.number, as: .cancelled, nil, at: now)
        return run.number
    }

    /// Ends every run that is active or waits.
    package func cancelAll(of job: inout ScheduledJob) -> [UInt64] {
        let numbers: [UInt64] = job.log.runs.filter { !$0.state.isFinished }.map(\.number)
        for number in numbers { job.log.finish(number, as: .cancelled, nil, at: now) }
        return numbers
    }

    /// Queues a run for the instant of an unsuccessful one: by default, the last failed, missed or cancelled one.
    package func retry(_ job: inout ScheduledJob, run number: UInt64?) throws(SwarmError) -> UInt64 {
        let (log, name) = (job.log, job.name)
        func refusal(_ reason: String) -> SwarmError {
            SwarmError(.conflict, "cannot retry job \(name): \(reason)")
        }
        let open = log.runs.filter { log.run(scheduledAt: $0.scheduledAt)?.number == $0.number }
        let preferred: [JobRun.State] = [.failed, .missed, .cancelled]
        let fallback = open.last { preferred.contains($0.state) } ?? open.last { $0.state == .skipped }
        guard let run = number == nil ? fallback : log.runs.first(where: { $0.number == number }) else {
            guard let number else {
                throw refusal("no run in its history has failed. Use `service trigger` for a new one")
            }
            throw Self.notFound(run: number, of: name)
        }
        if let later = log.run(scheduledAt: run.scheduledAt), later.number != run.number {
            throw refusal("run \(later.number) has retried run \(run.number) already")
        }
        guard run.state.isFinished else { throw refusal("run \(run.number) is still \(run.state.rawValue)") }
        guard run.state != .succeeded else {
            throw refusal("run \(run.number) has succeeded. Use `service trigger` for a new one")
        }
        guard !run.lacksParents || run.state == .cancelled else {
            throw refusal("run \(run.number) was skipped because \(run.reason ?? ""). Retry the job that failed")
        }
        let retry: UInt64 = try queue(.retry, run.scheduledAt, alert: run.alert, of: &job)
        // A run that was cancelled while it waited for its parents waits for them again.
        job.log.change(retry) { $0.succeededParents = run.succeededParents }
        return retry
    }

    private func unusedInstant(in jobs: [ScheduledJob]) -> Timestamp {
        let used = Set(jobs.flatMap(\.log.runs).map(\.scheduledAt))
        // The requests of one batch share a time. Each gets its own range, or their runs would join one run of a graph.
        var instant = now + .nanoseconds(Int(index % 4096) * (RunLog.maximumWaitingAlerts + 1))
        // Schedules have whole seconds only.
        while instant.fraction == 0 || used.contains(instant) { instant = instant + .nanoseconds(1) }
        return instant
    }

    private func queue(
        _ trigger: JobRun.Trigger, _ instant: Timestamp, alert: AlertInput? = nil, of job: inout ScheduledJob
    ) throws(SwarmError) -> UInt64 {
        guard job.log.runs(.waiting).count(where: \.trigger.isRequested) < RunLog.maximumWaiting else {
            throw SwarmError(
                .conflict,
                "cannot run job \(job.name): \(RunLog.maximumWaiting) requested runs are waiting already. Try again "
                    + "when one has started")
        }
        return job.log.add(trigger, scheduledAt: instant, alert: alert)
    }

    /// A manager with an older database never takes a job back to older rules.
    private func zone(named name: String, stored: ZoneRules?) throws(SwarmError) -> ZoneRules? {
        guard name != ZoneRules.utc.name else { return nil }
        let offered = offeredZone?.name == name ? offeredZone : nil
        if let stored, stored.name == name, offered.map(stored.isNewer(than:)) != false { return stored }
        guard let offered else { throw Self.unknownZone(name) }
        return offered
    }

    private static func notFound(run number: UInt64, of name: String) -> SwarmError {
        SwarmError(.notFound, "run \(number) of job \(name) not found: see `service runs \(name)`")
    }

    package static func acceptsNoAlerts(_ name: String) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "service \(name) accepts no alerts: that takes a job with the label \(JobSpecCheck.prefix)alerts=true")
    }

    package static func unknownZone(_ name: String) -> SwarmError {
        JobSpecCheck.invalid(
            value: name, of: "timezone",
            "unknown time zone. Use a name such as Europe/Berlin, and check that the managers have the package tzdata")
    }
}
