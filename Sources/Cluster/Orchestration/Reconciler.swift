import Admission
import HashTreeCollections
package import Store
package import SwarmCore
import SwarmModel

/// Decides which tasks should exist; everything is derived from the store and the time, so a new leader goes on
/// where the old one stopped.
package enum Reconciler {
    /// The longest wait for a replaced task to stop before its successor starts regardless.
    package static let maximumStopWait: Duration = .seconds(60)
    /// Time allowed beyond a task's drain and stop grace period, when those are longer than ``maximumStopWait``.
    package static let stopWaitMargin: Duration = .seconds(30)
    /// Restarts of one slot that `--restart-max-attempts` can count; with a higher limit a task is restarted for ever.
    package static let restartsRememberedMax: UInt64 = 1000
    /// After a node has been down for this long its tasks are given up, which frees their addresses.
    package static let orphanAfter: Duration = .seconds(24 * 3600)

    /// Changes the draft towards what the services ask for.
    /// - Returns: when to plan again although nothing changes; nil when only a change matters.
    package static func reconcile(
        _ draft: inout StoreDraft, at now: Timestamp, using generator: inout some RandomNumberGenerator
    ) -> Timestamp? {
        var work = Workspace(draft: draft, now: now, generator: generator)
        work.memory = draft.store.settled.slots as? SlotMemory ?? SlotMemory()
        work.memory.catchUp(with: draft.store)
        work.draft.noticeNodes()
        work.advanceVolumeOperations()
        work.giveUpLostTasks()
        work.findWhatNoLongerFits()
        for id in work.store.serviceIDsToCheck(at: now) {
            guard !work.draft.isFull else {
                work.revisit(at: now)
                break
            }
            if let revisit = work.store.settledUntil(id, at: now) {
                if let revisit { work.revisit(at: revisit) }
            } else if let service = work.store.services[id] {
                work.consider(service)
            }
        }
        work.recordHandOvers()
        if let next = work.store.nextRevisit { work.revisit(at: next) }
        // A task that no longer fits may have to wait for its turn to stop.
        let crowded: [ObjectID] = work.unfit.compactMap { work.store.tasks[$0]?.nodeID }
        if !work.draft.isFull { work.draft.settleNodes(except: crowded) }
        work.draft.remember(slots: work.memory)
        work.reap()
        (draft, generator) = (work.draft, work.generator)
        return work.revisitAt
    }
}

extension Workspace {
    /// Reconciles one service, and remembers when there was nothing to do.
    mutating func consider(_ stored: Service) {
        let before = draft.changes
        var service = stored
        PolicySet(store).imposeRules(on: &service)
        if service.spec.isOneOff { followParent(&service) }
        if service.spec.isReleaseJob { followDeadline(&service) }
        if service.spec.isOneOff || service.imposedRules != stored.imposedRules { draft.put(.service(service)) }
        begin(service)
        awaitsOtherService = service.spec.isOneOff
        let now = now
        wakeSlots(of: service) { $0.due(at: now) }
        var watchesNodes = true
        let revisit = collectingRevisit { work in
            if !service.spec.isJob { work.resumeTasks(of: service.forSlots) }
            work.assignRoles(of: service)
            guard work.reconcileVolumes(of: service), work.refreshOptions(of: service),
                work.refreshQuarantine(of: service), work.refreshSidecarNeeds(of: service),
                let redated = work.redated(service), let dated = work.recordingSlotNodes(of: redated)
            else { return work.revisit(at: work.now) }
            defer {
                if !work.draft.isFull, work.store.services[stored.id] == stored {
                    watchesNodes = work.restSlots(of: stored)
                }
            }
            guard service.runLog == nil else { return work.reconcileRuns(of: dated) }
            guard !service.spec.isReleaseJob else { return work.reconcileReleaseJob(dated) }
            if service.spec.isJob { work.reconcileJob(dated) } else { work.reconcileService(dated) }
            work.cutHistory(of: dated)
            if service.spec.isOneOff { work.removeIfExpired(dated) }
        }
        if draft.changes == before, !draft.isFull, !awaitsOtherService {
            draft.settle(service.id, until: revisit, watchesNodes: watchesNodes)
        } else {
            draft.unsettle(service.id)
        }
    }

