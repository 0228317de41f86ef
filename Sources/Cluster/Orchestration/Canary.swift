import Store
package import SwarmCore
package import SwarmModel

/// The steps of a canary: extra tasks of the new version run beside the stable tasks, in the same slots.
///
/// A canary task is no part of its slot until it is promoted, so the rest of the reconciler keeps the stable version at
/// full size. After the promotion, a start-first rolling update replaces the remaining stable tasks.
extension Workspace {
    /// Advances or aborts the service's canary, and returns the service whose tasks fill the slots.
    mutating func advanceCanary(_ service: Service) -> Service {
        var service: Service = service
        if service.stableSpec != nil, service.pendingRelease == nil {
            runStep(&service)
            draft.put(.service(service))
        }
        for var task in canaries(of: service) {
            let isWanted: Bool = service.canary != nil && task.runsVersion(of: service.spec)
            if isWanted && service.stableSpec != nil { continue }
            guard draft.accepts(.task, task.id) else {
                revisit(at: now)
                break
            }
            if isWanted {
                task.isCanary = nil
                draft.put(.task(task))
            } else {
                requestStop(task, for: .superseded)
            }
        }
        return service.forSlots
    }

    private mutating func runStep(_ service: inout Service) {
        guard var canary = service.canary else { return }
        // The clock of an earlier leader may have been ahead.
        (canary.enteredAt, canary.holdingSince) = (min(canary.enteredAt, now), canary.holdingSince.map { min($0, now) })
        let steps: [CanaryStep] = service.spec.options.canarySteps
        let step: CanaryStep? = steps.indices.contains(canary.step) ? steps[canary.step] : nil
        let tasks: [SwarmTask] = provideCanaries(of: service, for: step?.share)
        if let cause = failure(among: tasks, of: service, since: canary.enteredAt) {
            return service.rollBackAutomatically(.taskFailed, "update rolled back: \(cause)", cause: cause, at: now)
        }
        let quarantined: SwarmTask? = tasks.first { $0.quarantine != nil }
        // The step has not tested the version for its whole time, so it begins again after the release.
        if quarantined != nil { canary.holdingSince = nil }
        let areServing: Bool = tasks.allSatisfy {
            $0.isRoutedEverywhere && $0.isServing(on: store.nodes[$0.nodeID ?? ""])
        }
        if !draft.isFull, areServing, !tasks.isEmpty || step == nil {
            if let step {
                let start: Timestamp = canary.holdingSince ?? now
                (canary.holdingSince, canary.share) = (start, step.share)
                if let end = step.hold.map({ start + $0 }) {
                    if end <= now { canary.enter(step: canary.step + 1, at: now) } else { revisit(at: end) }
                }
            } else {
                (canary.isPromoted, canary.enteredAt) = (true, now)
            }
        }
        service.canary = canary
        service.describeCanary(at: now, quarantined: quarantined)
    }

    /// Starts and stops canary tasks until there are enough for the share, and returns those that count.
    ///
    /// After the last step there is no share, and the tasks that exist are enough.
    private mutating func provideCanaries(of service: Service, for share: Share?) -> [SwarmTask] {
        let all: [SwarmTask] = canaries(of: service).filter { $0.runsVersion(of: service.spec) }
        let leaving: [SwarmTask] = all.filter { mustMove($0, of: service) }
        var staying: [SwarmTask] = all.filter { !mustMove($0, of: service) }
        let places: [SlotKey] = places(for: service)
        let wanted: Int = share.map { ($0.hundredths * places.count + 9_999) / 10_000 } ?? staying.count
        let needed: Int = min(max(wanted, 1), places.count)
        // A failed task stays, so that it aborts the canary, and a quarantined one, so that it holds the step.
        while staying.count > needed, !staying.contains(where: { $0.isStopped || $0.quarantine != nil }), !draft.isFull
        {
            let surplus: SwarmTask = staying.remove(at: staying.lastIndex { !$0.isServing } ?? staying.count - 1)
            requestStop(surplus, for: .superseded, removing: true)
        }
        let taken: Set<SlotKey> = Set(staying.map { SlotKey($0, isGlobal: service.spec.isGlobal) })
        let stable: [SlotKey: Slot] = staying.count < needed ? slots(of: service) : [:]
        // A canary runs beside the active task, so it can only be a standby.
        let ports: RequiredPorts? = stable.isEmpty ? nil : RequiredPorts(of: service, for: stable.values, in: store)
        let standbyPorts: [TaskPort] = Array(Set(stable.values.flatMap { ports?.standbyPorts(of: $0) ?? [] }))
        for key in places.filter({ !taken.contains($0) && isOpen($0) }).prefix(max(0, needed - staying.count)) {
            guard !draft.isFull else { break }
            var task: SwarmTask = createTask(of: service, in: key, desired: .running, isCanary: true)
            task.requiredPorts = stable[key].flatMap { RequiredPorts.of(task, in: $0, standbyPorts: standbyPorts) }
            if task.requiredPorts != nil { draft.put(.task(task)) }
            staying.append(task)
        }
        // A task on a drained node serves until its replacement does, unless the replacement cannot start.
        let isReplaced: Bool =
            staying.allSatisfy(\.isRoutedEverywhere) || staying.contains(where: \.isUnplaceable)
        for task in leaving where draft.accepts(.task, task.id) {
            let isServing: Bool = task.isRoutedEverywhere && store.nodes[task.nodeID ?? ""]?.status.state == "ready"
            if isReplaced || !isServing { requestStop(task, for: .superseded) }
        }
        if draft.isFull { revisit(at: now) }
        return staying
    }

