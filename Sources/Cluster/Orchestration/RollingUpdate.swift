import Allocation
import HashTreeCollections
import Store
import SwarmCore
import SwarmModel

/// Rolling updates and rollbacks: batches of slots move to the service's new template while failures are counted.
///
/// Nothing but the store is remembered: a slot is outdated, in progress or done by its tasks alone, so a new
/// leader goes on with the very next slot.
extension Workspace {
    mutating func updateProgress(_ service: Service) {
        guard service.stableSpec == nil else { return }
        var service = service
        let status = service.updateStatus
        let isActive = status?.isInProgress == true
        let started = isActive || status?.isPaused == true ? status?.startedAt ?? now : now
        let isRollback = status?.isRollback == true
        let config = service.rolloutConfig
        let keepsRoom = isActive && !service.startsFirst && UnplacedSlot.mayBeAwaited(in: service, of: store)
        if keepsRoom {
            wakeSlots(of: service)
        } else if isActive {
            let batchSize = Int(clamping: config.parallelism)
            wakeSlots(of: service) { UpdateStanding.sample(of: $0.resting, batchSize: batchSize) }
        }
        let all = updatedSlots(of: service, since: started)
        // What a global service has on a paused node stays as it is: a successor would wait there.
        let movable = all.filter(isMovable)
        let held = all.first { $0.slot.isHeld && $0.outdated.contains(where: \.isCurrent) }?.slot
        guard status?.isPaused != true else { return cancelReplacements(of: service, movable, config) }
        let outdated = movable.filter { needsReplacement($0, of: service) }
        let isUnfinished = service.canary != nil || movable.contains { $0.isHalfReplaced && $0.isWaiting }
        guard isActive || !outdated.isEmpty || isUnfinished || held != nil else { return }
        if !isActive {
            service.updateStatus = UpdateStatus(state: "updating", startedAt: now, message: "update in progress")
            draft.put(.service(service))
            return updateProgress(service)
        }
        if giveUpOnFailures(movable, &service, config, isRollback: isRollback) { return }
        if releaseWorkers(among: movable, of: &service) { return updateProgress(service) }
        let open = outdated.filter { !$0.isGivenUp }.map(\.slot)
        let busy = movable.filter { isBusy($0, config) }
        // A slot that had no node before does not decide the update, once the new version was seen to serve.
        let isProven = movable.contains { $0.task?.isRoutedEverywhere == true }
        if open.isEmpty && busy.allSatisfy({ isProven && $0.isStillPending }) && !isWatching(movable, config) {
            // The end of an update counts and names slots.
            if wakeSlots(of: service) { return updateProgress(service) }
            if let held { return pauseUpdate(of: service, for: held) }
            if service.spec.options.hasPrimaryProbe, outdated.isEmpty, all.contains(where: \.slot.isRunning),
                !all.contains(where: { $0.slot.live.contains { $0.role == .primary } })
            {
                _ = enforceDeadline(of: service, movable, config, obstacle: "no task is the primary")
                return
            }
            if outdated.isEmpty, let port = lostPort(of: service) {
                _ = enforceDeadline(of: service, movable, config, obstacle: "no task listens on port \(port)")
                return
            }
            // A drain's replacement is not cancelled at the deadline, and disruption.max may keep its old task running.
            let kept: [UpdatedSlot] = movable.filter { $0.isHalfReplaced && $0.task?.missedDeadline == true }
            return finish(service, movable, notReplaced: outdated + kept)
        }
        let needsRepair = open.contains { !$0.isBeingReplaced && isOut($0) }
        let taken = busy.count { takesTurn($0, needsRepair: needsRepair) }
        let room = config.parallelism == 0 ? open.count : max(0, Int(clamping: config.parallelism) - taken)
        var obstacle: String?
        let free = open.filter { slot in
            guard !slot.isBeingReplaced else { return false }
            // A task on a node that new constraints exclude has no successor there to wait in its place.
            guard keepsRoom || isExcluded(slot, by: service),
                let task = slot.live.first(where: { isStopHeld($0, for: .update) })
            else { return true }
            obstacle = waitOfStop(of: task)
            return false
        }
        let urgent: [Slot] = free.filter { isUrgent($0, in: service) }
        // Standbys go before the active task, so that its ports pass to the new version.
        let ports = room > 0 || !urgent.isEmpty ? RequiredPorts(of: service, for: free, in: store) : nil
        func holdsPorts(_ slot: Slot) -> Bool { ports?.standbyPorts(of: slot).isEmpty != false }
        let rest: [Slot] = free.filter { !isUrgent($0, in: service) }
        let others: [Slot] = rest.filter { !holdsPorts($0) } + rest.filter(holdsPorts)
        // The others may wait for a pending slot, and their successors must not take its room.
        let takesTurns = service.spec.options.takesTurns
        func goesFirst(_ slot: Slot) -> Bool { takesTurns || taken < busy.count ? isOut(slot) : isIdle(slot) }
        var ordered: [Slot] = others.filter(goesFirst) + others.filter { !goesFirst($0) }
        ordered = ordered.filter { !goesLast($0) } + ordered.filter(goesLast)
        let batch = urgent + ordered.prefix(max(0, room - urgent.count))
        let changes = draft.changes
        let listener = RequiredListener(of: service, for: batch, isProven: isProven, in: store)
        obstacle = replace(batch, of: &service, ports: ports, listener) ?? obstacle
        if draft.changes == changes, enforceDeadline(of: service, movable, config, obstacle: obstacle) { return }
        draft.put(.service(service))
    }

