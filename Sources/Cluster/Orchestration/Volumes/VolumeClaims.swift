import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Keeps a service's tasks and the records of its volumes in agreement.
extension Workspace {
    /// Runs before anything else changes the service's tasks. Returns false if the draft is full.
    mutating func reconcileVolumes(of service: Service) -> Bool {
        guard followFindings(of: service) else { return false }
        let hasMounts: Bool = !store.volumes.mounts(of: service.id).isEmpty || store.volumes.slots.has(service.id)
        var tasks: [SwarmTask] = awakeSlots(of: service).tasks.filter { hasMounts || $0.volumeClaims != nil }
        guard hasMounts || !tasks.isEmpty, !service.spec.isGlobal else { return true }
        tasks.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        for task in tasks {
            guard !draft.isFull else { return false }
            recordStart(of: task)
            guard let task = store.tasks[task.id], task.isLive, let slot = task.slot else { continue }
            let names: [String] = store.trackedVolumes(of: service, slot: slot, in: task.spec)
            for var record in names.compactMap({ store.volumes[$0] }) {
                let hasOutage: Bool = record.lossDelay != nil || record.keptUntil != nil || task.volumeWait != nil
                guard hasOutage || !record.separateServices.isEmpty || task.options.rescheduleAfter != nil else {
                    continue
                }
                record.separateServices.removeAll { $0 == service.spec.name }
                record = LossVerdict.noteOutage(of: record, in: store, at: now)
                if let end = record.keptUntil, end < Timestamp(nanoseconds: .max) { revisit(at: end) }
                draft.put(record)
            }
            if task.volumeWait == .arriving || task.isReplacing && task.replacement?.reason == .volume {
                followMove(task, names, of: service)
            } else if task.status.state < .assigned {
                for name in names { separateIfNeeded(service, from: name) }
                if let end = BystanderVolumes(of: task, in: store)?.delayEnd, end > now { revisit(at: end) }
            } else if store.volumes.survey == nil {
                // A one-off command adopts nothing, but must not go on with a copy that has been given up.
                let claimed: [String] = (task.volumeClaims ?? []).map(\.name).filter { store.volumes[$0] != nil }
                checkClaims(of: task, service.spec.isOneOff ? claimed : names, of: service, among: tasks)
            }
        }
        // A move asks for a hand-over when other services' tasks are prepared.
        if tasks.contains(where: { $0.isLive && $0.status.roleReport != nil }), !store.volumes.activeOperations.isEmpty
        {
            awaitsOtherService = true
        }
        recordRoles(of: service, tasks)
        planRestores(of: service, tasks)
        return planMoves(of: service) && planBackups(of: service)
    }

    /// The node reports it too, but may be lost before that.
    mutating func recordStart(of task: SwarmTask) {
        guard task.hasStarted else { return }
        for claim in task.volumeClaims ?? [] {
            guard var record = store.volumes[claim.name], record.copy == claim.copy, !record.hasData,
                hasStarted(task, on: claim.name)
            else { continue }
            record.hasData = true
            draft.put(record)
        }
    }

    /// A volume that only sidecars mount does not exist before one of them has started.
    private mutating func hasStarted(_ task: SwarmTask, on name: String) -> Bool {
        guard task.hasStarted, let service = store.services[task.serviceID ?? ""] else { return task.hasStarted }
        guard store.volumes.mounts(of: service.id).last?.sidecar != nil else { return true }
        let users: [ObjectID?] = mounts(of: name, task, of: service).map(\.sidecar)
        guard !users.isEmpty, !users.contains(nil) else { return true }
        // A sidecar's start need not bring its partner up for a plan.
        awaitsOtherService = true
        return store.sidecars(ofTask: task.id).contains { sidecar in
            sidecar.hasStarted && users.contains(sidecar.serviceID)
                && sidecar.spec.containerSpec?.mounts
                    == store.services[sidecar.serviceID ?? ""]?.spec.taskTemplate.containerSpec?.mounts
        }
    }

