package import SwarmCore
package import SwarmModel

/// The body of `POST /swarmd/volumes/{name}/ACTION`. An action refuses the fields that it does not use.
package struct VolumeRequest: Sendable, Equatable, Codable {
    /// A host name or an ID, for `move`, `restore`, `start-empty` and `adopt`.
    package var node: String?
    /// A backup target's name, for `backup` and `restore`.
    package var target: String?
    /// For `backup`.
    package var mode: String?
    /// For `backup` and `verify`.
    package var command: String?
    /// For `backup`: `true` or `false`.
    package var staging: String?
    /// For `verify`, such as `10m`.
    package var timeout: String?
    /// For `restore` and `verify`: the beginning of the ID of the swarm that made the snapshots.
    package var swarm: String?
    /// For the restore of a stack: a time, or how long ago it was.
    package var time: String?
    /// For `restore`: a snapshot's or an old copy's ID, and the name of the new volume.
    package var snapshot: String?
    package var copy: String?
    package var newName: String?

    package init(node: String? = nil) { self.node = node }

    enum CodingKeys: String, CodingKey {
        case node = "Node", target = "Target", mode = "Mode", command = "Command", snapshot = "Snapshot"
        case copy = "Copy", newName = "As", staging = "Staging", timeout = "Timeout", swarm = "Swarm", time = "At"
    }
}

/// The response to a ``VolumeRequest``.
package struct VolumeResponse: Sendable, Equatable, Codable {
    /// The operation that has begun or has been cancelled; nil if there is none.
    package var operationID: ObjectID?
    /// The snapshot that a restore reads, and when it was taken.
    package var snapshot: String?
    package var snapshotTime: Timestamp?
    package var warnings: [String] = []

    package init() {}

    enum CodingKeys: String, CodingKey {
        case operationID = "OperationID", snapshot = "Snapshot", snapshotTime = "SnapshotTime", warnings = "Warnings"
    }
}

/// The body of `GET` and `POST /swarmd/volume-settings`.
package struct VolumeSettingsBody: Sendable, Equatable, Codable {
    /// A ``VolumeLossPolicy``.
    package var onLoss: String

    package init(onLoss: VolumeLossPolicy) { self.onLoss = onLoss.rawValue }

    enum CodingKeys: String, CodingKey { case onLoss = "OnLoss" }
}

/// The response of `POST /swarmd/volume-stacks/{name}/restore`.
package struct StackRestoreResponse: Sendable, Equatable, Codable {
    /// By volume. With `?dry-run=1`, they have no operation.
    package var volumes: [String: VolumeResponse] = [:]
    package var warnings: [String] = []

    package init() {}

    enum CodingKeys: String, CodingKey { case volumes = "Volumes", warnings = "Warnings" }
}