    /// Nil if the update has to read the slot in each plan.
    mutating func standing(of updated: UpdatedSlot, in service: Service) -> UpdateStanding? {
        let (slot, config) = (updated.slot, service.rolloutConfig)
        guard config.action == "continue" || !hasFailed(updated, config), updated.endOfDelay(config) ?? .zero <= now
        else { return nil }
        var stage: UpdateStanding.Stage = .over
        if needsReplacement(updated, of: service), !updated.isGivenUp {
            guard config.parallelism > 0, !isUrgent(slot, in: service), !isExcluded(slot, by: service) else {
                return nil
            }
            stage = .outdated(
                isIdle: isIdle(slot), isOut: isOut(slot), goesLast: goesLast(slot),
                closedPorts: RequiredPorts.Closed(in: slot))
        } else if updated.isWaiting, let task = updated.task {
            stage = .waiting(
                task.status.state, takesTurn: takesTurn(updated, needsRepair: false),
                isStillPending: updated.isStillPending)
        }
        var deadline = ProgressDeadline(of: service, in: store, since: .zero)
        deadline.note(updated, delay: config.effectiveDelay)
        let kind = UpdateStanding.Kind(
            stage: stage, hasServingSuccessor: updated.task?.isRoutedEverywhere == true,
            longestStop: deadline.longestStop)
        return UpdateStanding(
            kind: kind, lastProgress: deadline.lastProgress, endOfMonitoring: updated.endOfMonitoring(config))
    }

    /// A task of the abandoned version that has not started must not start while it waits for its turn.
    private func isUrgent(_ slot: Slot, in service: Service) -> Bool {
        service.updateStatus?.isRollback == true && !slot.current.isEmpty
            && slot.current.allSatisfy { $0.status.state < .starting }
    }

    /// Whether a busy slot counts against the parallelism. One that waits for other slots gives its turn to them.
    private mutating func takesTurn(_ slot: UpdatedSlot, needsRepair: Bool) -> Bool {
        guard let task = slot.task else { return true }
        guard let replacement = task.replacement else { return !task.isUnplaceable }
        guard task.isStandby, let old = store.tasks[replacement.predecessor] else { return true }
        let stop: StopAnswer = answer(toStop: old, for: replacement.cause(ofStopping: old))
        return stop.protection != .lastServingTask && !(stop.awaitsTurn && needsRepair)
    }

