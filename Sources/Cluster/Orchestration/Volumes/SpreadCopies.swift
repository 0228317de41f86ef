import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Lets a spread replica take its node's copy of a named volume along when that node is drained.
///
/// The copy becomes the slot's own under another name, because the next node may have one of the same name.
extension Workspace {
    /// A node that has not renamed its volume by then has none that could move.
    private static var renameTimeout: Duration { .seconds(30) }

    /// Gives a new service the copies of a removed one with its name.
    mutating func inheritCopies(_ service: Service) {
        guard service.spec.mode.replicated != nil else { return }
        for var record in store.volumes.slots.copies(ofServiceNamed: service.spec.name).compactMap({ store.volumes[$0] }
        )
        where record.slot?.serviceID != service.id && record.stack == service.spec.labels?[StackLabel.namespace] {
            record.slot?.serviceID = service.id
            draft.put(record)
        }
    }

    /// Returns whether the task has to wait for its node to rename a volume.
    @discardableResult
    mutating func takeCopies(along task: SwarmTask, of service: Service) -> Bool {
        guard task.isLive, task.evictionDeadline == nil, let slot = task.slot, service.spec.mode.replicated != nil,
            task.hasStarted || task.nodeID == nil, let node = task.dataNode.flatMap({ store.nodes[$0] }),
            node.spec.availability == "drain", node.status.state == "ready", !service.spec.isSidecar,
            !service.spec.options.placementSticky
        else { return false }
        var isWaiting: Bool = false
        for mount in store.volumeMounts(of: service, in: task.spec) where mount.isWritable && !mount.hasOneSlot {
            let name: String = mount.name(inSlot: slot)
            let own: String = SlotMount.prefix(ofCopiesOf: name) + String(slot)
            if store.volumes[own] == nil, canTake(mount, along: task, of: service, from: node) {
                let copy = VolumeCopy(id: task.id)
                var record = TrackedVolume(
                    name: own, stack: service.spec.labels?[StackLabel.namespace], copy: copy, origin: .existing)
                record.replaceCopy(with: copy, origin: .existing, on: node, hasData: true)
                record.slot = SlotMount(of: service, slot: slot, path: mount.path, namedVolume: name)
                record.append(service.spec.name, to: \.services)
                draft.passOn(name, to: &record, on: node.id)
                draft.put(record)
                // The slot's last task may still be stopping.
                for writer in store.tasks(onNode: node.id)
                where writer.hasSlot(of: task) && writer.hasStarted && !writer.isStopped {
                    add([record.claim], to: writer.id)
                }
            }
            guard let record = store.volumes[own], record.origin == .existing, record.node == node.id else { continue }
            let since: Timestamp? = draft.base.resources[TrackedVolume.resourceID(of: own)]?.createdAt
            let end: Timestamp = min(since ?? now, now) + Self.renameTimeout
            if end > now {
                isWaiting = true
                revisit(at: end)
            } else {
                draft.removeVolume(own)
            }
        }
        return isWaiting
    }

    /// Another service would miss the name, and another replica may have taken the copy that both have used.
    private mutating func canTake(_ mount: VolumeMount, along task: SwarmTask, of service: Service, from node: Node)
        -> Bool
    {
        let name: String = mount.name(inSlot: 0)
        guard store.volumes.users(of: name).allSatisfy({ $0.service == service.id }),
            task.status.mounts?.contains(where: { $0.path == mount.path && $0.place != .volume }) != true,
            store.volumes[name]?.isExternal != true, store.volumes.count < TrackedVolume.maximumCount,
            !store.volumes.slots.names(of: service.id).compactMap({ store.volumes[$0] })
                .contains(where: { $0.slot?.namedVolume == name && store.tasks[$0.copy.id]?.dataNode == node.id }),
            store.hasUpgradedNodes
        else { return false }
        let targets: MoveTargets = moveTargets ?? MoveTargets(of: store, at: now)
        moveTargets = targets
        return targets.best(for: VolumeGroup(of: task, in: service), excluding: [node.id]) != nil
    }
}

extension SwarmTask {
    /// The node whose copy of a named volume the task's slot had when the task was created, or has had since.
    fileprivate var dataNode: ObjectID? { nodeID ?? volumeNode }
}
