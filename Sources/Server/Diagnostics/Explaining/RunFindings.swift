import Jobs
import Reports
import Store
import SwarmCore
import SwarmModel

/// Explains a scheduled job: what its runs wait for, why the last one did not succeed, and when the next is due.
struct RunFindings {
    private let job: ScheduledJob
    private let problem: String?
    private let context: ExplainContext

    /// Returns nil for any other service.
    init?(_ service: Service, _ context: ExplainContext) {
        guard let job = ScheduledJob(service) else { return nil }
        (self.job, self.context) = (job, context)
        problem = JobReport(job, tasks: [], findService: context.store.services.named).problem
    }

    var summary: String {
        let active = job.log.runs(.running).map { String($0.number) }
        if active.count == 1 { return "run \(active[0]) is active" }
        if active.count > 1 { return "runs \(active.joined(separator: ", ")) are active" }
        return job.log.lastFinished.map { "idle; last run: \($0.state.rawValue)" } ?? "idle; it has not run yet"
    }

    var findings: [ExplainFinding] {
        let blocked = problem.map { context.finding(.problem, .runs, "cannot-run", "the job cannot run: \($0)") }
        return [blocked, lastRun].compactMap(\.self) + job.log.runs(.waiting).map(wait) + [next].compactMap(\.self)
    }

    private var name: String { Wording.quoted(job.name) }

    private var lastRun: ExplainFinding? {
        guard let run = job.log.lastFinished, run.state != .succeeded,
            job.log.run(scheduledAt: run.scheduledAt)?.number == run.number
        else { return nil }
        let isHeldUp: Bool = run.lacksParents && run.state != .cancelled
        let isProblem = run.state == .failed || run.state == .missed || isHeldUp
        let verb = run.state == .failed ? "failed" : "was \(run.state.rawValue)"
        let when = run.endedAt.map { " " + context.ago($0) } ?? ""
        var finding = context.finding(
            isProblem ? .problem : .info, .runs, "run-\(run.state.rawValue)",
            "run \(run.number) \(verb)\(when)" + (run.reason.map { ": " + $0 } ?? ""))
        if isHeldUp {
            finding.remedies = [
                "Retry a parent that failed with `swarmctl service retry`, or run one with `swarmctl service trigger`. "
                    + "This job then follows."
            ]
        } else if isProblem || run.state == .cancelled {
            finding.remedies = ["Run it again with `swarmctl service retry \(name)`."]
            if run.state == .failed {
                finding.remedies.insert(
                    "Read its log with `swarmctl service runs --logs \(run.number) \(name)`.", at: 0)
            }
        }
        return finding
    }

    private func wait(of run: JobRun) -> ExplainFinding {
        var finding = context.finding(
            .waiting, .runs, run.lacksParents ? "waiting-for-parents" : "waiting-for-run",
            "run \(run.number) waits: \(run.reason ?? "it is about to start")")
        if !run.trigger.isRequested { finding.until = job.options.cronDeadline.map { run.scheduledAt + $0 } }
        return finding
    }

    private var next: ExplainFinding? {
        var finding: ExplainFinding
        if job.options.cronSuspend {
            finding = context.finding(.info, .runs, "suspended", "the job is suspended, and runs only on request")
            finding.remedies = ["Resume it with `swarmctl service update --cron-suspend=false \(name)`."]
        } else if let time = job.nextRun {
            let message = "the next run is due at \(time), in \(context.left(until: max(time, context.now)))"
            finding = context.finding(.info, .runs, "next-run", message)
            (finding.until, finding.remedies) = (time, ["Run it now with `swarmctl service trigger \(name)`."])
        } else if job.options.cronAlerts, job.options.cronAfter.isEmpty {
            finding = context.finding(.info, .runs, "on-alerts", "the job runs for each firing alert that it receives")
        } else {
            guard problem == nil else { return nil }
            let parents = job.service.spec.parentJobNames.joined(separator: ", ")
            finding = context.finding(.info, .runs, "after-parents", "the job runs after each success of \(parents)")
        }
        return finding
    }
}