    /// The primary hands over once, and a slot on a silent node would hold all others up.
    private func goesLast(_ slot: Slot) -> Bool {
        var slot: Slot = slot
        if case .partner(let id) = slot.key, let partner = store.tasks[id] { slot.tasks = [partner] }
        return slot.hasPrimary
            || slot.tasks.contains { $0.isServing && store.nodes[$0.nodeID ?? ""]?.status.state != "ready" }
    }

    private func waitOfStop(of task: SwarmTask) -> String? {
        heldStops[task.id]?.answer.subject.map { "task \(task.displayName) waits for \($0)" }
    }

    private func isOut(_ slot: Slot) -> Bool { isIdle(slot) || slot.current.allSatisfy(\.isUnplaceable) }

    /// Nothing is lost with a task that does not serve. One without a node may need the room of the others.
    private func isIdle(_ slot: Slot) -> Bool {
        !slot.current.contains { task in
            task.isServing && !RequiredPorts.isUnreachable(task) && ![.undecided, .rival].contains(task.role)
                || task.isUnplaceable
        }
    }

    mutating func updatedSlots(of service: Service, since start: Timestamp) -> [UpdatedSlot] {
        sortedSlots(of: service).map { slot in
            UpdatedSlot(slot, since: start) { isCurrentVersion($0, of: service) }
        }
    }

    func isMovable(_ updated: UpdatedSlot) -> Bool {
        isOpen(updated.slot.key) && !updated.slot.isHeld && !awaitsPartner(updated.slot.key)
    }

    func needsReplacement(_ updated: UpdatedSlot, of service: Service) -> Bool {
        guard updated.slot.current.isEmpty else { return updated.upToDate.isEmpty }
        return retired(in: updated.slot, of: service).contains { !isCurrentVersion($0, of: service) }
    }

    /// Ends an update that has nothing left to do. It is paused if old tasks remain, so that it does not start again.
    private mutating func finish(_ service: Service, _ slots: [UpdatedSlot], notReplaced: [UpdatedSlot]) {
        guard var status = service.updateStatus else { return }
        var service = service
        let (isRollback, operation) = (status.isRollback, status.isRollback ? "rollback" : "update")
        let pending: [SwarmTask] = slots.filter(\.isStillPending).compactMap(\.task)
        let late = pending.count
            + slots.compactMap(\.task).filter { $0.missedDeadline == true && $0.isCurrent }
            .count { $0.status.state < .running }
        let cause: String? = status.cause ?? pending.first.map {
            "task \($0.displayName) " + ProgressDeadline(of: service, in: store, since: now).blocker(of: $0)
        }
        if let last = notReplaced.first?.attempts.last {
            let failure =
                "task \(last.displayName) "
                + ProgressDeadline(of: service, in: store, since: now).blocker(of: last)
            status.state = isRollback ? "rollback_paused" : "paused"
            status.message =
                "\(operation) paused: \(notReplaced.count) of \(slots.count) tasks were not replaced: "
                + (last.missedDeadline == true ? status.cause ?? failure : failure)
            status.reason = last.missedDeadline == true ? .missedDeadline : .taskFailed
        } else {
            (status.state, status.completedAt) = (isRollback ? "rollback_completed" : "completed", now)
            status.setMessage("\(operation) completed")
            if let cause, isRollback || late > 0 {
                let count = late > 0 ? "\(late) of \(slots.count) tasks have not started: " : ""
                let reason: StatusReason = isRollback ? .rolledBack : .missedDeadline
                status.setMessage("\(operation) completed: \(count)\(cause)", reason)
            }
            service.canary = nil
        }
        service.updateStatus = status
        draft.put(.service(service))
    }

