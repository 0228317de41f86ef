package import SwarmCore
package import SwarmModel

/// The response of `GET /swarmd/volumes`, and of `GET /swarmd/volumes?name=NAME`.
package struct VolumeStatusList: Sendable, Equatable, Codable {
    /// By name.
    package var volumes: [VolumeStatus] = []
    /// The host names of nodes that are not down but did not respond. Their sizes and old copies are absent.
    package var silentNodes: [String] = []
    /// Always empty. A client of release 0.5 cannot decode the list without it.
    private var warnings: [String] = []

    package init() {}

    enum CodingKeys: String, CodingKey { case volumes = "Volumes", silentNodes = "SilentNodes", warnings = "Warnings" }
}

/// A volume's record, joined with what the nodes have under its name. Nodes appear by host name.
package struct VolumeStatus: Sendable, Equatable, Codable {
    package enum State: String, Sendable, Codable {
        case ok, moving, backingUp = "backing-up", restoring
        /// Its node is down or has been removed.
        case lost
        /// Its node does not have the data.
        case missing
        /// No task has started on it yet.
        case new
        /// No service names it.
        case unused
        /// Several tasks write to it, each on its own node's copy.
        case perNode = "per-node"
        /// A plugin or a mount holds the data.
        case external
        /// The swarm has no record of it.
        case untracked
    }

    /// A service that mounts the volume.
    package struct User: Sendable, Equatable, Codable {
        package var service: String
        package var serviceID: ObjectID
        /// Nil unless the volume's name is per slot.
        package var slot: Int?
        package var isReadOnly: Bool = false
        /// False if it uses the copy of whichever node it runs on.
        package var follows: Bool = true
        /// Whether it should have a running task: not if it is scaled to zero, or is a job.
        package var isWanted: Bool = false
        package var isRunning: Bool = false
        /// The error of its newest task, unless one runs.
        package var error: String?
        package var reason: StatusReason?
        /// Its tasks that have failed on the present copy, as far as the history reaches.
        package var failures: Int?

        package init(service: String, serviceID: ObjectID, slot: Int? = nil) {
            (self.service, self.serviceID, self.slot) = (service, serviceID, slot)
        }

        /// Such as `db` or `db.2`.
        package var name: String { slot.map { "\(service).\($0)" } ?? service }

        enum CodingKeys: String, CodingKey {
            case service = "Service", serviceID = "ServiceID", slot = "Slot", isReadOnly = "ReadOnly"
            case follows = "Follows", isWanted = "Wanted", isRunning = "Running", error = "Error", reason = "Reason"
            case failures = "Failures"
        }
    }

    /// The latest failed move, until one completes.
    package struct FailedMove: Sendable, Equatable, Codable {
        /// The failures in a row.
        package var count: Int
        package var time: Timestamp
        package var node: String
        package var error: String

        package init(count: Int, time: Timestamp, node: String, error: String) {
            (self.count, self.time, self.node, self.error) = (count, time, node, error)
        }

        enum CodingKeys: String, CodingKey { case count = "Count", time = "Time", node = "Node", error = "Error" }
    }

    /// Data that was set aside.
    package struct OldCopy: Sendable, Equatable, Codable {
        package var id: String
        package var node: String
        package var generation: UInt64?
        package var size: Int64?
        package var setAsideAt: Timestamp
        /// Nil if it stays until a user discards it.
        package var expiresAt: Timestamp?
        package var path: String
        /// The service that has had it as an unnamed volume, and where.
        package var service: String?
        package var mountPath: String?

        package init(_ copy: VolumeInventory.OldCopy, node: String) {
            service = copy.service
            mountPath = copy.mountPath
            (id, self.node, generation, size) = (copy.id, node, copy.generation, copy.bytes)
            (setAsideAt, expiresAt, path) = (copy.setAsideAt, copy.expiresAt, copy.path)
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID", node = "Node", generation = "Generation", size = "Size", setAsideAt = "SetAsideAt"
            case expiresAt = "ExpiresAt", path = "Path", service = "Service", mountPath = "MountPath"
        }
    }

    /// A volume of the same name that is not the current copy.
    package struct OtherCopy: Sendable, Equatable, Codable {
        package var node: String
        package var generation: UInt64?
        package var size: Int64?
        package var isEmpty: Bool

        package init(_ volume: VolumeInventory.Volume, node: String) {
            (self.node, generation, size, isEmpty) = (node, volume.copy?.generation, volume.bytes, volume.isEmpty)
        }

        enum CodingKeys: String, CodingKey {
            case node = "Node", generation = "Generation", size = "Size", isEmpty = "Empty"
        }
    }

    package struct Backup: Sendable, Equatable, Codable {
        package var startedAt: Timestamp
        package var endedAt: Timestamp
        package var target: String
        package var mode: BackupMode
        package var snapshot: String?
        package var size: Int64?
        package var error: String?
        package var warning: String?

        package init(_ result: BackupResult) {
            (startedAt, endedAt, target, mode) = (result.startedAt, result.endedAt, result.target, result.mode)
            (snapshot, size, error, warning) = (result.snapshot, result.bytes, result.error, result.warning)
        }

        enum CodingKeys: String, CodingKey {
            case startedAt = "StartedAt", endedAt = "EndedAt", target = "Target", mode = "Mode"
            case snapshot = "Snapshot", size = "Size", error = "Error", warning = "Warning"
        }
    }

    package struct Verification: Sendable, Equatable, Codable {
        package var time: Timestamp
        package var target: String
        package var snapshot: String
        package var check: VolumeVerification.Check?
        package var error: String?

        package init(_ result: VerificationResult, error: String?) {
            (time, target, snapshot, check, self.error) = (
                result.time, result.target, result.snapshot, result.check, error
            )
        }

        enum CodingKeys: String, CodingKey {
            case time = "Time", target = "Target", snapshot = "Snapshot", check = "Check", error = "Error"
        }
    }

    package var name: String
    package var stack: String?
    package var state: State
    /// Nil without a record, or if the next task may start on any node.
    package var node: String?
    package var nodeID: ObjectID?
    package var generation: UInt64?
    /// In bytes; nil unless the node has measured it in time.
    package var size: Int64?
    /// Nil without a record.
    package var onLoss: VolumeLossPolicy?
    package var users: [User] = []
    /// The move, backup or restore in progress.
    package var operation: VolumeOperationStatus?
    package var failedMove: FailedMove?
    package var oldCopies: [OldCopy] = []
    package var otherCopies: [OtherCopy] = []
    /// The latest good backup.
    package var lastBackup: Backup?
    /// The latest attempt, if it failed.
    package var failedBackup: Backup?
    /// The verification in progress, the last one that passed, and the last attempt if it failed.
    package var verification: VolumeOperationStatus?
    package var lastVerification: Verification?
    package var failedVerification: Verification?
    /// One for each service's mount of it.
    package var mounts: [MountVerdict]?
    /// A retention that is about to get shorter, a move that is not tried again, or an operation that waits.
    package var notes: [String]?

    package init(name: String, state: State) { (self.name, self.state) = (name, state) }

    enum CodingKeys: String, CodingKey {
        case name = "Name", stack = "Stack", state = "State", node = "Node", nodeID = "NodeID"
        case generation = "Generation", size = "Size", onLoss = "OnLoss", users = "Users", operation = "Operation"
        case failedMove = "FailedMove", oldCopies = "OldCopies", otherCopies = "OtherCopies"
        case lastBackup = "LastBackup", failedBackup = "FailedBackup", verification = "Verification"
        case lastVerification = "LastVerification", failedVerification = "FailedVerification", mounts = "Mounts"
        case notes = "Notes"
    }
}

