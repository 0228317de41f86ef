import Jobs
import Store
import SwarmCore
import SwarmModel

/// Keeps a scheduled job's runs and its tasks in step. The tasks follow from the run log, so they may come later.
extension Workspace {
    mutating func reconcileRuns(of service: Service) {
        guard var job = ScheduledJob(service) else { return }
        let stored = job.log
        let tasks = Dictionary(grouping: store.tasks(ofService: service.id)) { $0.jobIteration?.index ?? 0 }
        for run in job.log.runs(.running) {
            guard let end = progress(of: job, tasks[run.number] ?? []).end else { continue }
            job.log.finish(run.number, as: end.state, end.reason, at: now)
        }
        // What this plan decides for a parent can be dropped as stale while the child's part is kept.
        let base = draft.base
        var planner = RunPlanner(job, at: now, clock: store.settled.clock)
        planner.advance { base.services.named($0) }
        let children: [ObjectID] = base.childJobIDs(of: service.spec.name)
        planner.cutHistory { children.compactMap { base.services[$0] } }
        job = planner.job
        // The rest goes once the children have acted on it, which is no change of this job.
        if !children.isEmpty, job.log.runs.count(where: \.state.isFinished) > job.options.cronHistory {
            awaitsOtherService = true
        }
        if job.log != stored {
            guard draft.accepts(.service, service.id), let packed = try? job.packed() else { return revisit(at: now) }
            draft.put(.service(packed))
        }
        if let time = planner.revisitAt { revisit(at: time) }
        let isStopping = retireTasks(of: job, tasks)
        guard !isStopping || job.options.cronOverlap == .allow else { return }
        for run in job.log.runs(.running) { startTasks(of: run, job, tasks[run.number] ?? []) }
    }

    private func progress(of job: ScheduledJob, _ tasks: [SwarmTask]) -> RunProgress {
        let spec = job.service.spec
        let keys: [SlotKey] =
            spec.isGlobal
            ? store.nodes.sorted.filter { $0.mayKeepTasks && $0.satisfies(spec.taskTemplate.placement) }
                .map { SlotKey.node($0.id) }.filter(isOpen)
            : (0..<slotCount(of: job.service, requested: spec.totalCompletions)).map(SlotKey.number)
        return RunProgress(job, wanted: keys, tasks: tasks, nodes: store.nodes)
    }

    /// Stops the tasks of runs that are over, and removes those of forgotten runs. Returns whether any still runs.
    private mutating func retireTasks(of job: ScheduledJob, _ tasks: [UInt64: [SwarmTask]]) -> Bool {
        let states = Dictionary(job.log.runs.map { ($0.number, $0.state) }) { first, _ in first }
        var (isStopping, kept) = (false, 0)
        for (number, own) in tasks.sorted(by: { $0.key > $1.key }) where states[number] != .running {
            let isKept = states[number] != nil && (kept == 0 || kept + own.count <= RunProgress.maximumKeptTasks)
            if isKept { kept += own.count }
            for task in own {
                let isLost = RunProgress.isLost(task, nodes: store.nodes)
                if !task.isStopped, !isLost, task.status.state >= .assigned { isStopping = true }
                let state: TaskState = !isKept ? .remove : task.status.state == .complete ? .complete : .shutdown
                guard task.desiredState < state else { continue }
                guard draft.accepts(.task, task.id) else {
                    revisit(at: now)
                    return true
                }
                if state == .complete {
                    start(task, toCompletion: true)
                } else {
                    requestStop(task, for: .ended, removing: !isKept)
                }
            }
        }
        return isStopping
    }

    private mutating func startTasks(of run: JobRun, _ job: ScheduledJob, _ tasks: [SwarmTask]) {
        let progress = progress(of: job, tasks)
        // A run that has nothing to do ends in the next plan.
        guard progress.end == nil else { return revisit(at: now) }
        for task in progress.failed where task.isCurrent {
            guard draft.accepts(.task, task.id) else { return revisit(at: now) }
            requestStop(task, for: .ended)
        }
        // A run can be preempted any number of times.
        let preempted: [SwarmTask] = tasks.filter { $0.isPreempted && $0.isStopped && $0.desiredState != .remove }
        for task in preempted.sorted(by: { $0.createdAt < $1.createdAt }).dropLast(RunProgress.maximumKeptPreempted)
        where draft.accepts(.task, task.id) {
            requestStop(task, for: .ended, removing: true)
        }
        var service = job.service
        service.jobStatus?.jobIteration = ObjectVersion(index: run.number)
        let variables = ["SWARMD_RUN=\(run.number)", "SWARMD_RUN_TIME=\(run.scheduledAt)"]
        let input: [String] = run.alert?.environment ?? []
        let own = service.spec.taskTemplate.containerSpec?.env ?? []
        service.spec.taskTemplate.containerSpec?.env = variables + input + own
        // A task that has not started follows an update, which may be what lets it start.
        for task in progress.live where task.status.state < .assigned || task.desiredState == .ready {
            guard !task.spec.meansSame(as: service.spec.taskTemplate), !task.isHeld else { continue }
            if draft.accepts(.task, task.id) { requestStop(task, for: .superseded, removing: true) }
            revisit(at: now)
        }
        for (key, failure) in progress.vacancies {
            guard !draft.isFull else { return revisit(at: now) }
            let backoff = failure.flatMap { RestartBackoff.delay(after: $0, spec: service.spec) }
            let start = failure.map { _ in now + (backoff ?? service.spec.taskTemplate.restartDelay) }
            let isDelayed = start.map { $0 > now } ?? false
            createTask(
                of: service, in: key, desired: isDelayed ? .ready : .complete, startAfter: start, backoff: backoff)
        }
        for task in progress.live where store.tasks[task.id]?.desiredState == .ready {
            guard task.startAfter ?? now <= now, draft.accepts(.task, task.id) else {
                revisit(at: max(task.startAfter ?? now, now))
                continue
            }
            start(task, toCompletion: true)
        }
    }
}