    /// A running task is not stopped for a replacement that would get no address. The update waits and reports why.
    /// - Returns: what the update waits for, if it does.
    private mutating func replace(
        _ slots: [Slot], of service: inout Service, ports: RequiredPorts?, _ listener: RequiredListener
    ) -> String? {
        guard !slots.isEmpty, let ports else { return nil }
        var forecast = AddressForecast(for: service, in: draft)
        var verdict = AddressForecast.Verdict.available
        var held: String?
        for slot in slots {
            guard !draft.isFull else {
                revisit(at: now)
                return nil
            }
            let startFirst: Bool = service.startsFirst && !handsOverFiles(slot, of: service)
            if !startFirst { verdict = forecast.admitReplacement(of: slot.current) }
            guard verdict == .available else { break }
            held = replace(slot, of: service, startFirst: startFirst, ports: ports, listener) ?? held
        }
        if verdict != .available { awaitsOtherService = true }
        let operation = service.updateStatus?.isRollback == true ? "rollback" : "update"
        let waiting = "\(operation) is waiting for a free IP address on network "
        if case .full(let network) = verdict {
            service.updateStatus?.setMessage(waiting + network, .noAddress)
            return "no free IP address on network \(network)"
        } else if service.updateStatus?.reason == .noAddress {
            service.updateStatus?.setMessage("\(operation) in progress")
        }
        return held
    }

    func isCurrentVersion(_ task: SwarmTask, of service: Service) -> Bool {
        task.isUpToDate(with: service, taskCopy: taskEndpoint(of: service), on: store.nodes[task.nodeID ?? ""])
    }

    /// The last task of a slot in which nothing more is to run: an update runs it once more, in its turn.
    private func retired(in slot: Slot, of service: Service) -> [SwarmTask] {
        guard let last = slot.newest, RestartDecision.isRetired(slot, spec: service.spec) else { return [] }
        return isExcluded(slot, by: service) ? [] : [last]
    }

    /// Whether a global service's constraints rule out the slot's node.
    private func isExcluded(_ slot: Slot, by service: Service) -> Bool {
        guard case .node(let id) = slot.key else { return false }
        return store.nodes[id]?.satisfies(service.spec.taskTemplate.placement) != true
    }

    /// Returns what the slot waits for, if its task may not stop yet.
    private mutating func replace(
        _ slot: Slot, of service: Service, startFirst: Bool, ports: RequiredPorts, _ listener: RequiredListener
    ) -> String? {
        let isExcluded = isExcluded(slot, by: service)
        var old = isExcluded ? nil : slot.live.first
        if !startFirst, old?.status.state ?? .new < .starting { old = nil }
        for task in slot.current where task.id != old?.id {
            guard requestStop(task, for: .update) else { return waitOfStop(of: task) }
        }
        var new: SwarmTask?
        if let old {
            let replacement = TaskReplacement(.update, startFirst ? .startFirst : .stopFirst, of: old.id)
            new = startReplacement(replacement, in: slot.key, of: service)
        } else if !startFirst || !isExcluded {
            new = createTask(of: service, in: slot.key, desired: startFirst ? .running : .ready)
        }
        // A rollback must not wait for a port that only the abandoned version has opened.
        guard var new, service.updateStatus?.isRollback != true else { return nil }
        new.requiredPorts =
            RequiredPorts.of(new, in: slot, standbyPorts: ports.standbyPorts(of: slot))
            ?? listener.ports(of: new, in: slot)
        if new.requiredPorts != nil { draft.put(.task(new)) }
        return nil
    }

    /// Whether a slot's new task still has to take traffic, or has not yet run for the delay between batches.
    private mutating func isBusy(_ slot: UpdatedSlot, _ config: UpdateConfig) -> Bool {
        guard !slot.isWaiting else { return true }
        guard let free = slot.endOfDelay(config), free > now else { return false }
        revisit(at: free)
        return true
    }

