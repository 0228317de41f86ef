package import SwarmModel

/// A bystander is a task of a service with several slots that mounts a tracked volume's name. It runs on any node, and
/// has the swarm's copy only if that happens to be there.
extension ObjectStore {
    /// The volume for which a pending bystander has to wait: until the new copy has taken its place.
    package func volumeAwaited(byBystander task: SwarmTask) -> String? {
        volumes.mounts(of: task.serviceID ?? "").first { mount in
            guard !mount.hasOneSlot, !mount.isOneOff || !mutations.contains(.movesBesideOneOff) else { return false }
            let name: String = mount.name(inSlot: task.slot ?? 0)
            guard !VolumeWriters(self).followsPartner(task, to: name) else { return false }
            if let operation = volumes.activeOperation(on: name) {
                return operation.excludesTasks && (mount.isWritable || operation.stopsReaders)
                    && task.nodeID.map(operation.nodes.contains) != false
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
                && !hasSidecar(on: record.name, apartFrom: partner.serviceID)
        }
    }

    /// Whether another service holds the name for a sidecar, so that the record is about that one's data.
    func hasSidecar(on name: String, apartFrom service: ObjectID?) -> Bool {
        volumes.users(of: name).contains { $0.mount.sidecar != nil && $0.service != service }
    }
}
