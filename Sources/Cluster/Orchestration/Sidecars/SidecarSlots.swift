import HashTreeCollections
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// A sidecar has one slot for each live task of its partner. Restarts and updates work on those as on any others.
extension Workspace {
    /// Ends the tasks whose partners end, and passes quarantines on. Their node keeps the order of stopping.
    mutating func followPartners(_ service: Service) {
        let owner: ObjectID? = store.partner(of: service.spec)?.id
        for var task in awakeSlots(of: service).tasks.sorted(by: { $0.id < $1.id }) {
            guard draft.accepts(.task, task.id) else { return revisit(at: now) }
            let partner: SwarmTask? = store.tasks[task.partnerID ?? ""]
            let isKept: Bool = partner?.takesSidecars == true && partner?.serviceID == owner
            if !task.isStopped {
                task.quarantine = isKept ? partner?.quarantine?.inherited : nil
                if partner?.isAbandoned == true { task.isAbandoned = true }
                draft.put(.task(task))
            }
            if !isKept {
                if task.isReplacing { endReplacement(by: task, as: .cancelled) }
                requestStop(task, for: .partnerStopped, removing: partner?.desiredState ?? .remove == .remove)
            } else if service.spec.isStoppedSidecar {
                if task.isReplacing { endReplacement(by: task, as: .cancelled) }
                requestStop(task, for: .scaleToZero, removing: true)
            } else if partner?.desiredState == .ready, task.isLive, !isCurrentVersion(task, of: service) {
                // It has not started, so it needs no turn in the update.
                requestStop(task, for: .superseded)
            }
        }
    }

    mutating func joinPartners(_ service: Service) {
        guard let owner = store.partner(of: service.spec), !owner.spec.isSidecar, !service.spec.isStoppedSidecar
        else { return }
        let all: [SlotKey: Slot] = slots(of: service)
        for case .partner(let id) in memory[service.id]?.awake.sorted() ?? [] {
            guard let partner = store.tasks[id], partner.serviceID == owner.id, partner.takesSidecars,
                isOpen(.partner(id)), all[.partner(id)]?.isFilled(under: service.spec) != true
            else { continue }
            guard !draft.isFull else { return revisit(at: now) }
            createTask(of: service, in: .partner(partner.id), desired: .ready)
        }
    }

    /// The first sidecar that has failed beside the task. An update or a canary counts that against the task's version.
    func failedSidecar(of task: SwarmTask) -> SwarmTask? {
        guard task.sidecars != nil else { return nil }
        return store.sidecars(ofTask: task.id).filter {
            // A sidecar's own update answers for its replacements.
            $0.hasFailed && $0.status.isInterrupted != true && $0.replacement == nil && task.needsSidecar($0.serviceID)
                && $0.startAfter == nil
        }.min { $0.createdAt < $1.createdAt }
    }

    /// Whether the task is out of traffic for the update of a sidecar.
    func isReplacingSidecar(of task: SwarmTask) -> Bool {
        store.sidecars(ofTask: task.id).contains {
            $0.isLive && $0.handoverAt != nil && $0.runningSince == nil && !$0.options.sidecarIndependent
        }
    }

    /// Whether the slot is that of a sidecar whose partner may not start yet.
    func awaitsPartner(_ key: SlotKey) -> Bool {
        if case .partner(let id) = key { store.tasks[id]?.desiredState == .ready } else { false }
    }

    /// Tells the service's tasks which sidecars they have. Returns false if the rest must wait for the next plan.
    mutating func refreshSidecarNeeds(of service: Service) -> Bool {
        let all: [SidecarNeed] = store.sidecarNeeds(of: service) ?? []
        var changed: [SwarmTask] = []
        for task in awakeSlots(of: service).tasks {
            guard task.sidecars != nil || !all.isEmpty, task.isLive else { continue }
            let needs: [SidecarNeed] = task.status.state < .assigned ? all : all.compactMap { need($0, ofPlaced: task) }
            guard needs != task.sidecars ?? [] else { continue }
            changed.append(task)
            changed[changed.count - 1].sidecars = needs.isEmpty ? nil : needs
        }
        for task in changed.sorted(by: { $0.id < $1.id }) {
            guard draft.accepts(.task, task.id) else { return false }
            draft.put(.task(task))
        }
        return true
    }

    private func need(_ offered: SidecarNeed, ofPlaced task: SwarmTask) -> SidecarNeed? {
        let own: [SwarmTask] = store.sidecars(ofTask: task.id).filter { $0.serviceID == offered.serviceID }
        let isFinished: Bool = own.contains {
            $0.status.state == .complete && $0.spec.restartCondition != "any"
                && store.services[offered.serviceID]?.spec.taskTemplate.meansSame(as: $0.spec) == true
        }
        let known: SidecarNeed? = task.sidecars?.first { $0.serviceID == offered.serviceID }
        // A task that runs depends on a new sidecar only once that has run, or all tasks would stop serving at once.
        let isDue: Bool = task.takesSidecars && task.status.state < .starting || own.contains(where: \.isServing)
        guard !isFinished, known != nil || isDue else { return nil }
        var need: SidecarNeed = offered
        need.room = known?.room
        if known?.isIndependent == true, !isDue { need.isIndependent = true }
        // The room shrinks once no task of the sidecar needs it.
        let uses: [Resources?] = [offered.room] + own.filter { !$0.isStopped }.map(\.spec.resources?.reservations)
        for key in [\Resources.nanoCPUs, \Resources.memoryBytes] {
            let most: Int64 = uses.compactMap { $0?[keyPath: key] }.max() ?? 0
            if most < need.room?[keyPath: key] ?? 0 { need.room?[keyPath: key] = most }
        }
        // Such a run would never end, and would keep all later ones from starting.
        if task.jobIteration != nil, task.status.state < .starting, let spec = store.services[offered.serviceID]?.spec,
            let slot = Slot.group(own, isGlobal: false).values.first, RestartDecision.isRetired(slot, spec: spec),
            slot.newest?.runsVersion(of: spec) == true
        {
            need.hasFailed = true
        }
        return need
    }
}
