package import SwarmModel

/// A bystander is a task of a service with several slots that mounts a tracked volume's name. It runs on any node, and
/// has the swarm's copy only if that happens to be there.
extension ObjectStore {
    /// Those that must not run while the operation excludes tasks: they would write to its source, or keep a directory
    /// that it replaces. In the order of their IDs.
    package func bystanders(of operation: VolumeOperation) -> [SwarmTask] {
        var found: [ObjectID: SwarmTask] = [:]
        for name in operation.names {
            for user in volumes.users(of: name) where isBystander(user.mount, of: operation) {
                forEachTask(ofService: user.service) { task in
                    guard task.status.state >= .assigned, !task.status.state.isTerminal else { return }
                    if operation.involves(task.nodeID), !followsPartner(task, to: name) { found[task.id] = task }
                }
            }
        }
        return found.values.sorted { $0.id < $1.id }
    }

    /// The volume for which a pending bystander has to wait: until the new copy has taken its place.
    package func volumeAwaited(byBystander task: SwarmTask) -> String? {
        volumes.mounts(of: task.serviceID ?? "").first { mount in
            guard !mount.hasOneSlot else { return false }
            let name: String = mount.name(inSlot: task.slot ?? 0)
            guard !followsPartner(task, to: name) else { return false }
            if let operation = volumes.activeOperation(on: name) {
                return operation.excludesTasks && isBystander(mount, of: operation)
                    && (task.nodeID == nil || operation.involves(task.nodeID))
            }
            guard let record = volumes[name], record.origin == .staged, !record.isMissing else { return false }
            return nodes[record.node ?? ""]?.status.state == "ready" && task.nodeID ?? record.node == record.node
        }?.name(inSlot: task.slot ?? 0)
    }

    /// A volume from before the service was a sidecar, whose data is not on the node of this task.
    package func volumeLeftBehind(bySidecar task: SwarmTask) -> TrackedVolume? {
        guard let partner = task.partnerID.flatMap({ tasks[$0] }) else { return nil }
        return volumes.mounts(of: task.serviceID ?? "").compactMap { volumes[$0.name(inSlot: task.slot ?? 0)] }.first {
            record in
            record.hasData && !record.isExternal && record.node != task.nodeID
                && partner.volumeClaims?.contains { $0.name == record.name } != true
                && volumes.users(of: record.name).allSatisfy { $0.service != partner.serviceID || $0.mount.hasOneSlot }
                && followers(ofVolume: record.name).allSatisfy { $0.service == partner.serviceID }
        }
    }

    /// A sidecar mounts its partner's volume only after the partner has, and stops with it.
    private func followsPartner(_ task: SwarmTask, to name: String) -> Bool {
        guard let partner = task.partnerID.flatMap({ tasks[$0] }) else { return false }
        let isStopped: Bool = volumes.activeOperation(on: name)?.action != .backup || !partner.writableStorage.isEmpty
        return isStopped && partner.volumeClaims?.contains { $0.name == name } == true
    }

    private func isBystander(_ mount: VolumeMount, of operation: VolumeOperation) -> Bool {
        !mount.hasOneSlot && (mount.isWritable || operation.action != .backup)
    }
}

extension VolumeOperation {
    fileprivate func involves(_ id: ObjectID?) -> Bool {
        id == node || id != nil && volumes.contains { $0.source == id }
    }
}
