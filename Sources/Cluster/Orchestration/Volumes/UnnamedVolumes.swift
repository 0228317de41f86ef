import Store
import SwarmCore
import SwarmModel

/// Makes the unnamed volumes that hold data their slots' own, and releases them when their slots end.
extension Workspace {
    /// Named volumes get the remaining records. An unnamed one without a record becomes an old copy with its task.
    private static var recordLimit: Int { TrackedVolume.maximumCount - 1000 }

    mutating func trackUnnamedVolumes(of holder: SlotHolder, in service: Service) {
        let task: SwarmTask = holder.task
        guard !service.spec.isJob, !service.spec.isSidecar, let node = task.nodeID.flatMap({ store.nodes[$0] }),
            task.desiredState != .remove || !service.spec.isGlobal && service.spec.replicas == 0
        else { return }
        let found: [MountFinding] = holder.findings.filter { $0.place == .unnamed }
        var taken: Set<String> = []
        for record in unnamedVolumes(inSlotOf: task, of: service) {
            let successor: MountFinding? = found.first { $0.path == record.slot?.path }
            // A rollback needs the volume that the present version does not use.
            let isOutdated: Bool = successor.map { $0.source != record.name } ?? !service.differsFromPrevious
            if isOutdated && task.isLive && task.status.state == .running && !hasUser(record, besides: task)
                || record.isMissing && service.spec.isGlobal
            {
                release(record)
            } else if let path = record.slot?.path {
                taken.insert(path)
            }
        }
        for finding in found where finding.needsKeeping && !taken.contains(finding.path) {
            track(finding, of: task, on: node, in: service)
        }
        let own: [TrackedVolume] = store.slotVolumes(of: service, slot: task.slot, on: node.id, in: task.spec)
        let used: [TrackedVolume] = own.filter { record in
            record.node == node.id && !task.claims(record.name) && found.contains { $0.source == record.name }
        }
        if !task.isStopped { add(used.map(\.claim), to: task.id) }
        // These were placed before the leader knew of the data, and would start without it.
        for other in holder.others where other.volumeWait == nil {
            let needed: [TrackedVolume] = store.slotVolumes(of: service, slot: other.slot, on: node.id, in: other.spec)
            guard needed.contains(where: { !other.claims($0.name) && $0.slot?.namedVolume == nil && $0.isFor(other) })
            else { continue }
            if other.isReplacing { endReplacement(by: other, as: .cancelled) }
            replaceAtOnce(store.tasks[other.id] ?? other, of: service)
        }
    }

    /// A service that is scaled to 0 keeps its slots' volumes.
    mutating func releaseEndedSlots(of service: Service) {
        guard store.volumes.slots.has(service.id), service.spec.isGlobal || service.spec.replicas > 0 else { return }
        var filled: Set<Int?> = []
        var used: Set<Int?> = []
        store.forEachTask(ofService: service.id) { task in
            if task.desiredState != .remove { filled.insert(task.slot) }
            if task.desiredState != .remove || !task.isStopped { used.insert(task.slot) }
        }
        for record in unnamedVolumes(of: service.id) where !draft.isFull {
            let hasEnded: Bool =
                service.spec.isGlobal
                ? record.node.map(store.nodes.contains) != true
                : filled.count >= service.spec.replicas && !used.contains(record.slot?.slot)
            if hasEnded { release(record) }
        }
    }

    /// Releases the volumes of removed services, and forgets the released ones that no node can set aside.
    mutating func releaseUnownedVolumes() {
        for id in store.volumes.slots.owners.filter({ !store.services.contains($0) }).sorted() {
            for record in unnamedVolumes(of: id) where !draft.isFull { release(record) }
        }
        for name in store.volumes.slots.released where !draft.isFull {
            guard let record = store.volumes[name] else { continue }
            if record.isMissing || record.node.map(store.nodes.contains) != true { draft.removeVolume(name) }
        }
    }

    mutating func add(_ claims: [VolumeClaim], to id: ObjectID) {
        guard !claims.isEmpty, var task = store.tasks[id] else { return }
        task.volumeClaims = (task.volumeClaims ?? []) + claims
        draft.put(.task(task))
    }

    private mutating func track(_ finding: MountFinding, of task: SwarmTask, on node: Node, in service: Service) {
        let stored: TrackedVolume? = store.volumes[finding.source]
        let limit: Int = finding.database == nil ? Self.recordLimit : TrackedVolume.maximumCount
        // After `swarm restore`, the node may have reported the volume before its task.
        guard stored?.slot == nil, stored != nil || store.volumes.count < limit,
            TrackedVolume.isValidName(finding.source)
        else { return }
        guard store.hasUpgradedNodes else { return awaitsOtherService = true }
        let copy = VolumeCopy(id: task.id)
        var record: TrackedVolume =
            stored ?? TrackedVolume(name: finding.source, stack: nil, copy: copy, origin: .existing)
        if stored == nil { record.replaceCopy(with: copy, origin: .existing, on: node, hasData: true) }
        record.stack = service.spec.labels?[StackLabel.namespace]
        record.slot = SlotMount(of: service, slot: task.slot ?? SlotMount.onEachNode, path: finding.path)
        record.slot?.enclosingSource = task.spec.containerSpec?.source(around: finding.path)
        record.database = finding.database
        record.append(service.spec.name, to: \.services)
        draft.put(record)
    }

    private mutating func release(_ stored: TrackedVolume) {
        guard store.volumes.activeOperation(on: stored.name) == nil else { return }
        var record: TrackedVolume = stored
        record.slot?.isReleased = true
        draft.put(record)
    }

    /// Whether a task that is stopping still has the volume.
    private func hasUser(_ record: TrackedVolume, besides task: SwarmTask) -> Bool {
        record.node.map { VolumeWriters(store).claiming(record.name, on: $0).contains { $0.id != task.id } } ?? false
    }

    private func unnamedVolumes(of service: ObjectID) -> [TrackedVolume] {
        store.volumes.slots.names(of: service).compactMap { store.volumes[$0] }.filter { $0.slot?.namedVolume == nil }
    }

    /// A spec without mounts would get all of them.
    private func unnamedVolumes(inSlotOf task: SwarmTask, of service: Service) -> [TrackedVolume] {
        store.slotVolumes(of: service, slot: task.slot, on: task.nodeID, in: TaskSpec())
            .filter { $0.slot?.namedVolume == nil }
    }
}

extension MountFinding {
    /// A database has its volume from its first start, so that the loss of its node cannot come before its first write.
    var needsKeeping: Bool { place == .unnamed && (isWritten || database?.isCache == false) }
}

extension Service {
    fileprivate var differsFromPrevious: Bool {
        guard let former = previousSpec?.taskTemplate else { return true }
        return !spec.taskTemplate.hasSameImage(as: former) || !spec.taskTemplate.hasSameMounts(as: former)
    }
}
