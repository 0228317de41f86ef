import Allocation
import HashTreeCollections
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Jobs run to completion; histories are cut; what no service wants goes.
extension Workspace {
    /// Starts what a job still lacks and replaces what failed, as its restart policy says.
    mutating func reconcileJob(_ service: Service) {
        let iteration = service.jobStatus?.jobIteration
        for task in awakeSlots(of: service).tasks.sorted(by: { $0.id < $1.id })
        where task.isCurrent && (task.jobIteration != iteration || runsAgainElsewhere(task, of: service)) {
            // Also of what has ended: only then it becomes history, which is cut.
            guard draft.accepts(.task, task.id) else { return revisit(at: now) }
            requestStop(task, for: .ended)
        }
        let all = slots(of: service).mapValues { slot in
            Slot(key: slot.key, tasks: slot.tasks.filter { $0.jobIteration == iteration })
        }
        for (_, slot) in all.sorted(by: { $0.key < $1.key }) {
            guard !draft.isFull else { return revisit(at: now) }
            dismissFailures(in: slot)
        }
        let active = all.values.reduce(0) { $0 + $1.current.filter { !$0.isStopped }.count }
        let (isGlobal, placement) = (service.spec.isGlobal, service.spec.taskTemplate.placement)
        let nodes = !isGlobal ? [] : store.nodes.sorted.filter { node in
            node.mayKeepTasks && node.spec.availability == "active" && node.satisfies(placement)
        }
        let wanted = isGlobal ? nodes.count : slotCount(of: service, requested: service.spec.totalCompletions)
        var room = isGlobal ? wanted : Int(clamping: service.spec.maxConcurrent) - active
        let done = memory[service.id]?.resting ?? [:]
        for index in 0..<wanted {
            guard room > 0 else { break }
            guard !draft.isFull else { return revisit(at: now) }
            let key = isGlobal ? SlotKey.node(nodes[index].id) : .number(index)
            guard done[key] == nil else { continue }
            let slot = all[key] ?? Slot(key: key, tasks: [])
            let isOpen = slot.current.contains { !$0.isStopped }
            guard !isOpen, !slot.tasks.contains(where: { $0.status.state == .complete }) else { continue }
            var startAfter: Timestamp?
            var backoff: Duration?
            if let last = slot.newest {
                // It may yet complete before its node hears of the preemption.
                if last.isPreempted, !last.isStopped, last.isAbandoned != true {
                    room -= 1
                    continue
                }
                // A task that waited for a move which then failed has not run.
                let isLost =
                    last.isAbandoned == true && last.spec.restartCondition != "none"
                    || last.isPreempted && !service.spec.isOneOff
                    || last.volumeWait == .arriving && !last.isCurrent && !last.hasFailed
                guard isLost || RestartDecision.shouldRestart(last, in: slot, spec: service.spec) else { continue }
                requestStop(last, for: .ended)
                if last.status.isInterrupted != true, !isLost {
                    backoff = RestartBackoff.delay(after: last, spec: service.spec)
                    startAfter = last.status.timestamp + (backoff ?? service.spec.taskTemplate.restartDelay)
                }
            }
            createTask(of: service, in: key, desired: .ready, startAfter: startAfter, backoff: backoff)
            room -= 1
        }
        promote(service, to: .complete)
    }

    /// Whether a replicated job's task is given up with its node. One that must not run twice waits for the node.
    private func runsAgainElsewhere(_ task: SwarmTask, of service: Service) -> Bool {
        !service.spec.isGlobal && task.spec.restartCondition != "none" && RunProgress.isLost(task, nodes: store.nodes)
    }

    /// Of what ended unwell only a slot's last task counts, and none once the slot's work is done.
    ///
    /// Clocks of leaders differ, so that the last by its date need not be the one that was made last.
    private mutating func dismissFailures(in slot: Slot) {
        let isDone = slot.tasks.contains { $0.status.state == .complete }
        for task in slot.current where task.isStopped && task.status.state != .complete {
            if isDone || task.id != slot.newest?.id { requestStop(task, for: .ended) }
        }
    }

