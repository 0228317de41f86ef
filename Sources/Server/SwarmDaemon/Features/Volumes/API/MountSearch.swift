import Store
import SwarmCore
import SwarmModel

/// Decides from the nodes' answers which of them have a name as a `MountedVolume`.
struct MountSearch {
    let store: ObjectStore
    let answers: NodeInventories

    /// The nodes that have something else than a plain directory under the name.
    ///
    /// A link leads to a larger disk of one node, so it is left out for a service that has a copy on each node.
    func holders(of name: String, withLinks: Bool = true) -> [ObjectID] {
        answers.byNode.keys.sorted().filter { node in
            let mounts: [String: Bool]? = answers.mounts[node]
            let isExternal: Bool = answers.byNode[node]?.external?.contains(name) == true
            return mounts?[name] != nil || isExternal && (withLinks || mounts == nil)
        }
    }

    /// Whether the node has said all that it has under the names.
    func hasAnswered(_ node: Node) -> Bool {
        answers.byNode[node.id] != nil && (answers.mounts[node.id] != nil || !node.hasVolumePlugin)
    }

    /// Where the service's tasks may mount the name; nil if it is a plain volume, and has not been known as a mount.
    func volume(_ name: String, for service: Service, stack: String?) -> MountedVolume? {
        guard store.mayBeMounted(name) else { return nil }
        let record: TrackedVolume? = store.volumes[name]
        let known: [ObjectID] =
            record?.isExternal == true ? record?.mountingNodes ?? record?.node.map { [$0] } ?? [] : []
        let found: [ObjectID] =
            holders(of: name, withLinks: service.spec.settingForSpreading == nil)
            + known.filter { store.nodes[$0].map(hasAnswered) == false }
        guard !found.isEmpty else {
            let isGone: Bool = record?.isExternal == true && holders(of: name).isEmpty
            return isGone ? MountedVolume(name: name, stack: stack, nodes: [], isShared: nil) : nil
        }
        let others: [ObjectID] = store.volumes.users(of: name).map(\.service).filter { $0 != service.id }
        var nodes: Set<ObjectID> = Set(found)
        if record?.mountingNodes == nil {
            // The name is in use as a plain volume too, or is meant as one.
            let used: Set<ObjectID> = nodesWithTasks(using: name).subtracting(found)
            guard !used.contains(where: { store.nodes[$0].map(hasAnswered) == true }),
                plainNodes(of: name, for: [service], beside: found).isEmpty
            else { return nil }
            nodes.formUnion(used)
        }
        nodes.formUnion(plainNodes(of: name, for: [service] + others.compactMap { store.services[$0] }, beside: found))
        return MountedVolume(name: name, stack: stack, nodes: nodes.sorted(), isShared: isShared(name))
    }

    /// The record with the nodes that have the volume now; nil if there are no further ones.
    func widening(_ record: TrackedVolume) -> MountedVolume? {
        guard let known = record.mountingNodes else { return nil }
        let new: Set<ObjectID> = Set(holders(of: record.name)).subtracting(known)
        guard !new.isEmpty else { return nil }
        return MountedVolume(
            name: record.name, stack: record.stack, nodes: new.union(known.filter(store.nodes.contains)).sorted(),
            isShared: record.isShared ?? isShared(record.name))
    }

    private func isShared(_ name: String) -> Bool? {
        let all: [Bool] = answers.mounts.values.compactMap { $0[name] }
        return all.isEmpty ? nil : all.contains(true)
    }

    /// A service whose constraints keep it from all mounts may have a plain volume of that name on its own nodes.
    private func plainNodes(of name: String, for services: [Service], beside holders: [ObjectID]) -> [ObjectID] {
        let plain: [ObjectID] = answers.byNode.filter { $0.value.volumes.contains { $0.name == name } }.map(\.key)
        return services.flatMap { (service: Service) -> [ObjectID] in
            func suits(_ node: ObjectID) -> Bool {
                store.nodes[node]?.satisfies(service.spec.taskTemplate.placement) == true
            }
            return plain.isEmpty || holders.contains(where: suits) ? [] : plain.filter(suits)
        }
    }

    private func nodesWithTasks(using name: String) -> Set<ObjectID> {
        var nodes: Set<ObjectID> = []
        for user in store.volumes.users(of: name) {
            store.forEachTask(ofService: user.service) { task in
                guard task.status.state == .running, user.slot == nil || user.slot == task.slot else { return }
                if let node = task.nodeID { nodes.insert(node) }
            }
        }
        return nodes
    }
}

extension Node {
    var hasVolumePlugin: Bool {
        description.engine.plugins?.contains { $0.type == "Volume" && $0.name != "local" } == true
    }
}
