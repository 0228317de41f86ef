import HashTreeCollections
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Decides which slots later plans may skip.
///
/// A slot rests if a whole pass has looked at it, and only its own tasks, their nodes, their sidecars or partner, its
/// service or its timer can give it more to do. ``SlotMemory`` wakes it for those, also for changes of this pass. A
/// step that makes a slot wait for anything else must keep it awake here.
extension Workspace {
    /// Returns whether the service can depend on a node on which it has no task.
    mutating func restSlots(of service: Service) -> Bool {
        let awake: AwakeSlots = awakeSlots(of: service)
        let (spec, options): (ServiceSpec, ServiceOptions) = (service.spec, service.spec.options)
        let isReadWhole: Bool =
            service.canary != nil || service.pendingRelease != nil || options.hasPrimaryProbe || options.rebalance
            || service.placementState?.isRebalanceRequested == true
        var watchesNodes: Bool =
            isReadWhole || spec.isGlobal || spec.isSidecar || options.backupTarget != nil
            || service.updateStatus?.isInProgress == true || service.placementState?.moveFailures != nil
        let mayRest: Bool = !isReadWhole && service.runLog == nil && !spec.isOneOff
        let mounts: [VolumeMount] = spec.isGlobal ? [] : store.volumes.mounts(of: service.id)
        let tasks = Dictionary(grouping: awake.tasks) { SlotKey($0, isGlobal: spec.isGlobal) }
        for key in memory[service.id]?.awake ?? [] {
            let (own, slot): ([SwarmTask], Slot?) = (tasks[key] ?? [], awake.slots[key])
            guard own.allSatisfy({ isQuiet($0, of: service) }), slot?.isBeingReplaced != true,
                mounts.isEmpty || isBesideData(own, of: service)
            else {
                watchesNodes = true
                continue
            }
            guard mayRest, !own.contains(where: { dependsOnVolumes($0, of: service, mounts) }) else { continue }
            let rest: RestingSlot? = slot.flatMap { resting($0, of: service) }
            if rest != nil || slot == nil { memory[service.id]?.rest(key, as: rest) }
        }
        forgetAwakeSlots()
        if let time = memory[service.id]?.nextTimer { revisit(at: time) }
        return watchesNodes
    }

    /// Whether the task waits for no other slot, and no other slot's plan has to see it.
    private func isQuiet(_ task: SwarmTask, of service: Service) -> Bool {
        guard task.isResumable != true, task.isHandingOver != true, task.assignedRole == nil,
            task.isCanary != true || !task.isCurrent
        else { return false }
        guard !task.isStopped else { return service.spec.isJob || !task.isCurrent }
        guard task.status.roleReport == nil, task.quarantine == nil, task.volumeWait == nil else { return false }
        guard task.isCurrent else { return task.devices == nil }
        guard task.evictionDeadline == nil, !task.isStandby, !task.lacksRequiredPorts, !unfit.contains(task.id),
            !task.lacksRoomBesidePredecessor
        else { return false }
        guard let id = task.nodeID else { return true }
        return store.nodes[id].map { $0.status.state == "ready" && $0.mayKeepTasks } == true
            && !violatesPlacement(task, service)
    }

    /// Whether a slot's volumes depend on no node but that of its task.
    private func isBesideData(_ tasks: [SwarmTask], of service: Service) -> Bool {
        let live: [SwarmTask] = tasks.filter(\.isLive)
        let names: [String] =
            store.trackedVolumes(of: service, slot: tasks.first?.slot ?? 0)
            + live.flatMap { $0.volumeClaims ?? [] }.map(\.name)
        return live.allSatisfy { $0.status.state >= .assigned }
            && names.compactMap { store.volumes[$0] }.allSatisfy { record in
                record.moveFailure == nil && live.allSatisfy { $0.nodeID == record.node }
            }
    }

    /// The records of volumes wake services, but no slots.
    private func dependsOnVolumes(_ task: SwarmTask, of service: Service, _ mounts: [VolumeMount]) -> Bool {
        guard task.volumeClaims == nil, !store.volumes.slots.has(service.id) else { return true }
        let keepsUnnamed: Bool = !service.spec.isJob && task.status.mounts?.contains(where: \.needsKeeping) == true
        if keepsUnnamed || !task.writtenFolders(of: service).isEmpty { return true }
        guard !mounts.isEmpty else { return false }
        // A spread replica may take its copy along once another node has room.
        if task.isLive, task.nodeID == nil, task.volumeNode != nil { return true }
        return mounts.contains(where: \.hasOneSlot)
            || task.isLive && store.volumeMounts(of: service, in: task.spec).contains(where: \.hasOneSlot)
    }

    /// Nil if the slot has to stay awake.
    private mutating func resting(_ slot: Slot, of service: Service) -> RestingSlot? {
        var timers: [Timestamp] = slot.tasks.compactMap { Redirection.expiry(of: $0, at: now) }
        guard !service.spec.isJob else {
            let isDone: Bool = slot.tasks.contains {
                $0.status.state == .complete && $0.jobIteration == service.jobStatus?.jobIteration
            }
            return isDone && slot.tasks.allSatisfy(\.isStopped) ? RestingSlot(isFilled: true, until: timers.min()) : nil
        }
        for task in slot.live where task.desiredState == .ready && !awaitsPartner(slot.key) {
            let start: Timestamp? =
                task.startAfter.flatMap { $0 > now ? $0 : nil }
                ?? StopWait(of: task, among: slot.tasks, in: store)?.deadline
            guard let start, start > now else { return nil }
            timers.append(start)
        }
        var rest = RestingSlot(isFilled: slot.isFilled(under: service.spec), until: timers.min())
        guard let status = service.updateStatus, status.isInProgress else { return rest }
        let updated = UpdatedSlot(slot, since: status.startedAt ?? now) { isCurrentVersion($0, of: service) }
        guard isMovable(updated) else { return rest }
        rest.update = standing(of: updated, in: service)
        return rest.update == nil ? nil : rest
    }
}
