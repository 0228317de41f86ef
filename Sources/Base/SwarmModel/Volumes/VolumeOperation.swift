package import SwarmCore

/// A move, a backup, a restore or a verification. It is stored, so a new leader or a restarted node continues it.
///
/// A volume has one at a time, and beside it one verification, which does not touch the volume. One node does the work
/// of each phase and reports it, and the planner then advances.
package struct VolumeOperation: ResourcePayload, Equatable {
    package static let kind: String = "volume-operation"
    /// A finished operation can be looked up for this long, unless more than `maximumFinished` have followed.
    package static let retention: Duration = .seconds(3600)
    package static let maximumFinished: Int = 100
    package static let maximumBatchSize: Int = 50
    package static let maximumTextLength: Int = 1000
    /// The ``cause`` of an operation that a user has asked for.
    package static let requested: String = "requested"
    /// The ``error`` of a move whose reason has gone, such as a drain that was undone.
    package static let noLongerNeeded: String = "the move is no longer needed"

    package enum Action: String, Sendable, Codable {
        case move, backup, restore, verify

        package var noun: String { self == .verify ? "verification" : rawValue }
    }

    package enum Phase: String, Sendable, Codable {
        /// The tasks run. A move and a backup by `stop` make their first pass; other operations do all their work.
        case preparing
        /// The planner stops the tasks, and waits until their nodes confirm it.
        case stopping
        /// No task runs, and the final pass copies the rest.
        case finishing
        /// The tasks of a backup by `stop` run again.
        case uploading
        case completed, failed
    }

    package struct Item: Sendable, Equatable, Codable {
        package var name: String
        /// The volume's node and copy when the operation began. Nil for a restore to a new name.
        package var source: ObjectID?
        package var copy: VolumeCopy?
        /// For a backup: what stays of its series; nil keeps all.
        package var keep: BackupRetention?

        package init(name: String, source: ObjectID?, copy: VolumeCopy?) {
            (self.name, self.source, self.copy) = (name, source, copy)
        }
    }

    package struct Restore: Sendable, Equatable, Codable {
        /// The volume that was backed up.
        package var volume: String
        /// A target's name and a snapshot's ID, or else the ID of an old copy on the node.
        package var target: String?
        package var snapshot: String?
        package var oldCopy: String?
        /// When the backup began. Only `volume.on-loss=restore` sets it.
        package var backupTime: Timestamp?

        package init(volume: String, target: String? = nil, snapshot: String? = nil, oldCopy: String? = nil) {
            (self.volume, self.target, self.snapshot, self.oldCopy) = (volume, target, snapshot, oldCopy)
        }
    }

    package var id: ObjectID
    package var action: Action
    package var phase: Phase = .preparing
    package var volumes: [Item]
    /// The stack of the volumes, if all have the same.
    package var stack: String?
    /// The node that does the work: the target of a move or a restore, and the owner for a backup.
    package var node: ObjectID
    /// Why it began, such as `requested` or `node1 is drained`.
    package var cause: String
    package var startedAt: Timestamp
    package var backup: VolumeBackupSettings?
    /// Also what a verification reads.
    package var restore: Restore?
    package var verification: VolumeVerification?
    /// The same for restores that take each step together, and all fail if one does.
    package var batch: ObjectID?
    /// What the node has reported for the present phase.
    package var result: VolumeStepResult?
    /// The services that ran on the volumes when it began.
    package var runningServices: [ObjectID] = []
    /// The first stack in the requester's limit. All of a token's requests count in that stack's share too.
    package var requesterStack: String?
    /// Whether it may use the places that are reserved for admins.
    package var isByAdmin: Bool?
    package var endedAt: Timestamp?
    package var error: String?

    package init(
        id: ObjectID, _ action: Action, volumes: [Item], node: ObjectID, cause: String, startedAt: Timestamp
    ) {
        (self.id, self.action, self.volumes) = (id, action, volumes)
        (self.node, self.cause, self.startedAt) = (node, cause, startedAt)
    }

    package var isActive: Bool { phase != .completed && phase != .failed }
    /// Whether no task may run on the volumes now.
    package var excludesTasks: Bool { phase == .stopping || phase == .finishing }
    package var isRequested: Bool { cause == Self.requested }
    package var isAutomaticRestore: Bool { action == .restore && !isRequested }
    package var names: [String] { volumes.map(\.name) }

    /// Whose share of a pool it uses.
    package var poolOwner: PoolOwner {
        guard let requesterStack, requesterStack != stack else { return PoolOwner(stack: stack) }
        return .stacks([requesterStack, stack ?? requesterStack])
    }

    package mutating func noteRequester(_ principal: Principal) {
        (requesterStack, isByAdmin) = (principal.stacks?.first, principal.poolOwner == .admin ? true : nil)
    }

    /// The phase after the present one, if all goes well.
    package var nextPhase: Phase {
        switch (phase, action) {
        case (.preparing, .backup): backup?.mode == .stop ? .stopping : .completed
        case (.preparing, .verify): .completed
        case (.preparing, _): .stopping
        case (.stopping, .move), (.stopping, .backup): .finishing
        case (.finishing, .backup): .uploading
        case (.failed, _): .failed
        default: .completed
        }
    }

    /// Only those who may read logs may see the output of a command or a container.
    package func error(withOutput: Bool) -> String? {
        guard !withOutput, error != nil, result?.error != nil, backup?.mode == .command || action == .verify else {
            return error
        }
        return result?.errorWithoutOutput ?? VolumeStepResult.hiddenError
    }

    package func validate() {}
}

/// A node's outcome for one phase of an operation.
package struct VolumeStepResult: Sendable, Equatable, Codable {
    package struct Snapshot: Sendable, Equatable, Codable {
        package var id: String
        package var bytes: Int64

        package init(id: String, bytes: Int64) { (self.id, self.bytes) = (id, bytes) }
    }

    package enum Fault: String, Sendable, Codable {
        case noRoom, interrupted
        /// Another attempt would fail too, on any node.
        case lasting
    }

    /// Replaces a stored error that does not say where a command's output begins.
    static let hiddenError: String = "the reason may quote the command's output, which needs the right to read logs"

    package var error: String?
    package var errorWithoutOutput: String?
    package var fault: Fault?
    package var warning: String?
    /// What a verification has passed.
    package var check: VolumeVerification.Check?
    /// What a backup has saved, or a verification has restored, by volume.
    package var snapshots: [String: Snapshot] = [:]

    package init(error: String? = nil, output: String = "") {
        (self.error, errorWithoutOutput) = (error.map { output.isEmpty ? $0 : "\($0): \(output)" }, error)
    }
}

/// How far a node has come with an operation. It is not stored.
package struct VolumeProgress: Sendable, Equatable, Codable {
    /// Such as `copying`, `paused` or `uploading`.
    package var activity: String
    package var bytes: Int64
    package var totalBytes: Int64?
    /// Whether nothing is being done, and `activity` says what it waits for.
    package var isWaiting: Bool?

    package init(_ activity: String, bytes: Int64 = 0, totalBytes: Int64? = nil) {
        (self.activity, self.bytes, self.totalBytes) = (activity, bytes, totalBytes)
    }

    package static func waiting(_ text: String) -> VolumeProgress {
        var progress = VolumeProgress(text)
        progress.isWaiting = true
        return progress
    }
}
