import Allocation
import Store
import SwarmCore
import SwarmModel

/// Rolling updates and rollbacks: batches of slots move to the service's new template while failures are counted.
///
/// Nothing but the store is remembered: a slot is outdated, in progress or done by its tasks alone, so a new
/// leader goes on with the very next slot.
extension Workspace {
    mutating func updateProgress(_ service: Service) {
        var service = service
        let all = slots(of: service).sorted { $0.key < $1.key }.map(\.value)
        // Also of a paused update: what it has begun in a slot would leave two tasks there.
        finishReplacements(all, of: service)
        // What a global service has on a paused node stays as it is: a successor would wait there.
        let movable = all.filter { isOpen($0.key) }
        let outdated = movable.filter { slot in
            let standing = slot.current.isEmpty ? retired(in: slot, of: service) : slot.current
            return !standing.isEmpty && !standing.contains { isCurrentVersion($0, of: service) }
        }
        let isRollback = service.updateStatus?.state?.hasPrefix("rollback") == true
        let states = ["paused", "rollback_paused"]
        if let state = service.updateStatus?.state, states.contains(state) { return }
        guard !outdated.isEmpty || ["updating", "rollback_started"].contains(service.updateStatus?.state)
        else {
            return
        }
        if service.updateStatus?.state != "updating" && service.updateStatus?.state != "rollback_started" {
            service.updateStatus = UpdateStatus(
                state: "updating", startedAt: now, message: "update in progress")
            draft.put(.service(service))
        }
        let config = isRollback ? service.spec.rollback : service.spec.update
        let started = service.updateStatus?.startedAt ?? now
        let renewed = movable.filter { slot in
            slot.tasks.contains { isRenewed($0, of: service, since: started) }
        }
        if giveUpOnFailures(renewed, &service, config, since: started, isRollback: isRollback) { return }
        let busy = renewed.filter { isBusy($0, of: service, config, since: started) }
        if outdated.isEmpty && busy.isEmpty && !isWatching(renewed, of: service, config, since: started) {
            service.updateStatus?.state = isRollback ? "rollback_completed" : "completed"
            service.updateStatus?.completedAt = now
            service.updateStatus?.message = isRollback ? "rollback completed" : "update completed"
            draft.put(.service(service))
            return
        }
        let room =
            config.parallelism == 0 ? outdated.count : max(0, Int(clamping: config.parallelism) - busy.count)
        replace(outdated.prefix(room), of: service, startFirst: config.isStartFirst, isRollback: isRollback)
    }

    /// A running task is not stopped for a replacement that would get no address. The update waits and reports why.
    private mutating func replace(_ slots: ArraySlice<Slot>, of service: Service, startFirst: Bool, isRollback: Bool) {
        guard !slots.isEmpty else { return }
        var forecast = AddressForecast(for: service, in: draft)
        var verdict = AddressForecast.Verdict.available
        for slot in slots {
            guard !draft.isFull else { return revisit(at: now) }
            if !startFirst { verdict = forecast.admitReplacement(of: slot.current) }
            guard verdict == .available else { break }
            replace(slot, of: service, startFirst: startFirst)
        }
        awaitsAddress = verdict != .available
        let operation = isRollback ? "rollback" : "update"
        let waiting = "\(operation) is waiting for a free IP address on network "
        var service = service
        if case .full(let network) = verdict {
            service.updateStatus?.message = waiting + network
        } else if service.updateStatus?.message?.hasPrefix(waiting) == true {
            service.updateStatus?.message = "\(operation) in progress"
        }
        draft.put(.service(service))
    }

    private func isCurrentVersion(_ task: SwarmTask, of service: Service) -> Bool {
        task.isUpToDate(with: service, taskCopy: taskEndpoint(of: service), on: store.nodes[task.nodeID ?? ""])
    }

