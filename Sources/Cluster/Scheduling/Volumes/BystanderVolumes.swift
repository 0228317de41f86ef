package import Store
package import SwarmCore
package import SwarmModel

/// What it means for a pending task of a service with several slots that it mounts another service's tracked volume.
///
/// A slot that has been with the data follows it, and no task starts apart from data that is on its way or lost.
package struct BystanderVolumes {
    /// A deployment changes its services one by one, so the data's own service may get the same constraints next.
    private static let constraintDelay: Duration = .seconds(10)

    private let task: SwarmTask
    private let store: ObjectStore
    private let records: [TrackedVolume]

    package init?(of task: SwarmTask, in store: ObjectStore) {
        guard let slot = task.slot, task.partnerID == nil else { return nil }
        records = store.volumes.mounts(of: task.serviceID ?? "").filter { !$0.hasOneSlot }
            .compactMap { store.volumes[$0.name(inSlot: slot)] }
            .filter { $0.hasData && !store.followers(ofVolume: $0.name).isEmpty }
        guard !records.isEmpty else { return nil }
        (self.task, self.store) = (task, store)
    }

    /// The node to which a move or a restore has taken the data from the slot's last node.
    var newNode: ObjectID? {
        records.first { record in
            let items: [VolumeOperation.Item] = store.volumes.operation(id: record.copy.id)?.volumes ?? []
            return task.volumeNode != nil && items.contains { $0.source == task.volumeNode }
        }?.node
    }

    package var delayEnd: Timestamp { task.createdAt + Self.constraintDelay }

    /// Why the task must not start on the node now, as its error. A slot may return to the volume that it has had.
    func objection(to node: ObjectID, at now: Timestamp) -> (text: String, wait: VolumeWait)? {
        for record in records where record.node != node && task.volumeNode != node {
            guard let (cause, wait) = cause(record, at: now) else { continue }
            return ("no suitable node (volume \(record.name) \(cause))", wait)
        }
        return nil
    }

    private func cause(_ record: TrackedVolume, at now: Timestamp) -> (String, VolumeWait)? {
        if store.volumes.activeOperation(on: record.name)?.action ?? .backup != .backup {
            return ("is being copied", .temporary)
        }
        let members: [VolumeGroup.Member] = VolumeGroup(of: [record.name], in: store).activeMembers
        guard let owner = store.nodes[record.node ?? ""], owner.status.state == "ready", !record.isMissing else {
            // Slots that never had the data lose nothing by running.
            guard store.lossPolicy(ofVolume: record.name) == .wait, task.volumeNode == record.node else { return nil }
            return (TaskVolumes.choices(for: record, in: store), .dataLost)
        }
        let mustLeave: Bool = members.contains { member in
            owner.spec.availability == "drain" || !owner.satisfies(member.service.spec.taskTemplate.placement)
                || member.tasks.contains { $0.volumeWait == .needsMove }
        }
        let mayLeave: Bool = now < delayEnd && !owner.satisfies(task.spec.placement)
        return mustLeave || mayLeave ? ("has yet to move from \(record.hostname)", .temporary) : nil
    }
}
