/// Names one copy of a volume's data. It is stored in the swarm and beside the data, and a task starts only where the
/// two agree.
package struct VolumeCopy: Sendable, Hashable, Codable {
    /// The same for all copies that descend from one volume. Another swarm's volume of the same name has another.
    package var lineage: String
    /// Rises with each move, restore and empty start.
    package var generation: UInt64
    /// The ID of the task or the operation that made the copy. A restored swarm may use a generation twice.
    package var id: String

    /// The first copy of a volume.
    package init(id: String) { (lineage, generation, self.id) = (id, 1, id) }

    package func successor(id: String) -> VolumeCopy {
        var next: VolumeCopy = self
        (next.generation, next.id) = (generation == .max ? generation : generation + 1, id)
        return next
    }
}

/// Where a node finds the data of a copy that it has not confirmed yet.
package enum VolumeOrigin: String, Sendable, Codable {
    /// The volume that the node has under this name, or else a new one.
    case existing
    /// The same, but a copy that the swarm has used before is out of date, and is set aside.
    case failover
    /// A new volume. What the node has under this name is set aside.
    case empty
    /// The directory that a move or a restore has filled.
    case staged
}

/// The copy of a volume that a task must find on its node.
package struct VolumeClaim: Sendable, Hashable, Codable {
    package var name: String
    package var copy: VolumeCopy
    /// Nil once the node has confirmed that it has the copy.
    package var origin: VolumeOrigin?
    /// Set if the volume is its slot's own. The container gets it at this path, whatever name the spec has there.
    package var path: String?
    /// The name in the spec, if it has one. With the origin `existing`, the node's volume of that name is the copy.
    package var namedVolume: String?

    package init(name: String, copy: VolumeCopy, origin: VolumeOrigin?) {
        (self.name, self.copy, self.origin) = (name, copy, origin)
    }
}

/// What becomes of a task whose volume's node is lost.
package enum VolumeLossPolicy: String, Sendable, Codable, CaseIterable {
    case wait
    case startEmpty = "start-empty"
    /// Like `wait`, and the leader restores the newest backup meanwhile.
    case restore

    /// Those that a whole swarm can have. `restore` needs other options of a service.
    package static let defaults: [VolumeLossPolicy] = [.wait, .startEmpty]
}

/// Why a task has no node, or no container yet, because of its volumes.
package enum VolumeWait: String, Sendable, Codable {
    /// Pending: the data is on a node that is lost, or is gone from its node. The user has to choose.
    case dataLost
    /// Pending: the data's node cannot run the task, so the data has to move first.
    case needsMove
    /// Pending: for a silent node, a backup, a restore, or the nodes' reports after `swarm restore`.
    case temporary
    /// Assigned to the target of a move. The node prepares the task, but creates no container.
    case arriving
}

extension Cluster {
    /// A swarm without the setting fails over, until feature level 18 sets it to `wait`.
    package var lossPolicy: VolumeLossPolicy { volumeOnLoss ?? .startEmpty }
}
