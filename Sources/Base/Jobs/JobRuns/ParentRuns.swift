import SwarmCore
import SwarmModel

/// Follows the runs of a job's parents, and makes the job's own runs for the same instants.
struct ParentRuns {
    /// What a job has done, or will do, for one instant.
    private enum Outlook: Equatable {
        case succeeded
        case pending
        case ended(JobRun.State)
        /// The instant is not one of its own, or it has passed without a run.
        case absent
    }

    private struct Key: Hashable {
        var name: String
        var instant: Timestamp
    }

    /// Ancestors that are further away are assumed to run.
    private static let maximumDepth = 32

    private let findService: (String) -> Service?
    private var jobs: [String: ScheduledJob?] = [:]
    private var outlooks: [Key: Outlook] = [:]

    init(findService: @escaping (String) -> Service?) { self.findService = findService }

    mutating func update(_ job: inout ScheduledJob, at now: Timestamp) {
        var instants = Set(job.log.runs(.waiting).filter(\.lacksParents).map(\.scheduledAt))
        var seen: [String: UInt64] = [:]
        for name in job.service.spec.parentJobNames {
            guard let parent = find(name) else { continue }
            let id = parent.service.id
            instants.formUnion(parent.log.finished(after: job.log.seenOfParents[id] ?? 0).map(\.scheduledAt))
            seen[id] = parent.log.finishedCount
        }
        job.log.seenOfParents = seen
        for instant in instants.sorted() { decide(instant, of: &job, at: now) }
        let waiting: [JobRun] = job.log.runs(.waiting)
        for run in waiting.filter({ $0.trigger == .parents && $0.alert != nil }).dropLast(RunLog.maximumWaitingAlerts) {
            job.log.finish(run.number, as: .skipped, "more than \(RunLog.maximumWaitingAlerts) alerts waited", at: now)
        }
        for run in waiting.filter({ $0.lacksParents && $0.alert == nil }).dropLast(RunLog.maximumWaiting) {
            let reason = "more than \(RunLog.maximumWaiting) runs waited for their parents"
            job.log.finish(run.number, as: .skipped, reason, at: now)
        }
    }

    /// The finished runs that record one parent's success while another parent can still finish or be retried.
    mutating func runsToKeep(of job: ScheduledJob) -> [UInt64] {
        job.log.runs.filter { run in
            guard run.state.isFinished, let succeeded = run.succeededParents, !succeeded.isEmpty,
                job.log.run(scheduledAt: run.scheduledAt)?.number == run.number
            else { return false }
            return job.service.spec.parentJobNames.contains { name in
                !succeeded.contains(name.lowercased()) && find(name)?.log.run(scheduledAt: run.scheduledAt) != nil
            }
        }.map(\.number)
    }

    private mutating func decide(_ instant: Timestamp, of job: inout ScheduledJob, at now: Timestamp) {
        let existing = job.log.run(scheduledAt: instant)
        guard existing?.lacksParents != false else { return }
        var (succeeded, pending): ([String], [String]) = ([], [])
        var obstacle = job.options.cronAfter.isEmpty ? "cron.after was removed" : nil
        var isAbsent = false
        var alert: AlertInput? = existing?.alert
        for name in job.service.spec.parentJobNames {
            if alert == nil { alert = find(name)?.log.run(scheduledAt: instant)?.alert }
            let isKnown = existing?.succeededParents?.contains(name.lowercased()) == true
            switch isKnown ? .succeeded : outlook(of: name, for: instant, depth: 0) {
            case .succeeded: succeeded.append(name.lowercased())
            case .pending: pending.append(name)
            case .ended(let state): obstacle = "\(name) \(state == .failed ? "failed" : "was \(state.rawValue)")"
            case .absent: (obstacle, isAbsent) = (obstacle ?? "\(name) has no run for this time", true)
            }
        }
        // With parents on different schedules, only the instants that they share are the child's.
        guard existing != nil || !isAbsent else { return }
        let isOpen = existing?.state == .waiting
        // A skipped run gets a successor once a parent's retry has removed the obstacle.
        let needsRun = existing == nil || !isOpen && obstacle == nil && existing?.state != .cancelled
        let number = needsRun ? job.log.add(.parents, scheduledAt: instant, alert: alert) : existing?.number ?? 0
        job.log.change(number) { $0.succeededParents = obstacle == nil && pending.isEmpty ? nil : succeeded }
        guard needsRun || isOpen else { return }
        if let obstacle { return job.log.finish(number, as: .skipped, obstacle, at: now) }
        job.log.change(number) { $0.reason = pending.first.map { "\($0) has not finished" } }
    }

    private mutating func outlook(of name: String, for instant: Timestamp, depth: Int) -> Outlook {
        guard let job = find(name) else { return .absent }
        if let state = job.log.run(scheduledAt: instant)?.state {
            return state == .succeeded ? .succeeded : state.isFinished ? .ended(state) : .pending
        }
        if let schedule = job.schedule {
            let isComing = !job.options.cronSuspend && job.log.cursor.awaits(instant) && schedule.contains(instant)
            return isComing ? .pending : .absent
        }
        let key = Key(name: name, instant: instant)
        if let known = outlooks[key] { return known }
        outlooks[key] = .pending
        guard depth < Self.maximumDepth else { return .pending }
        let names = job.service.spec.parentJobNames
        let parents = names.map { outlook(of: $0, for: instant, depth: depth + 1) }
        // A job that has acted on all of its parents' runs makes no other, even if its own has left the history.
        let isComing = parents.contains(.pending) || names.contains { hasUnseenRun(of: $0, for: instant, job) }
        let result: Outlook = isComing && !parents.contains(.absent) ? .pending : .absent
        outlooks[key] = result
        return result
    }

    private mutating func hasUnseenRun(of name: String, for instant: Timestamp, _ child: ScheduledJob) -> Bool {
        guard let parent = find(name), let order = parent.log.run(scheduledAt: instant)?.finishOrder else {
            return false
        }
        return order > child.log.seenOfParents[parent.service.id] ?? 0
    }

    private mutating func find(_ name: String) -> ScheduledJob? {
        if let known = jobs[name] { return known }
        let job = findService(name).flatMap(ScheduledJob.init)
        jobs[name] = .some(job)
        return job
    }
}