    mutating func reconcileService(_ stored: Service) {
        guard followRelease(of: stored) else { return }
        reviewMoves(of: stored)
        releasePorts(of: stored)
        advanceReplacements(of: advanceCanary(store.services[stored.id] ?? stored), allowsHandover: false)
        guard let service = store.services[stored.id]?.forSlots, !draft.isFull else { return revisit(at: now) }
        if service.spec.isSidecar { followPartners(service) } else { evict(service) }
        restart(service)
        updateProgress(service)
        guard let service = store.services[service.id]?.forSlots else { return }
        if service.spec.isSidecar {
            joinPartners(service)
        } else if service.spec.isGlobal {
            fillNodes(service)
        } else {
            scale(service)
        }
        advanceReplacements(of: service, allowsHandover: true)
        promote(service, to: .running)
        startMoves(of: service)
        handOverWithoutSidecar(in: service)
        plannedServices.insert(service.id)
    }

    /// Replaces tasks whose node is lost, draining or no longer fits; a global service's are only stopped.
    mutating func evict(_ service: Service) {
        // A node that suits the service suits all of its tasks, so it is checked once.
        var isSuitable: [ObjectID: Bool] = [:]
        for slot in sortedSlots(of: service) {
            for task in slot.current where !task.isStopped && !tasksAwaitingMove.contains(task.id) {
                guard !task.isHeld || store.mutations.contains(.stopsQuarantinedTask) else { continue }
                if let id = task.nodeID, !unfit.contains(task.id), task.evictionDeadline == nil {
                    let placement = service.spec.taskTemplate.placement
                    let suits = isSuitable[id] ?? store.nodes[id].map {
                        $0.status.state == "ready" && $0.mayKeepTasks && $0.satisfies(placement)
                    }
                    isSuitable[id] = suits
                    if suits == true { continue }
                }
                let isUnfit = violatesPlacement(task, service) || unfit.contains(task.id)
                guard mustLeaveNode(task) || isUnfit || task.evictionDeadline != nil else { continue }
                guard !draft.isFull else { return revisit(at: now) }
                if !isUnfit, replaceBeforeEvicting(task, in: slot, of: service) { continue }
                let node = store.nodes[task.nodeID ?? ""]
                let cause: StopCause = node?.cannotStop(task) != false ? .nodeLost : isUnfit ? .misplacement : .drain
                guard requestStop(task, for: cause, deadline: NodeDrain.deadline(of: task, on: node)) else { continue }
                if isUnfit, !service.spec.isGlobal, let stopped = store.tasks[task.id] {
                    draft.put(.task(stopped.noLongerMeetingConstraints))
                }
                if !service.spec.isGlobal, !slot.tasks.contains(where: { store.tasks[$0.id]?.isCurrent == true }) {
                    createTask(of: service, in: slot.key, desired: .ready)
                }
            }
        }
    }

    /// Replaces tasks that ended by themselves, as the restart policy says.
    mutating func restart(_ service: Service) {
        for slot in sortedSlots(of: service) {
            for task in slot.current where task.isStopped {
                guard !draft.isFull else { return revisit(at: now) }
                // A task that failed while it was being prepared still owes the delay before it was due.
                if let due = task.startAfter, due > now {
                    revisit(at: due)
                    continue
                }
                requestStop(task, for: .ended)
                let hasSuccessor = slot.current.contains { $0.id != task.id && !$0.isStopped }
                // With start-first, a slot's old and new task can end together. They get one replacement.
                guard !hasSuccessor, task.id == slot.current.last?.id, isOpen(slot.key) else { continue }
                // A task that could not be prepared passes its restart attempt on to the version that it falls back to.
                let fallback = fallbackVersion(after: task, in: slot, of: service)
                guard fallback != nil || RestartDecision.shouldRestart(task, in: slot, spec: service.spec) else {
                    continue
                }
                guard task.status.isInterrupted != true else {
                    // Without a start time, the new task counts as no restart attempt.
                    createTask(of: service, in: slot.key, desired: .ready)
                    continue
                }
                // A lost task is replaced without the policy's delay: nothing is gained by waiting.
                let backoff = mustLeaveNode(task) ? nil : RestartBackoff.delay(after: task, spec: service.spec)
                let delay = mustLeaveNode(task) ? .zero : backoff ?? service.spec.taskTemplate.restartDelay
                let next = fallback ?? service
                createTask(of: next, in: slot.key, desired: .ready, startAfter: now + delay, backoff: backoff)
            }
        }
    }

