import Store
import SwarmModel

/// Moves the volumes that a service names, and that no task uses, off a drained node.
extension Workspace {
    mutating func moveIdleVolumes() {
        guard store.volumes.count > 0 else { return }
        var drained: [ObjectID] = []
        store.nodes.forEach { if $0.spec.availability == "drain", $0.status.state == "ready" { drained.append($0.id) } }
        var seen: Set<String> = []
        for volume in drained.sorted().flatMap(store.volumes.owned(by:)) where volume.hasData && !draft.isFull {
            guard !seen.contains(volume.name), !store.followers(ofVolume: volume.name).isEmpty else { continue }
            let group = VolumeGroup(of: [volume.name], in: store)
            seen.formUnion(group.volumes.map(\.name))
            guard group.tasks.isEmpty, !group.members.isEmpty else { continue }
            // The scheduler's filters know only tasks.
            let unsuitable: [ObjectID] = store.nodes.sorted.filter { node in
                node.spec.availability != "active"
                    || !group.members.allSatisfy { node.satisfies($0.service.spec.taskTemplate.placement) }
            }.map(\.id)
            if unsuitable.count < store.nodes.count { _ = planMove(of: group, excluding: Set(unsuitable)) }
        }
    }
}