    /// Tasks of services that are gone go too; tasks of nodes that stayed away too long free what they hold.
    mutating func giveUpLostTasks() {
        for service in store.lostServices {
            for task in store.tasks(ofService: service) {
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                requestStop(task, for: .serviceRemoved, removing: true)
            }
        }
        // Nobody will ever report of a node that was removed.
        for node in store.lostNodes {
            for task in store.tasks(onNode: node) where task.isAttachment || !task.isStopped && !task.mayHoldLease {
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                orphan(task, "node was removed")
            }
        }
        for node in store.nodesDown {
            let since: Timestamp = store.settled.clock.start(of: Reconciler.orphanAfter, dated: node.updatedAt)
            let limit = since + Reconciler.orphanAfter
            for task in store.tasks(onNode: node.id) where !task.isStopped && !task.mayHoldLease {
                let isOverdue = limit <= now
                if !isOverdue { revisit(at: limit) }
                // What was to stop before its node went down may never have heard so.
                guard isOverdue || task.desiredState >= .shutdown && task.isAbandoned != true else { continue }
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                if isOverdue {
                    orphan(task, "node has been down for too long")
                } else {
                    requestStop(task, for: .nodeLost)
                }
            }
        }
    }

    private mutating func orphan(_ task: SwarmTask, _ message: String) {
        // No service keeps a history of it; its node asks for another address if it ever comes back.
        guard !task.isAttachment else { return draft.remove(.task, task.id) }
        var lost = task
        (lost.status.state, lost.status.timestamp, lost.status.message) = (.orphaned, now, message)
        draft.put(.task(lost))
    }

    /// Removes what is to be removed and no longer runs.
    mutating func reap() {
        for id in store.taskIDsToRemove {
            guard let task = store.tasks[id], task.isStopped || task.status.state < .assigned else {
                continue
            }
            guard draft.accepts(.task, id) else { return revisit(at: now) }
            draft.remove(.task, id)
        }
    }

    /// Removes the oldest tasks of each slot beyond the history limit, and the ended tasks of slots that are gone.
    mutating func cutHistory(of service: Service) {
        var limit = store.cluster?.taskHistoryLimit ?? 5
        guard limit >= 0 else { return }
        // Restarts are counted by the tasks that are kept.
        let attempts = service.spec.taskTemplate.restartMaxAttempts
        if attempts > 0 { limit = Int64(clamping: min(attempts, Reconciler.restartsRememberedMax)) + 1 }
        // An update counts its attempts, and finds the version that it replaces, in the slot's history.
        if service.updateStatus?.isInProgress == true { limit = max(limit, Int64(UpdatedSlot.maximumAttempts) + 2) }
        for slot in sortedSlots(of: service) {
            for task in surplus(in: slot, of: service, limit: Int(limit)) {
                if let expiry = Redirection.expiry(of: task, at: now) {
                    revisit(at: expiry)
                    continue
                }
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                draft.remove(.task, task.id)
            }
        }
    }

    private func surplus(in slot: Slot, of service: Service, limit: Int) -> [SwarmTask] {
        if isGone(slot, of: service) { return slot.tasks.filter(\.isStopped) }
        guard slot.tasks.count > limit else { return [] }
        // Where nothing more is to run, the last task is what says so; of a job it is still current.
        let last = slot.current.isEmpty && !service.spec.isJob ? slot.newest?.id : nil
        // The predecessor of a waiting task records which addresses are reserved for that task.
        let isWaiting = slot.current.contains { $0.status.state == .new }
        let kept = isWaiting ? slot.tasks.last(where: \.wasAllocated)?.id : last
        let old = slot.tasks.filter { $0.isStopped && $0.desiredState >= .shutdown && $0.id != kept }
        return Array(old.prefix(slot.tasks.count - limit))
    }

    /// No new task will push out such a slot's history. A scale-down and a partner's end remove their slots themselves.
    private func isGone(_ slot: Slot, of service: Service) -> Bool {
        switch slot.key {
        case .node(let id): !store.nodes.contains(id)
        case .number(let number): service.spec.isJob && number >= service.spec.totalCompletions && slot.current.isEmpty
        case .partner: false
        }
    }
}