    /// The slots that can have a canary task, in the order in which they get one.
    private mutating func places(for service: Service) -> [SlotKey] {
        if service.spec.isGlobal {
            let placement: Placement? = service.spec.taskTemplate.placement
            return store.nodes.sorted.filter { $0.mayKeepTasks && $0.satisfies(placement) }.map { .node($0.id) }
        }
        let count: Int = slotCount(of: service, requested: service.spec.replicas)
        var keys: [SlotKey] = Array(slots(of: service).filter { !$0.value.current.isEmpty }.keys.sorted().prefix(count))
        let filled: Set<SlotKey> = Set(keys)
        keys += (1...).lazy.map { SlotKey.number($0) }.filter { !filled.contains($0) }.prefix(count - keys.count)
        return keys
    }

    private func mustMove(_ task: SwarmTask, of service: Service) -> Bool {
        guard !task.isHeld else { return false }
        if mustLeaveNode(task) || unfit.contains(task.id) || task.status.state == .orphaned { return true }
        // A reboot says nothing about the version.
        if task.status.isInterrupted == true { return true }
        guard let node = store.nodes[task.nodeID ?? ""] else {
            return !task.spec.placement.meansSame(as: service.spec.taskTemplate.placement)
        }
        return !node.satisfies(service.spec.taskTemplate.placement)
    }

    /// Why the canary must be aborted; nil if it may go on.
    private mutating func failure(among tasks: [SwarmTask], of service: Service, since start: Timestamp) -> String? {
        let deadline: ProgressDeadline = ProgressDeadline(of: service, in: store, since: start)
        for task in tasks {
            if let sidecar = failedSidecar(of: task) {
                return "the canary's sidecar \(sidecar.displayName) \(deadline.blocker(of: sidecar))"
            }
            var hasFailed: Bool = task.isStopped || task.status.isWithdrawn
            if let limit = task.notReadySince.map({ $0 + service.spec.update.effectiveMonitor }),
                !isReplacingSidecar(of: task)
            {
                if limit <= now { hasFailed = true } else { revisit(at: limit) }
            }
            if hasFailed { return "canary task \(task.displayName) \(deadline.blocker(of: task))" }
        }
        guard let expiry = canaryExpiry(for: tasks, of: service, since: start) else { return nil }
        guard expiry.time > now else { return "the canary made \(expiry.reason)" }
        revisit(at: expiry.time)
        return nil
    }

    /// When the canary misses its deadline; nil if it has none, or waits for no task.
    func canaryExpiry(
        for tasks: [SwarmTask], of service: Service, since start: Timestamp
    ) -> (time: Timestamp, reason: String)? {
        var deadline: ProgressDeadline = ProgressDeadline(of: service, in: store, since: start)
        for task in tasks { deadline.note(new: task) }
        let waiting: [SwarmTask] = tasks.filter { !$0.isRoutedEverywhere && $0.quarantine == nil }
        guard !waiting.isEmpty || tasks.isEmpty && service.spec.isGlobal else { return nil }
        store.forEachTask(ofService: service.id) { task in
            if task.isCanary == true, !task.isCurrent { deadline.note(replaced: task) }
        }
        let obstacle: String = "no active node satisfies its placement"
        return deadline.expiry(waitingFor: waiting, among: store.tasks(ofService: service.id), obstacle: obstacle)
    }
}

extension Service {
    /// Sets the update's status from the canary's progress.
    package mutating func describeCanary(at time: Timestamp, quarantined: SwarmTask? = nil) {
        guard let canary else { return }
        let steps: [CanaryStep] = spec.options.canarySteps
        var message: String = "canary steps are over: waiting for its tasks to be ready"
        var reason: StatusReason? = .canaryRunning
        if canary.isPromoted {
            (message, reason) = ("update in progress", nil)
        } else if let quarantined {
            reason = .canaryQuarantined
            message =
                "canary task \(quarantined.displayName) is quarantined: holding until it is "
                + "released; to abort, run swarmctl service rollback \(spec.name)"
        } else if steps.indices.contains(canary.step) {
            let step: CanaryStep = steps[canary.step]
            message = "canary step \(canary.step + 1) of \(steps.count) (\(step.share)): "
            if !spec.isGlobal && spec.replicas == 0 {
                reason = .canaryAwaitsPromotion
                message += "\(UpdateStatus.promotionNotice), or for the service to be scaled up"
            } else if canary.holdingSince == nil {
                message += "starting tasks"
            } else if let hold = step.hold {
                message += "holding for \(GoDuration.format(hold.wholeNanoseconds))"
            } else {
                reason = .canaryAwaitsPromotion
                message += "\(UpdateStatus.promotionNotice); run swarmctl service promote \(spec.name)"
            }
        }
        // An upgrade does not rewrite the service only to add the reason.
        if updateStatus?.state == "updating", updateStatus?.message == message, !canary.isPromoted { return }
        updateStatus = UpdateStatus(state: "updating", startedAt: updateStatus?.startedAt ?? time)
        updateStatus?.setMessage(message, reason)
    }
}