    /// Lets prepared tasks start once their delay is over and the tasks before them have stopped.
    mutating func promote(_ service: Service, to state: TaskState) {
        for slot in sortedSlots(of: service) where !awaitsPartner(slot.key) {
            for task in slot.tasks where task.desiredState == .ready && !task.isStopped && !task.isStandby {
                let start = max(task.startAfter ?? .zero, .zero)
                if start > now {
                    revisit(at: start)
                    continue
                }
                if let wait = StopWait(of: task, among: slot.tasks, in: store), wait.lasts(at: now) {
                    if let deadline = wait.deadline { revisit(at: deadline) } else { awaitsOtherService = true }
                    continue
                }
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                self.start(task, toCompletion: state == .complete)
            }
        }
    }

    /// Brings the number of a replicated service's slots to what is asked for.
    mutating func scale(_ service: Service) {
        let count = slots(of: service).values.count { $0.isFilled(under: service.spec) }
            + (memory[service.id]?.filledCount ?? 0)
        let wanted = Int(clamping: service.spec.replicas)
        let allowed = slotCount(of: service, requested: service.spec.replicas)
        if count > wanted { wakeSlots(of: service) }
        let filled = slots(of: service).values.filter { $0.isFilled(under: service.spec) }
        if count < allowed {
            let resting = memory[service.id]?.resting.compactMap { $0.value.isFilled ? $0.key : nil } ?? []
            let taken = Set(filled.map(\.key) + resting)
            for number in store.freeSlotNumbers(of: service, allowed - count, taken: taken) {
                guard !draft.isFull else { return revisit(at: now) }
                createTask(of: service, in: .number(number), desired: .ready)
            }
        }
        guard count > wanted else { return }
        let single = store.volumes.mounts(of: service.id).first { $0.hasOneSlot && $0.isWritable && !$0.isPerSlot }
        let dataNode = single.flatMap { store.volumes[$0.name(inSlot: 1)]?.node }
        let leaving = ScaleDown(service: service, nodes: store.nodes, dataNode: dataNode).victims(among: filled)
        if let stored = store.services[service.id] {
            guard draft.accepts(.service, service.id) else { return revisit(at: now) }
            let keys = leaving.map(\.key)
            draft.put(.service(store.notingLastSlots(keys, in: volumeNodes.storing(keys, in: stored))))
        }
        let cause: StopCause = wanted > 0 ? .scaleDown : .scaleToZero
        // The worst go first, so that the best is the one that stays if it is the last to serve.
        for victim in leaving.reversed().filter({ !$0.hasPrimary }) + leaving.filter(\.hasPrimary) {
            guard victim.live.allSatisfy({ mayStop($0, for: cause) }) else { continue }
            for task in victim.tasks {
                guard draft.accepts(.task, task.id) else { return revisit(at: now) }
                requestStop(task, for: cause, removing: true)
            }
        }
    }

    /// Gives each eligible node its task of a global service.
    mutating func fillNodes(_ service: Service) {
        let all = slots(of: service)
        for case .node(let id) in memory[service.id]?.awake.sorted() ?? [] {
            guard let node = store.nodes[id], node.mayKeepTasks, node.spec.availability == "active",
                all[.node(id)]?.isFilled(under: service.spec) != true,
                node.satisfies(service.spec.taskTemplate.placement)
            else { continue }
            guard !draft.isFull else { return revisit(at: now) }
            createTask(of: service, in: .node(node.id), desired: .ready)
        }
    }
}