    /// The last task of a slot in which nothing more is to run: an update runs it once more, in its turn.
    private func retired(in slot: Slot, of service: Service) -> [SwarmTask] {
        guard let last = slot.newest, RestartDecision.isRetired(slot, spec: service.spec) else { return [] }
        if case .node(let id) = slot.key, store.nodes[id]?.satisfies(service.spec.taskTemplate.placement) != true {
            return []
        }
        return [last]
    }

    private func isRenewed(_ task: SwarmTask, of service: Service, since start: Timestamp) -> Bool {
        task.createdAt >= start && isCurrentVersion(task, of: service)
    }

    private mutating func replace(_ slot: Slot, of service: Service, startFirst: Bool) {
        if startFirst {
            createTask(of: service, in: slot.key, desired: .running)
            return
        }
        for task in slot.current { want(.shutdown, of: task) }
        createTask(of: service, in: slot.key, desired: .ready)
    }

    /// Start-first: the old task goes once the new one runs.
    private mutating func finishReplacements(_ slots: [Slot], of service: Service) {
        for slot in slots {
            let isReplaced = slot.current.contains {
                isCurrentVersion($0, of: service) && $0.status.state == .running
            }
            guard isReplaced else { continue }
            for task in slot.current where !isCurrentVersion(task, of: service) { want(.shutdown, of: task) }
        }
    }

    /// Whether a renewed slot still has to come up, or has not yet been up for the delay between batches.
    ///
    /// The task that the update made decides; what the restart policy made after it failed is not the update's.
    private mutating func isBusy(
        _ slot: Slot, of service: Service, _ config: UpdateConfig, since start: Timestamp
    ) -> Bool {
        guard let task = slot.tasks.first(where: { isRenewed($0, of: service, since: start) }) else {
            return false
        }
        if task.status.state == .running {
            let free = task.status.timestamp + config.effectiveDelay
            guard free > now else { return false }
            revisit(at: free)
            return true
        }
        return task.isCurrent && !task.isStopped
    }

    /// Whether a renewed task has not yet run for the monitoring time: an update ends only when all of them have.
    private mutating func isWatching(
        _ slots: [Slot], of service: Service, _ config: UpdateConfig, since start: Timestamp
    ) -> Bool {
        var isWatching = false
        for slot in slots {
            guard let task = slot.tasks.first(where: { isRenewed($0, of: service, since: start) }),
                task.status.state == .running, let since = task.runningSince
            else { continue }
            let free = since + config.effectiveMonitor
            guard free > now else { continue }
            revisit(at: free)
            isWatching = true
        }
        return isWatching
    }

    /// Counts tasks that failed within the monitoring time and acts as the failure action says.
    private mutating func giveUpOnFailures(
        _ renewed: [Slot], _ service: inout Service, _ config: UpdateConfig, since start: Timestamp,
        isRollback: Bool
    ) -> Bool {
        // What the restart policy made after the update's own task is not judged.
        let failed = renewed.compactMap { slot in
            slot.tasks.first { isRenewed($0, of: service, since: start) }
        }.filter { task in
            guard [.failed, .rejected].contains(task.status.state), task.status.err != SwarmTask.unfitError else {
                return false
            }
            guard let since = task.runningSince else { return true }
            return task.status.timestamp - since <= config.effectiveMonitor
        }
        guard !failed.isEmpty, config.action != "continue" else { return false }
        let total = max(slots(of: service).count, 1)
        guard Double(failed.count) / Double(total) > config.maxFailureRatio else { return false }
        let reason = "task \(failed[0].id)"
        if config.action == "rollback" && !isRollback, let previous = service.previousSpec {
            // What has failed is nothing to go back to.
            (service.spec, service.previousSpec) = (previous, nil)
            service.updateStatus = UpdateStatus(
                state: "rollback_started", startedAt: now,
                message: "update rolled back due to failure or early termination of \(reason)")
        } else {
            let what = isRollback ? "rollback" : "update"
            service.updateStatus?.state = isRollback ? "rollback_paused" : "paused"
            service.updateStatus?.message = "\(what) paused due to failure or early termination of \(reason)"
        }
        draft.put(.service(service))
        return true
    }
}
