package import SwarmCore

/// All that a node knows of its tracked volumes. A node sends it whole each time, so a lost one does no harm.
package struct VolumeReport: Sendable, Equatable, Codable {
    package struct Held: Sendable, Equatable, Codable {
        package var copy: VolumeCopy
        package var stack: String?

        package init(_ copy: VolumeCopy, stack: String?) { (self.copy, self.stack) = (copy, stack) }
    }

    package struct Step: Sendable, Equatable, Codable {
        package var operation: ObjectID
        package var phase: VolumeOperation.Phase
        package var result: VolumeStepResult

        package init(operation: ObjectID, phase: VolumeOperation.Phase, result: VolumeStepResult) {
            (self.operation, self.phase, self.result) = (operation, phase, result)
        }
    }

    /// The copies on which a task has started, by volume.
    package var held: [String: Held] = [:]
    /// The operations for which the node has a staging directory.
    package var staged: [ObjectID] = []
    /// The ID of the copy that a user has removed, by volume.
    package var removed: [String: String] = [:]
    /// The claimed names that stand for a plugin's volume or a mount.
    package var external: [String] = []
    /// Those of them that are a plugin's or on a network file system.
    package var shared: [String]?
    /// The volumes with a copy that a move has left behind.
    package var moved: [String]?
    /// The volumes with a moved copy that has been kept for long enough.
    package var expired: [String] = []
    package var steps: [Step] = []

    package init() {}
}

/// A manager's answer to a ``VolumeReport``: all that the node has to do.
package struct VolumeOrders: Sendable, Equatable, Codable {
    /// One of the node's copies that a newer one has replaced.
    package struct Outdated: Sendable, Equatable, Codable {
        package var name: String
        package var copy: VolumeCopy
        /// Whether a move has carried all its data on, so that it may be deleted after a day.
        package var wasMoved: Bool

        package init(name: String, copy: VolumeCopy, wasMoved: Bool) {
            (self.name, self.copy, self.wasMoved) = (name, copy, wasMoved)
        }
    }

    /// The node's copies that it has not confirmed.
    package var unconfirmed: [VolumeClaim] = []
    package var outdated: [Outdated] = []
    /// Of the report's `expired`, those whose successor is known to be well.
    package var deletable: [String] = []
    /// The same for `moved`. They may go early if the node needs their room.
    package var expendable: [String]?
    /// Of the report's `removed`, those that no record names any more.
    package var forgotten: [String] = []
    /// The operations whose work this node does.
    package var jobs: [VolumeJob] = []
    /// The moves that read from this node.
    package var outgoing: [VolumeOperation] = []
    /// False if the answer may change without a change of this node's records, so that it should ask again soon.
    package var isSettled: Bool = true

    package init() {}
}

/// An operation, with what its node needs beyond the stored form.
package struct VolumeJob: Sendable, Equatable, Codable {
    package var operation: VolumeOperation
    /// See `Cluster.snapshotHost`.
    package var swarmID: ObjectID
    /// Nil if the operation needs none, or it has been removed.
    package var target: BackupTarget?
    /// For a backup: ``TrackedVolume/history`` by volume.
    package var histories: [String: String] = [:]
    /// For a backup: snapshots that stay whatever the retention says.
    package var spared: [String]?
    /// For a verification; nil if its service has been removed.
    package var subject: VerificationSubject?
    /// For a restore: the labels of the volume, unless the node has one of that name.
    package var labels: [String: String] = [:]
    /// For a move: `host:port` of each source, by node ID, as far as the manager knows.
    package var sourceAddresses: [ObjectID: String] = [:]

    package init(_ operation: VolumeOperation, swarmID: ObjectID) {
        (self.operation, self.swarmID) = (operation, swarmID)
    }
}

/// What a node shows of its volumes on request.
package struct VolumeInventory: Sendable, Equatable, Codable {
    /// A plain local volume, tracked or not.
    package struct Volume: Sendable, Equatable, Codable {
        package var name: String
        /// Nil if the swarm has never tracked it here.
        package var copy: VolumeCopy?
        package var stack: String?
        package var isEmpty: Bool
        /// Nil unless it was asked for, and measured in time.
        package var bytes: Int64?

        package init(name: String, copy: VolumeCopy?, stack: String?, isEmpty: Bool) {
            (self.name, self.copy, self.stack, self.isEmpty) = (name, copy, stack, isEmpty)
        }
    }

    /// Data that was set aside. No container sees it.
    package struct OldCopy: Sendable, Equatable, Codable {
        /// Twelve hexadecimal digits.
        package var id: String
        package var name: String
        package var stack: String?
        /// Nil for data that the swarm did not track.
        package var generation: UInt64?
        package var setAsideAt: Timestamp
        /// Nil if it stays until a user removes it.
        package var expiresAt: Timestamp?
        package var path: String
        package var bytes: Int64?
        /// For an unnamed volume: the service's name, the slot unless the service is global, and the container's path.
        package var service: String?
        package var slot: Int?
        package var mountPath: String?

        package init(id: String, name: String, setAsideAt: Timestamp, path: String) {
            (self.id, self.name, self.setAsideAt, self.path) = (id, name, setAsideAt, path)
        }
    }

    package var volumes: [Volume] = []
    package var oldCopies: [OldCopy] = []
    /// By operation.
    package var progress: [ObjectID: VolumeProgress] = [:]
    /// Of the names that were asked for, those that stand for a mount or a link.
    package var external: [String]?
    /// Those of `rsync` and `restic` that are not installed.
    package var missingPrograms: [String] = []

    package init() {}
}