    /// Lets a task start once its data has arrived, or gives it up if its move has failed.
    private mutating func followMove(_ task: SwarmTask, _ names: [String], of service: Service) {
        // The slot may have got a volume of its own since the task was placed.
        let lacksVolume: Bool = names.compactMap { store.volumes[$0] }.contains {
            task.nodeID != nil && $0.slot != nil && $0.isFor(task) && !task.claims($0.name)
        }
        if !lacksVolume, let claims = task.volumeClaims,
            claims.allSatisfy({ store.volumes[$0.name]?.copy == $0.copy })
        {
            var arrived: SwarmTask = task
            (arrived.volumeWait, arrived.updatedAt) = (nil, now)
            return draft.put(.task(arrived))
        }
        let moves: [VolumeOperation] = names.compactMap(store.volumes.activeOperation(on:))
            .filter { $0.action == .move }
        let isAwaited: Bool = moves.contains { move in task.volumeClaims?.contains { $0.copy.id == move.id } ?? true }
        // One without a node goes wherever the data is by now, unless its predecessor still runs there.
        guard !isAwaited || lacksVolume,
            task.nodeID != nil || store.tasks[task.replacement?.predecessor ?? ""]?.isLive == true
        else { return }
        if task.isReplacing { endReplacement(by: task, as: .cancelled) }
        replaceAtOnce(task, of: service)
    }

    private mutating func checkClaims(
        of task: SwarmTask, _ names: [String], of service: Service, among tasks: [SwarmTask]
    ) {
        guard let node = store.nodes[task.nodeID ?? ""], !node.cannotStop(task) || task.volumeClaims != nil else {
            return
        }
        let wanted: Set<String> = Set(names)
        var claims: [VolumeClaim] = (task.volumeClaims ?? []).filter {
            wanted.contains($0.name) || mayUse($0.name, task, of: service)
        }
        let held: [String: [VolumeClaim]] = Dictionary(grouping: claims, by: \.name)
        var elsewhere: Set<String>?
        for name in names {
            let claim: VolumeClaim? = held[name]?.first
            if let claim, let record = store.volumes[name] {
                guard record.copy != claim.copy || record.node != node.id else { continue }
                return replaceAtOnce(task, of: service)
            }
            guard store.volumes[name]?.slot == nil, !isApart(fromDataOfSidecar: name, task, of: service) else {
                continue
            }
            if readsEmptyTwin(of: name, task, of: service) { return replaceAtOnce(task, of: service) }
            // After a scale-down or an upgrade, it may not be clear yet which node's copy goes on.
            elsewhere = elsewhere ?? volumes(of: tasks, of: service, outside: node)
            let isSplit: Bool = elsewhere?.contains(name) == true
            if !isSplit, hasLeftData(of: name, on: node, service) { return replaceAtOnce(task, of: service) }
            guard !isSplit, let record = adopt(name, from: task, on: node, of: service) else { continue }
            if claim == nil { claims.append(record.claim) }
        }
        guard claims != task.volumeClaims ?? [] else { return }
        var claimed: SwarmTask = task
        claimed.volumeClaims = claims.isEmpty ? nil : claims
        draft.put(.task(claimed))
    }

    private func volumes(of tasks: [SwarmTask], of service: Service, outside node: Node) -> Set<String> {
        let others: [SwarmTask] = tasks.filter { $0.isLive && $0.nodeID ?? node.id != node.id }
        return Set(others.flatMap { store.trackedVolumes(of: service, slot: $0.slot ?? 0, in: $0.spec) })
    }

    /// The mounts of one volume in the task's version of the service.
    private func mounts(of name: String, _ task: SwarmTask, of service: Service) -> [VolumeMount] {
        let isPresent: Bool = task.spec.hasSameMounts(as: service.spec.taskTemplate)
        guard !isPresent else { return store.volumes.users(of: name, in: service.id).map(\.mount) }
        return store.volumeMounts(of: service, in: task.spec).filter { $0.matches(name) }
    }

