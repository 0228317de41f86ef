import Jobs
import Store
import SwarmCore
import SwarmModel

/// Keeps its own record of every agreed run, and checks that none is doubled, lost or started before its parents.
struct JobRunCheck {
    private let period: Duration
    /// By job and number.
    private var runs: [String: [UInt64: JobRun]] = [:]
    /// The latest instant of the schedule that has a run.
    private var latest: Timestamp?
    /// The root's instants since the graph has been complete.
    private var owed: Set<Timestamp> = []
    /// By job, the number of its last run while faults were injected.
    private var troubled: [String: UInt64] = [:]
    private var wasComplete = false
    private var cutRuns = CutRuns()

    init(period: Duration) { self.period = period }

    /// Each job must come after its parents. Returns a line for each run that has changed.
    mutating func observe(_ jobs: [ScheduledJob], in store: ObjectStore) throws(Violation) -> [String] {
        var changes: [String] = []
        for job in jobs {
            for run in job.log.runs where runs[job.name]?[run.number] != run {
                try check(run, of: job)
                runs[job.name, default: [:]][run.number] = run
                changes.append("run \(run.number) of \(job.name), \(run.scheduledAt): \(run.state) \(run.reason ?? "")")
            }
            guard job.log.runs(.running).count <= job.options.cronOverlap.maximumActiveRuns else {
                throw Violation(text: "runs of \(job.name) overlap")
            }
            try checkTasks(of: job, store.tasks(ofService: job.service.id))
        }
        cutRuns.observe(jobs)
        wasComplete = jobs.count == 4
        return changes
    }

    mutating func forgetStreak() { troubled = runs.mapValues { $0.keys.max() ?? 0 } }

    /// Whether the job has succeeded for so many instants in a row since the faults. They need not be its latest,
    /// because a run may be left over from a clock that was ahead.
    func hasStreak(of name: String, length: Int) -> Bool {
        let late = (runs[name] ?? [:]).filter { $0.key > troubled[name] ?? 0 && $0.value.state == .succeeded }
        let instants = Set(late.values.map(\.scheduledAt))
        return instants.contains { first in (0..<length).allSatisfy { instants.contains(first + period * $0) } }
    }

    /// At rest, every job has an outcome for every instant of the root, and ran if its parents let it.
    func missingChildRun(_ jobs: [ScheduledJob]) -> String? {
        var unseen: CutRuns = cutRuns
        for job in jobs {
            for instant in owed.sorted() {
                guard let last = attempts(job.name, instant).last else {
                    if unseen.takeRun(of: job.name, for: instant) { continue }
                    return "\(job.name) has no run for \(instant)"
                }
                guard last.state != .cancelled else { continue }
                if last.lacksParents, hasParentsSucceeded(job, instant), last.reason?.hasPrefix("more than") != true {
                    return "\(job.name) was skipped for \(instant) although its parents succeeded"
                }
            }
        }
        return nil
    }

    private func attempts(_ name: String, _ instant: Timestamp) -> [JobRun] {
        (runs[name] ?? [:]).values.filter { $0.scheduledAt == instant }.sorted { $0.number < $1.number }
    }

    private func hasParentsSucceeded(_ job: ScheduledJob, _ instant: Timestamp) -> Bool {
        job.service.spec.parentJobNames.allSatisfy { attempts($0, instant).contains { $0.state == .succeeded } }
    }

    private mutating func check(_ run: JobRun, of job: ScheduledJob) throws(Violation) {
        let (known, subject) = (runs[job.name]?[run.number], "run \(run.number) of \(job.name) for \(run.scheduledAt)")
        if let known, known.scheduledAt != run.scheduledAt || known.state.isFinished && known.state != run.state {
            throw Violation(text: "\(subject) is \(run.state), and was \(known)")
        }
        let others = attempts(job.name, run.scheduledAt).filter { $0.number != run.number }
        if run.startedAt != nil, run.trigger == .parents, !hasParentsSucceeded(job, run.scheduledAt) {
            throw Violation(text: "\(subject) starts before its parents have succeeded")
        }
        if run.trigger == .alert, run.state == .skipped, !job.options.cronSuspend {
            throw Violation(text: "\(subject) has lost its alert")
        }
        guard known == nil else { return }
        if run.trigger == .alert {
            guard runs[job.name]?.values.contains(where: { $0.alert == run.alert }) != true else {
                throw Violation(text: "\(subject) is the second for its firing")
            }
            if wasComplete { owed.insert(run.scheduledAt) }
        }
        if others.contains(where: { run.trigger == .retry ? $0.state == .succeeded : !$0.lacksParents }) {
            throw Violation(text: "\(subject) doubles \(others)")
        }
        guard run.trigger == .schedule else { return }
        if let latest, run.scheduledAt > latest + period, run.missedSince == nil {
            throw Violation(text: "the instants between \(latest) and \(subject) are lost without a trace")
        }
        latest = max(latest ?? .zero, run.scheduledAt)
        if wasComplete { owed.insert(run.scheduledAt) }
    }

    private func checkTasks(of job: ScheduledJob, _ tasks: [SwarmTask]) throws(Violation) {
        var places: Set<String> = []
        for task in tasks where task.desiredState <= .complete {
            let number = task.jobIteration?.index ?? 0
            guard runs[job.name]?[number]?.startedAt != nil else {
                throw Violation(text: "task \(task.id) of \(job.name) belongs to no run that has started")
            }
            guard !task.status.state.isTerminal || task.status.state == .complete else { continue }
            guard places.insert("\(number) \(task.displayName)").inserted else {
                throw Violation(text: "run \(number) has two tasks as \(task.displayName)")
            }
        }
    }
}
