package import SwarmModel

/// A volume that was made by hand as a mount of other storage, or that a plugin has. Only some nodes may have it, and
/// any other one would create an empty directory under its name.
package struct MountedVolume: Sendable, Equatable, Codable {
    package var name: String
    package var stack: String?
    /// The nodes that have it. Without any, the name is that of a plain volume again.
    package var nodes: [ObjectID]
    /// Whether a plugin or a file server has the data; nil if no node can tell.
    package var isShared: Bool?

    package init(name: String, stack: String?, nodes: [ObjectID], isShared: Bool?) {
        self.name = name
        self.stack = stack
        self.nodes = nodes
        self.isShared = isShared
    }
}

extension TrackedVolume {
    /// The only nodes on which a task may mount the name; nil unless it is a ``MountedVolume``.
    package var mountingNodes: [ObjectID]? { isExternal ? candidateNodes : nil }
}

extension ObjectStore {
    /// Whether the name may stand for a ``MountedVolume``, because the swarm has never had data under it.
    package func mayBeMounted(_ name: String) -> Bool {
        guard let record = volumes[name] else { return volumes.activeOperation(on: name) == nil }
        return record.isExternal || record.copy.generation == 1 && !isBinding(record)
    }
}

extension StoreDraft {
    /// `id` is for the copy of a new record.
    package mutating func note(_ mounted: MountedVolume, id: ObjectID) {
        let known: TrackedVolume? = store.volumes[mounted.name]
        guard store.mayBeMounted(mounted.name) else { return }
        guard let first = mounted.nodes.lazy.compactMap({ [store] in store.nodes[$0] }).first else {
            if known?.isExternal == true { removeVolume(mounted.name) }
            return
        }
        guard known != nil || store.volumes.count < TrackedVolume.maximumCount else { return }
        var record: TrackedVolume =
            known ?? TrackedVolume(name: mounted.name, stack: mounted.stack, copy: .init(id: id), origin: .existing)
        if !record.isExternal { record.setOwner(nil) }
        if record.node == nil { record.hostname = first.displayName }
        record.isExternal = true
        record.isShared = mounted.isShared ?? record.isShared
        record.candidateNodes = mounted.nodes
        put(record)
    }
}
