package import SwarmCore
package import SwarmModel

/// What a client's request does to a scheduled job. It only queues runs; ``RunPlanner`` starts them.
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
        // Schedules have whole seconds only.
        var instant = now
        while instant.fraction == 0 || jobs.contains(where: { $0.log.run(scheduledAt: instant) != nil }) {
            instant = instant + .nanoseconds(1)
        }
        var numbers: [UInt64] = []
        for index in jobs.indices { numbers.append(try queue(.manual, instant, of: &jobs[index])) }
        return numbers
    }

    /// Queues a run for the instant of an unsuccessful one: by default, of the last that failed or was missed.
    package func retry(_ job: inout ScheduledJob, run number: UInt64?) throws(SwarmError) -> UInt64 {
        let (log, name) = (job.log, job.name)
        func refusal(_ reason: String) -> SwarmError {
            SwarmError(.conflict, "cannot retry job \(name): \(reason)")
        }
        let open = log.runs.filter { log.run(scheduledAt: $0.scheduledAt)?.number == $0.number }
        let fallback = open.last { $0.state == .failed || $0.state == .missed } ?? open.last { $0.state == .skipped }
        guard let run = number == nil ? fallback : log.runs.first(where: { $0.number == number }) else {
            guard let number else {
                throw refusal("no run in its history has failed. Use `service trigger` for a new one")
            }
            throw SwarmError(.notFound, "run \(number) of job \(name) not found: see `service runs \(name)`")
        }
        if let later = log.run(scheduledAt: run.scheduledAt), later.number != run.number {
            throw refusal("run \(later.number) has retried run \(run.number) already")
        }
        guard run.state.isFinished else { throw refusal("run \(run.number) is still \(run.state.rawValue)") }
        guard run.state != .succeeded else {
            throw refusal("run \(run.number) has succeeded. Use `service trigger` for a new one")
        }
        guard !run.lacksParents else {
            throw refusal("run \(run.number) was skipped because \(run.reason ?? ""). Retry the job that failed")
        }
        return try queue(.retry, run.scheduledAt, of: &job)
    }

    private func queue(
        _ trigger: JobRun.Trigger, _ instant: Timestamp, of job: inout ScheduledJob
    ) throws(SwarmError) -> UInt64 {
        guard job.log.runs(.waiting).count(where: \.trigger.isRequested) < RunLog.maximumWaiting else {
            throw SwarmError(
                .conflict,
                "cannot run job \(job.name): \(RunLog.maximumWaiting) requested runs are waiting already. Try again "
                    + "when one has started")
        }
        return job.log.add(trigger, scheduledAt: instant)
    }

    /// A manager with an older database never takes a job back to older rules.
    private func zone(named name: String, stored: ZoneRules?) throws(SwarmError) -> ZoneRules? {
        guard name != ZoneRules.utc.name else { return nil }
        let offered = offeredZone?.name == name ? offeredZone : nil
        if let stored, stored.name == name, offered.map(stored.isNewer(than:)) != false { return stored }
        guard let offered else { throw Self.unknownZone(name) }
        return offered
    }

    package static func unknownZone(_ name: String) -> SwarmError {
        JobSpecCheck.invalid(
            value: name, of: "timezone",
            "unknown time zone. Use a name such as Europe/Berlin, and check that the managers have the package tzdata")
    }
}