    /// False once the sidecar for which the task has claimed the volume has gone, or mounts another one.
    private mutating func mayUse(_ name: String, _ task: SwarmTask, of service: Service) -> Bool {
        if !mounts(of: name, task, of: service).isEmpty { return true }
        let hasOldSidecar: Bool = store.sidecars(ofTask: task.id).contains { sidecar in
            !sidecar.isStopped
                && store.services[sidecar.serviceID ?? ""]?.spec.taskTemplate.meansSame(as: sidecar.spec) != true
        }
        // The end of a removed service's task brings no other service up for a plan.
        if hasOldSidecar { awaitsOtherService = true }
        return hasOldSidecar
    }

    /// A new sidecar waits for data that is on another node. Its partner neither stops for that data, nor gives it up.
    private func isApart(fromDataOfSidecar name: String, _ task: SwarmTask, of service: Service) -> Bool {
        guard let record = store.volumes[name], record.hasData, record.node != task.nodeID else { return false }
        return mounts(of: name, task, of: service).allSatisfy { $0.sidecar != nil }
    }

    /// Tasks that only read a volume may have been placed before its writer. A single one may read a copy that a user
    /// has filled, unless the volume stands for a project's path.
    private func readsEmptyTwin(of name: String, _ task: SwarmTask, of service: Service) -> Bool {
        guard let record = store.volumes[name], record.node != task.nodeID else { return false }
        let isOfProject: Bool =
            task.spec.containerSpec?.mounts?.contains { $0.source == name && $0.isProjectVolume } == true
        guard service.volumeSharing == .together || isOfProject, store.isBinding(record) else { return false }
        return !mounts(of: name, task, of: service).contains(where: \.isWritable)
            && !store.isKeptApart(service, from: record)
    }

    /// Whether a scale-down has left the service's only task on another node's copy. The recorded one is not given up.
    private func hasLeftData(of name: String, on node: Node, _ service: Service) -> Bool {
        guard let record = store.volumes[name], record.hasData, record.node != node.id else { return false }
        let verdict = LossVerdict(of: record, in: store)
        return record.services.contains(service.spec.name)
            && (verdict.policy != .startEmpty || verdict.hold != nil && verdict.hold != .inReach)
    }

    /// Records the volume of a task that was placed without a record: by an earlier release, or as one of several
    /// writers. The task is never restarted for it. Returns nil if the record is about another node's data.
    private mutating func adopt(
        _ name: String, from task: SwarmTask, on node: Node, of service: Service
    ) -> TrackedVolume? {
        let first: VolumeCopy = task.volumeClaims?.first { $0.name == name }?.copy ?? VolumeCopy(id: task.id)
        let stack: String? = service.spec.labels?[StackLabel.namespace]
        var record: TrackedVolume =
            store.volumes[name] ?? TrackedVolume(name: name, stack: stack, copy: first, origin: .existing)
        if store.volumes[name] == nil {
            record.replaceCopy(with: first, origin: .existing, on: node, hasData: hasStarted(task, on: name))
            draft.noteMember(in: &record, for: task, of: service, on: node.id)
        } else if record.node != node.id {
            let writes: Bool = mounts(of: name, task, of: service).contains(where: \.isWritable)
            guard writes, store.volumes.activeOperation(on: name) == nil else { return nil }
            guard otherUsers(of: record, than: service).isEmpty else {
                record.append(service.spec.name, to: \.separateServices)
                draft.put(record)
                return nil
            }
            let next: VolumeCopy = record.copy.successor(id: task.id)
            record.replaceCopy(with: next, origin: .existing, on: node, hasData: hasStarted(task, on: name))
        }
        record.append(service.spec.name, to: \.services)
        draft.put(record)
        return record
    }

    /// A new service whose constraints keep it apart from a volume's users means another volume of the same name.
    private mutating func separateIfNeeded(_ service: Service, from name: String) {
        guard var record = store.volumes[name], store.isKeptApart(service, from: record) else { return }
        record.append(service.spec.name, to: \.separateServices)
        draft.put(record)
    }

    private func otherUsers(of record: TrackedVolume, than service: Service) -> [Service] {
        store.servicesUsingData(of: record).filter { $0.id != service.id }
    }
}
