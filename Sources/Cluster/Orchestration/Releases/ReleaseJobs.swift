import Store
import SwarmCore
import SwarmModel

/// Runs, stops and removes the job of a release command.
///
/// The job reads its service from the snapshot and not from the draft, because the service's part of a plan may be
/// dropped while the job's is kept.
extension Workspace {
    /// Gives the job its service's present deadline, so that a user can extend that while the command runs.
    func followDeadline(_ job: inout Service) {
        guard let parent = draft.base.parent(of: job.spec), parent.pendingRelease?.jobID == job.id else { return }
        let label: String = ServiceOptionTable.prefix + "update.deadline"
        job.spec.labels?[label] = parent.spec.labels?[label]
    }

    mutating func reconcileReleaseJob(_ job: Service) {
        guard !draft.isFull else { return revisit(at: now) }
        let run = ReleaseRun(job, in: store)
        guard let parent = draft.base.parent(of: job.spec) else { return draft.remove(.service, job.id) }
        let isAwaited: Bool = parent.pendingRelease?.jobID == job.id
        // A later update or a rollback lets a command that has begun run on: half a migration is worse than a whole.
        let isRunning: Bool = run.tasks.contains { $0.status.state >= .starting && ReleaseRun.mayRun($0, in: store) }
        guard isAwaited || isRunning else { return retire(run, of: parent) }
        if let end = run.deadline(under: job.spec) {
            guard end > now else {
                for task in run.tasks where task.isLive { requestStop(task, for: .ended) }
                return
            }
            revisit(at: end)
        }
        if isAwaited { reconcileJob(job) }
    }

    /// Only the output of a failure is worth keeping, and only until the next attempt.
    private mutating func retire(_ run: ReleaseRun, of parent: Service) {
        let hasOutput: Bool = run.tasks.last.map { $0.isStopped && $0.status.containerStatus != nil } == true
        let isSuperseded: Bool = parent.pendingRelease != nil && parent.updateStatus?.awaitsReleaseRetry != true
        guard hasOutput && !run.hasSucceeded && !isSuperseded || run.job.quarantine != nil else {
            return draft.remove(.service, run.job.id)
        }
        // What only the failed version used must be free to be removed.
        var job: Service = run.job
        job.spec.taskTemplate.networks = nil
        job.spec.taskTemplate.containerSpec?.secrets = nil
        job.spec.taskTemplate.containerSpec?.configs = nil
        job.spec.taskTemplate.containerSpec?.mounts = nil
        draft.put(.service(job))
        removeIfExpired(job)
    }
}
