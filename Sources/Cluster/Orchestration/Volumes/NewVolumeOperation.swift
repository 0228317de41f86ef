package import Store
package import SwarmCore
package import SwarmModel

/// Makes the operations that the planner and users' requests start, or says why one cannot start.
package struct NewVolumeOperation {
    private let id: ObjectID
    private let cause: String
    private let store: ObjectStore
    private let now: Timestamp

    /// `cause` is nil for a user's request.
    package init(id: ObjectID, cause: String?, in store: ObjectStore, at now: Timestamp) {
        (self.id, self.cause, self.store, self.now) = (id, cause ?? VolumeOperation.requested, store, now)
    }

    /// Moves those of the group's volumes that are not on the target. The caller has checked that the target suits.
    package func move(_ group: VolumeGroup, to target: ObjectID) throws(SwarmError) -> VolumeOperation {
        try requireIdle(group.volumes.map(\.name))
        let moving: [TrackedVolume] = group.volumes.filter { $0.node != target && store.isBinding($0) }
        guard !moving.isEmpty else { throw SwarmError(.conflict, "it is on that node already") }
        for volume in moving { try requireData(volume) }
        return try operation(.move, moving.map(VolumeOperation.Item.init), on: target, stopping: group.tasks)
    }

    /// Saves the volume, and at the same moment the others of its group, unless the backup is a command's output.
    package func backup(
        _ volume: TrackedVolume, in group: VolumeGroup, _ settings: VolumeBackupSettings
    ) throws(SwarmError) -> VolumeOperation {
        try requireTarget(settings.target)
        try requireData(volume)
        let saved: [TrackedVolume] =
            settings.mode == .command
            ? [volume] : group.volumes.filter { $0.node == volume.node && $0.hasData && !$0.isMissing }
        guard saved.contains(where: { $0.name == volume.name }) else {
            throw SwarmError(.conflict, "volume \(volume.name) has no data yet. Try again once its task runs")
        }
        try requireIdle(saved.map(\.name))
        var backup: VolumeOperation = try operation(
            .backup, saved.map(VolumeOperation.Item.init), on: volume.node ?? "",
            stopping: settings.mode == .stop ? group.tasks : [])
        backup.backup = settings
        return backup
    }

    /// The caller has checked that the node suits the volume's services.
    package func restore(
        _ name: String, from source: VolumeOperation.Restore, on node: ObjectID, stack: String?
    ) throws(SwarmError) -> VolumeOperation {
        if let target = source.target { try requireTarget(target) }
        try requireIdle([name])
        let item: VolumeOperation.Item =
            store.volumes[name].map(VolumeOperation.Item.init) ?? .init(name: name, source: nil, copy: nil)
        let holders: [SwarmTask] = store.volumes[name].map(VolumeWriters(store).holders(of:)) ?? []
        var restore: VolumeOperation = try operation(.restore, [item], on: node, stopping: holders)
        (restore.restore, restore.stack) = (source, restore.stack ?? stack)
        // Those that wait for lost data are to run afterwards too.
        restore.runningServices = Set(store.followers(ofVolume: name).map(\.service)).sorted()
        return restore
    }

    /// Without a node, it runs on the volume's own, or else on any that the service may use.
    package func verification(
        of source: VolumeOperation.Restore, _ settings: VolumeVerification, on asked: ObjectID?
    ) throws(SwarmError) -> VolumeOperation {
        try requireTarget(source.target ?? "")
        guard let service = store.services[settings.service] else { throw SwarmError(.notFound, "its service is gone") }
        guard store.volumes.activeVerification(of: source.volume) == nil else {
            throw SwarmError(
                .conflict, "a verification is under way. Wait for it, or run `swarmctl volume cancel \(source.volume)`")
        }
        // The node gets the service's secrets.
        let usable: [ObjectID] = store.nodes.sorted.filter { node in
            node.status.state == "ready" && node.spec.availability != "drain" && asked ?? node.id == node.id
                && node.satisfies(service.spec.taskTemplate.placement)
        }.map(\.id)
        guard let node = usable.first(where: { $0 == store.volumes[source.volume]?.node }) ?? usable.first else {
            throw SwarmError(
                .conflict,
                "it needs a node that is ready, is not drained, and meets the constraints of \(service.spec.name)")
        }
        let others: [String] = store.trackedVolumes(of: service, slot: settings.slot)
            .filter { $0 != source.volume && store.volumes[$0]?.slot == nil }
        let items: [VolumeOperation.Item] = ([source.volume] + others).map { .init(name: $0, source: nil, copy: nil) }
        var verification: VolumeOperation = try operation(.verify, items, on: node, stopping: [])
        (verification.restore, verification.verification) = (source, settings)
        return verification
    }

    private func operation(
        _ action: VolumeOperation.Action, _ items: [VolumeOperation.Item], on node: ObjectID, stopping: [SwarmTask]
    ) throws(SwarmError) -> VolumeOperation {
        var operation = VolumeOperation(id: id, action, volumes: items, node: node, cause: cause, startedAt: now)
        let holders: [SwarmTask] = action == .move ? VolumeWriters(store).holders(of: operation) : []
        if let held = (stopping + holders).first(where: \.isHeld) {
            throw SwarmError(.conflict, "task \(held.displayName) is quarantined, and must not stop. Release it first")
        }
        let stacks: Set<String?> = Set(items.map { store.volumes[$0.name]?.stack })
        operation.stack = stacks.count == 1 ? stacks.first ?? nil : nil
        let running: [ObjectID] = stopping.filter { $0.status.state >= .starting }.compactMap(\.serviceID)
        operation.runningServices = Set(running).sorted()
        return operation
    }

    package func requireIdle(_ names: [String]) throws(SwarmError) {
        guard store.volumes.survey == nil else {
            throw SwarmError(.conflict, "not all nodes have reported their volumes since the restore. Try again soon")
        }
        for name in names {
            guard let other = store.volumes.activeOperation(on: name) else { continue }
            throw SwarmError(
                .conflict,
                "a \(other.action.rawValue) of volume \(name) is under way. Wait for it, or run "
                    + "`swarmctl volume cancel \(name)`")
        }
    }

    private func requireTarget(_ name: String) throws(SwarmError) {
        guard store.resource(ofKind: BackupTarget.kind, named: name) == nil else { return }
        throw SwarmError(.notFound, "there is no backup target \(name). Add it with `swarmctl volume target add`")
    }

    private func requireData(_ volume: TrackedVolume) throws(SwarmError) {
        guard store.isBinding(volume) else {
            throw SwarmError(.conflict, "volume \(volume.name) has no data yet: no task has started on it")
        }
        guard volume.isMissing || store.nodes[volume.node ?? ""]?.status.state != "ready" else { return }
        let state: String = volume.isMissing ? "is gone from" : "is on a node that is not ready,"
        throw SwarmError(
            .conflict,
            "volume \(volume.name) \(state) \(volume.hostname). Bring the data back, or run "
                + "`swarmctl volume restore \(volume.name)`")
    }
}

extension VolumeOperation.Item {
    fileprivate init(_ volume: TrackedVolume) { self.init(name: volume.name, source: volume.node, copy: volume.copy) }
}
