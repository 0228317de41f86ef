import Store
import SwarmCore
import SwarmModel

/// What becomes of an update, and of its waiting tasks, when it misses its progress deadline.
extension Workspace {
    /// Takes the failure action if the update has waited too long. Returns whether it did.
    ///
    /// `obstacle` is what keeps the update from creating its next task.
    mutating func enforceDeadline(
        of service: Service, _ slots: [UpdatedSlot], _ config: UpdateConfig, obstacle: String?
    ) -> Bool {
        var waiting: [UpdatedSlot] = slots.filter(\.isWaiting)
        guard !waiting.isEmpty || obstacle != nil, let reason = missedDeadline(of: service, slots, config, obstacle)
        else { return false }
        if wakeSlots(of: service) {
            waiting = updatedSlots(of: service, since: service.updateStatus?.startedAt ?? now)
                .filter { isMovable($0) && $0.isWaiting }
        }
        var service: Service = service
        let isRollback: Bool = service.updateStatus?.isRollback == true
        if config.action == "rollback", !isRollback, service.previousSpec != nil {
            service.rollBackAutomatically(.missedDeadline, "update rolled back: \(reason)", cause: reason, at: now)
            draft.put(.service(service))
            return true
        }
        let continues: Bool = config.action == "continue" && !waiting.isEmpty
        for slot in waiting {
            // The deadline is still over in the next plan, which takes the rest.
            guard !draft.isFull else {
                revisit(at: now)
                return true
            }
            giveUp(slot, of: service, restoring: !continues && !isRollback)
        }
        let operation: String = isRollback ? "rollback" : "update"
        service.updateStatus?.setMessage(
            "\(operation) \(continues ? "continues" : "paused"): \(reason)", .missedDeadline)
        if continues {
            if service.updateStatus?.cause == nil { service.updateStatus?.cause = reason }
        } else {
            service.updateStatus?.state = isRollback ? "rollback_paused" : "paused"
        }
        draft.put(.service(service))
        return true
    }

    /// Cancels the start-first replacements of a paused update that have no node yet, or miss the deadline.
    mutating func cancelReplacements(of service: Service, _ slots: [UpdatedSlot], _ config: UpdateConfig) {
        let waiting: [UpdatedSlot] = slots.filter { $0.isWaiting && $0.hasFallback }
        guard !waiting.isEmpty else { return }
        let isLate: Bool = missedDeadline(of: service, waiting, config, nil) != nil
        for slot in waiting where isLate || slot.task?.status.state ?? .new < .assigned {
            guard !draft.isFull else { return revisit(at: now) }
            giveUp(slot, of: service, restoring: false)
        }
    }

    private mutating func missedDeadline(
        of service: Service, _ slots: [UpdatedSlot], _ config: UpdateConfig, _ obstacle: String?
    ) -> String? {
        guard let expiry = expiry(of: service, slots, config, obstacle) else { return nil }
        guard expiry.time > now else { return expiry.reason }
        revisit(at: expiry.time)
        return nil
    }

    /// When the update misses its deadline if it makes no progress; nil if it has no deadline.
    func expiry(
        of service: Service, _ slots: [UpdatedSlot], _ config: UpdateConfig, _ obstacle: String?
    ) -> (time: Timestamp, reason: String)? {
        let start: Timestamp = max(service.updateStatus?.startedAt ?? now, service.canary?.enteredAt ?? .zero)
        var deadline: ProgressDeadline = ProgressDeadline(of: service, in: store, since: start)
        for slot in slots { deadline.note(slot, delay: config.effectiveDelay) }
        let waiting: [SwarmTask] = slots.filter(\.isWaiting).compactMap(\.task)
        return deadline.expiry(waitingFor: waiting, among: slots.flatMap(\.slot.live), obstacle: obstacle)
    }

    /// Stops waiting for a slot's new task. If the old task still runs, the new one is cancelled.
    ///
    /// With `restoring`, a slot whose old task has stopped gets that version back, unless the new container has
    /// started: it may have changed data that the old version cannot read.
    private mutating func giveUp(_ slot: UpdatedSlot, of service: Service, restoring: Bool) {
        guard var task = slot.task.flatMap({ store.tasks[$0.id] }) else { return }
        task.missedDeadline = true
        draft.put(.task(task))
        guard !slot.hasFallback else { return endReplacement(by: task, as: .failed) }
        guard restoring, task.status.state < .starting, let old = slot.outdated.last(where: { $0.runningSince != nil }),
            !old.isCurrent, !old.spec.meansSame(as: task.spec) || !old.runsVersion(of: service.spec), hasFiles(of: old)
        else { return }
        requestStop(task, for: .superseded)
        let version: Service = service.withVersion(of: old)
        createTask(of: version, in: slot.slot.key, desired: .ready)
    }

    /// While an update or a rollback is paused, a slot returns to the version that it last ran if the new one cannot be
    /// prepared, unless a new container has started there. Returns nil in all other cases.
    func fallbackVersion(after task: SwarmTask, in slot: Slot, of service: Service) -> Service? {
        guard service.updateStatus?.isPaused == true, task.status.state == .rejected,
            isCurrentVersion(task, of: service),
            let old = slot.tasks.last(where: { $0.runningSince != nil || $0.status.startedContainer != nil }),
            old.runningSince != nil, !isCurrentVersion(old, of: service), hasFiles(of: old)
        else { return nil }
        return service.withVersion(of: old)
    }

    private func hasFiles(of task: SwarmTask) -> Bool {
        (task.spec.containerSpec?.secrets ?? []).allSatisfy { store.secrets.contains($0.secretID) }
            && (task.spec.containerSpec?.configs ?? []).allSatisfy { store.configs.contains($0.configID) }
    }
}
