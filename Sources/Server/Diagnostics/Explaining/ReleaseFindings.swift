import Orchestration
import Reports
import Store
import SwarmCore
import SwarmModel

/// Explains a release command that runs, waits or has failed, with its last output.
struct ReleaseFindings {
    let service: Service
    let context: ExplainContext

    /// It is nil unless the update's status is about the command.
    var finding: ExplainFinding? {
        guard let status = service.updateStatus else { return nil }
        if status.reason == .releaseCommandFailed { return failure(status) }
        guard let pending = service.pendingRelease else { return nil }
        guard let job = pending.jobID.flatMap({ context.store.services[$0] }) else { return wait }
        return progress(of: ReleaseRun(job, in: context.store))
    }

    private func failure(_ status: UpdateStatus) -> ExplainFinding {
        let message: String = context.shown(status.message ?? "the release command failed")
        var finding: ExplainFinding = context.finding(.problem, .update, "release-command-failed", message)
        finding.remedies = ["Fix the cause, and deploy again: the command then runs again."]
        if let run = ReleaseRun.all(of: service, in: context.store).last, let task = run.tasks.last {
            finding.output = context.output(of: task)
            finding.remedies.append("Read all its output with `swarmctl service logs \(run.job.spec.name)`.")
        }
        finding.details = [
            service.pendingRelease == nil
                ? "No task was replaced. What the command did to data before it failed is not undone."
                : "The service has no earlier version, so it has no tasks."
        ]
        return finding
    }

    private var wait: ExplainFinding {
        guard let earlier = ReleaseRun.unfinishedTask(of: service, in: context.store) else {
            return context.finding(
                .waiting, .update, "release-command-running", "the release command is about to start")
        }
        let message: String = "the release command waits for the end of an earlier one"
        var finding: ExplainFinding = context.finding(
            .waiting, .update, "release-command-waiting", message, tasks: [earlier])
        finding.output = context.output(of: earlier)
        if earlier.isWanted {
            finding.remedies = ["Stop the earlier one with `swarmctl service rm \(context.serviceName(of: earlier))`."]
        }
        return finding
    }

    private func progress(of run: ReleaseRun) -> ExplainFinding {
        let message: String = "no task of the new version starts until the release command has succeeded"
        var finding: ExplainFinding = context.finding(
            .waiting, .update, "release-command-running", message, tasks: run.tasks.suffix(1))
        if let task = run.tasks.last {
            let state: String =
                task.status.state >= .starting && !task.hasEnded
                ? "runs on \(context.nodeName(task.nodeID))" : context.shown(run.blocker(of: task), of: [task.spec])
            finding.details = ["Task \(context.name(task)) \(state)."]
            finding.output = context.output(of: task)
        }
        finding.until = run.deadline(under: service.spec)
        if let end = finding.until {
            finding.details.append("Unless it ends, it is stopped in \(context.left(until: end)).")
            finding.remedies = ["Give it more time with \(context.update(service.spec.name, "--update-deadline 1h"))."]
        }
        finding.remedies.append("To cancel it and the update, run `swarmctl service rm \(run.job.spec.name)`.")
        return finding
    }
}

extension Service {
    /// The verdict of a service that has no tasks before its first release command has succeeded; otherwise nil.
    var releaseVerdict: ServiceVerdict? {
        guard pendingRelease != nil, stableSpec == nil else { return nil }
        return updateStatus?.awaitsReleaseRetry == true
            ? ServiceVerdict(.down, .releaseCommandFailed, "its release command has failed")
            : ServiceVerdict(.starting, .releaseCommandRunning, "its release command is running")
    }
}
