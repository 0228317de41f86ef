import SwarmCore
package import SwarmModel

/// Why `volume.single-writer` keeps a prepared task from starting.
package struct SingleWriterWait {
    package enum Cause {
        /// The service has the volume also between two of its tasks, or another writer could keep it down.
        case reserved(Service)
        case written(SwarmTask)
        /// Only a task with a node counts as a writer, so it must not be told to start before it has one.
        case unplaced
    }

    package let volume: String
    package let cause: Cause

    /// Nil if the task may start.
    package init?(of task: SwarmTask, in store: ObjectStore) {
        guard !store.volumes.singleWriters.isEmpty, !store.mutations.contains(.allowsSecondWriter) else { return nil }
        let writers: VolumeWriters = VolumeWriters(store)
        for mount in VolumeMount.written(by: task) {
            let name: String = mount.name(inSlot: task.slot ?? 0)
            let isLocal: Bool = mount.isLocal && store.volumes[name]?.isShared != true
            guard let cause = Self.cause(for: task, on: name, isLocal: isLocal, writers, in: store) else { continue }
            self.volume = name
            self.cause = cause
            return
        }
        return nil
    }

    private static func cause(
        for task: SwarmTask, on name: String, isLocal: Bool, _ writers: VolumeWriters, in store: ObjectStore
    ) -> Cause? {
        let owners: [VolumeIndex.User] = store.volumes.singleWriters.owners(of: name)
        guard !owners.isEmpty else { return nil }
        let own: Service? = owners.first { $0.service == task.serviceID }.flatMap { store.services[$0.service] }
        let isPlaced: Bool = task.status.state >= .assigned
        guard isPlaced || own != nil && owners.count == 1 else { return .unplaced }
        let node: ObjectID? = isLocal ? task.nodeID ?? store.volumes[name]?.node ?? "" : nil
        for owner in owners where owner.service != task.serviceID {
            // Of two services with the option, the older one has the volume.
            guard let service = store.services[owner.service],
                own.map({ (service.createdAt, service.id) < ($0.createdAt, $0.id) }) ?? true,
                wants(name, service, slot: owner.slot, on: node, in: store)
            else { continue }
            return .reserved(service)
        }
        let writer: SwarmTask? = writers.active(on: name, node: node).first { other in
            other.id != task.id && (own != nil || owners.contains { $0.service == other.serviceID })
                && (other.status.state >= .assigned || owners.contains { $0.service == other.serviceID })
        }
        return writer.map(Cause.written)
    }

    /// `node` is nil if all nodes have the same data.
    private static func wants(_ name: String, _ service: Service, slot: Int?, on node: ObjectID?, in store: ObjectStore)
        -> Bool
    {
        let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter { task in
            (task.desiredState <= .running || task.desiredState == .complete && !task.status.state.isTerminal)
                && (slot == nil || task.slot == slot)
        }
        guard !tasks.isEmpty || service.spec.reservesVolume(ofSlot: slot) else { return false }
        guard let node, store.volumes[name]?.node != node else { return true }
        return tasks.contains { $0.nodeID ?? $0.volumeNode == node }
    }
}

extension ServiceSpec {
    /// Whether the spec alone shows that a task will need the volume. `slot` is nil unless the name is per slot.
    package func reservesVolume(ofSlot slot: Int?) -> Bool {
        keepsStartingTasks && (isJob || UInt64(clamping: slot ?? 0) <= replicas)
    }
}