    /// Whether a renewed task has not yet run for the monitoring time: an update ends only when all of them have.
    private mutating func isWatching(_ slots: [UpdatedSlot], _ config: UpdateConfig) -> Bool {
        var isWatching = false
        for slot in slots {
            guard let free = slot.endOfMonitoring(config), free > now else { continue }
            revisit(at: free)
            isWatching = true
        }
        return isWatching
    }

    /// Such a task is meant to run on too, so its exit with 0 is no success. A migration's predecessor has ended, and a
    /// worker that is restarted after each short run has such runs in its history.
    private func hasReplacedRunningTask(_ task: SwarmTask, in slot: UpdatedSlot, monitor: Duration) -> Bool {
        guard let old = store.tasks[task.replacement?.predecessor ?? ""], old.runningSince != nil,
            old.status.state != .complete || task.handoverAt.map({ $0 < old.status.timestamp }) == true
        else { return false }
        return !slot.outdated.contains {
            $0.id != old.id && $0.spec.meansSame(as: old.spec) && $0.status.state == .complete
                && $0.status.timestamp - ($0.runningSince ?? $0.status.timestamp) <= monitor
        }
    }

    /// What the restart policy made after the update's own task is not judged.
    private func hasFailed(_ slot: UpdatedSlot, _ config: UpdateConfig) -> Bool {
        guard let task = slot.attempts.first else { return false }
        if let end = failedSidecar(of: task)?.status.timestamp,
            end - (task.runningSince ?? end) <= config.effectiveMonitor
        {
            return true
        }
        // It has never been reachable, however long it ran.
        if [.complete, .failed].contains(task.status.state), task.lacksRequiredPorts { return true }
        let hasFailed = [.failed, .rejected].contains(task.status.state) && !task.status.isNodeUnsuitable
        let hasQuit =
            task.status.state == .complete
            && hasReplacedRunningTask(task, in: slot, monitor: config.effectiveMonitor)
        guard hasFailed || hasQuit else { return false }
        guard let since = task.runningSince else { return true }
        return task.status.timestamp - since <= config.effectiveMonitor
    }

    /// Counts tasks that failed within the monitoring time and acts as the failure action says.
    private mutating func giveUpOnFailures(
        _ renewed: [UpdatedSlot], _ service: inout Service, _ config: UpdateConfig, isRollback: Bool
    ) -> Bool {
        let failed = renewed.filter { hasFailed($0, config) }.compactMap(\.attempts.first)
        guard !failed.isEmpty, config.action != "continue" else { return false }
        let total = max(slots(of: service).count + (memory[service.id]?.resting.count ?? 0), 1)
        guard Double(failed.count) / Double(total) > config.maxFailureRatio else { return false }
        let reason =
            failedSidecar(of: failed[0]).map { "task \($0.id), the sidecar \($0.displayName)" }
            ?? "task \(failed[0].id)"
        let cause: String? =
            failed[0].status.state != .complete || failed[0].lacksRequiredPorts || failedSidecar(of: failed[0]) != nil
            ? nil
            : "task \(failed[0].displayName) exited with 0 within the monitoring time, although its predecessor ran "
                + "on. If that is intended, use --update-failure-action continue"
        if config.action == "rollback" && !isRollback && service.previousSpec != nil {
            service.rollBackAutomatically(
                .taskFailed, "update rolled back due to failure or early termination of \(reason)", cause: cause,
                at: now)
        } else {
            let what = isRollback ? "rollback" : "update"
            service.updateStatus?.state = isRollback ? "rollback_paused" : "paused"
            service.updateStatus?.message = "\(what) paused due to failure or early termination of \(reason)"
                + (cause.map { ": " + $0 } ?? "")
            service.updateStatus?.reason = .taskFailed
        }
        draft.put(.service(service))
        return true
    }
}

extension Service {
    /// Whether its update starts a new task before it stops the old one.
    var startsFirst: Bool {
        spec.startsFirst(under: rolloutConfig)
            || canary != nil && spec.exclusiveStorage.isEmpty && !spec.hasSingleWriter
    }
}