/// The response of `GET /swarmd/volume-operations/{id}`.
package struct VolumeOperationStatus: Sendable, Equatable, Codable {
    package struct Progress: Sendable, Equatable, Codable {
        package var activity: String
        package var bytes: Int64
        package var totalBytes: Int64?
        /// Whether `activity` says what the operation waits for.
        package var isWaiting: Bool?

        package init(_ progress: VolumeProgress) {
            (activity, bytes, totalBytes) = (progress.activity, progress.bytes, progress.totalBytes)
            isWaiting = progress.isWaiting
        }

        enum CodingKeys: String, CodingKey {
            case activity = "Activity", bytes = "Bytes", totalBytes = "TotalBytes", isWaiting = "Waiting"
        }
    }

    package var id: ObjectID
    package var action: VolumeOperation.Action
    package var phase: VolumeOperation.Phase
    package var volumes: [String]
    /// The host name of the node that does the work.
    package var node: String
    package var cause: String
    package var startedAt: Timestamp
    package var endedAt: Timestamp?
    /// For a backup.
    package var mode: BackupMode?
    /// What a verification has passed.
    package var check: VolumeVerification.Check?
    /// Nil unless the node works on it and has responded.
    package var progress: Progress?
    /// The IDs of the snapshots that a backup has saved, by volume.
    package var snapshots: [String: String] = [:]
    /// The services that it stops or has stopped, and that should run afterwards.
    package var interrupted: [VolumeStatus.User] = []
    package var error: String?
    package var warning: String?

    package init(_ operation: VolumeOperation, node: String) {
        (id, action, phase, volumes) = (operation.id, operation.action, operation.phase, operation.names)
        (self.node, cause, startedAt, endedAt) = (node, operation.cause, operation.startedAt, operation.endedAt)
        (mode, error, warning) = (operation.backup?.mode, operation.error, operation.result?.warning)
        snapshots = operation.result?.snapshots.mapValues(\.id) ?? [:]
        check = operation.result?.check
    }

    package var isActive: Bool { phase != .completed && phase != .failed }

    enum CodingKeys: String, CodingKey {
        case id = "ID", action = "Action", phase = "Phase", volumes = "Volumes", node = "Node", cause = "Cause"
        case startedAt = "StartedAt", endedAt = "EndedAt", mode = "Mode", progress = "Progress"
        case snapshots = "Snapshots", interrupted = "Interrupted", error = "Error", warning = "Warning"
        case check = "Check"
    }
}
