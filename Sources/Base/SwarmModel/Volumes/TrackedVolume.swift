package import SwarmCore

/// The swarm's record of a named local volume with one writing slot: which node has its data.
///
/// Only the leader writes it. It outlives the volume's services, and ends when the volume is removed on its node.
package struct TrackedVolume: ResourcePayload, Equatable {
    package static let kind: String = "volume"
    /// Further volumes are not tracked.
    package static let maximumCount: Int = 5000
    package static let maximumBackups: Int = 20
    /// For each list of services or copies. The oldest entries are dropped.
    package static let maximumListLength: Int = 64

    /// The failed moves since the last one that completed.
    package struct MoveFailure: Sendable, Equatable, Codable {
        package struct Stop: Sendable, Equatable, Codable {
            package var target: ObjectID
            package var fault: VolumeStepResult.Fault

            package init(target: ObjectID, fault: VolumeStepResult.Fault) {
                (self.target, self.fault) = (target, fault)
            }
        }

        package static let maximumStops: Int = 3

        package var count: Int
        /// The time, the target and the reason of the latest one.
        package var time: Timestamp
        package var target: ObjectID
        package var reason: String
        /// The services that ran when a move began. They may start again on the data's node, even if it is drained.
        package var returningServices: [ObjectID]
        /// Those that failed in their final pass, and so have stopped the tasks for nothing.
        package var stops: [Stop]?

        package init(count: Int, time: Timestamp, target: ObjectID, reason: String, returningServices: [ObjectID]) {
            (self.count, self.time, self.target) = (count, time, target)
            (self.reason, self.returningServices) = (reason, returningServices)
        }

        /// After 10 s, and twice as long each time, up to an hour.
        package var retryTime: Timestamp { time + min(.seconds(10 << min(max(count - 1, 0), 9)), .seconds(3600)) }

        /// Whether a move to the node could stop the tasks again for the same failure. Only a request tries that.
        package func rulesOut(_ node: ObjectID) -> Bool {
            let all: [Stop] = stops ?? []
            return all.count >= Self.maximumStops
                || all.contains { $0.fault == .lasting || $0.fault == .noRoom && $0.target == node }
        }
    }

    package var name: String
    package var stack: String?
    package var copy: VolumeCopy
    /// See ``VolumeClaim/origin``.
    package var origin: VolumeOrigin?
    /// Nil if the next task may start on any node.
    package var node: ObjectID?
    /// Of `node`, which may have been removed.
    package var hostname: String = ""
    /// False until a task is known to have started on the copy. Until then nothing waits for the node.
    package var hasData: Bool = false
    /// The node answers, but does not have the copy.
    package var isMissing: Bool = false
    /// The node found a plugin's volume or a mount under this name, which the services' specs do not show.
    package var isExternal: Bool = false
    /// That is a plugin's volume or a network file system.
    package var isShared: Bool?
    /// The nodes on which data was found under this name, as long as none of them is chosen.
    package var candidateNodes: [ObjectID]?
    /// The names of the services that have used the data.
    package var services: [String] = []
    /// The names of the services that have used another node's volume of the same name. Ask `isSeparate`.
    package var separateServices: [String] = []
    /// The IDs of the copies that completed moves have left behind. Only those are ever deleted without a request.
    package var movedCopies: [String] = []
    /// The ID of the copy that began the present data, if moves have followed.
    package var movedFrom: String?
    package var moveFailure: MoveFailure?
    /// The latest attempts, oldest first.
    package var backups: [BackupResult] = []
    package var lastGoodBackup: BackupResult?
    /// One time for all schedules. Only the migration reads it, and moves it into the series.
    package var scheduledAt: Timestamp?
    /// The one that was changed last comes last.
    package var series: [SeriesState]?
    /// The last one that passed, and the last attempt if that failed.
    package var lastVerification: VerificationResult?
    package var failedVerification: VerificationResult?
    /// Why `volume.on-loss=restore` does not restore the lost data.
    package var restoreObstacle: String?
    /// That has been tried for the present loss, and is not tried again.
    package var hasRestoreFailed: Bool?
    /// While its node is silent: the longest `reschedule.after` of its writers during that silence, in nanoseconds.
    package var lossDelay: Int64?
    /// The end of the time that its node gets to return too, after most members were out. Endless while they are.
    package var keptUntil: Timestamp?
    /// Set while its slot is the one that was its service's primary last.
    package var primarySince: Timestamp?
    /// The member began empty, or has lost the role of the primary, and has not been a ready replica since.
    package var isBehind: Bool?
    /// The nodes that have had the current copy beside its own node, and so have an image of that node's disk.
    package var clones: [ObjectID]?
    /// Set if the volume belongs to one slot, and no spec has its name.
    package var slot: SlotMount?
    /// Set if it is the copy that a cluster's member has of a named volume. It follows from the spec who uses it.
    package var member: SlotMount?
    /// The database whose files a node has seen in it.
    package var database: Database?
    /// The path at which that database's server has mounted it.
    package var serverPath: String?

    package init(name: String, stack: String?, copy: VolumeCopy, origin: VolumeOrigin?) {
        (self.name, self.stack, self.copy, self.origin) = (name, stack, copy, origin)
    }

    package var claim: VolumeClaim {
        var claim = VolumeClaim(name: name, copy: copy, origin: origin)
        claim.path = (slot ?? member)?.path
        claim.namedVolume = (slot ?? member)?.namedVolume
        return claim
    }

    /// The same across moves, and another after a restore or an empty start. Backups are tagged with it.
    package var history: String { movedFrom ?? copy.id }

    package static func resourceID(of name: String) -> ObjectID { "volume:" + name }

    package func validate() {}

    /// A volume's name is also that of a directory on its node.
    package static func isValidName(_ name: String) -> Bool {
        name.count <= 255 && name.utf8.first?.isAlphanumeric == true && name.isAlphanumeric(or: "_.-")
    }

    package static func checkName(_ name: String) throws(SwarmError) {
        guard isValidName(name) else {
            throw SwarmError(.invalidArgument, "a volume's name has 1 to 255 characters of [a-zA-Z0-9][a-zA-Z0-9_.-]")
        }
    }

    /// Makes another copy the current one.
    package mutating func replaceCopy(with new: VolumeCopy, origin: VolumeOrigin?, on owner: Node?, hasData: Bool) {
        (copy, self.origin, self.hasData) = (new, origin, hasData)
        (isMissing, isExternal, moveFailure, movedFrom) = (false, false, nil, nil)
        (restoreObstacle, hasRestoreFailed) = (nil, nil)
        lossDelay = nil
        keptUntil = nil
        if origin == .failover || origin == .empty {
            primarySince = nil
            isBehind = true
        }
        setOwner(owner)
    }

    package mutating func setOwner(_ owner: Node?) {
        (node, hostname, candidateNodes) = (owner?.id, owner?.displayName ?? "", nil)
    }

    /// A frequent schedule does not push out another target's last success or failure.
    package mutating func add(_ result: BackupResult) {
        backups.append(result)
        if result.error == nil { lastGoodBackup = result }
        guard backups.count > Self.maximumBackups else { return }
        let superseded: Int? = backups.indices.first { index in
            let old: BackupResult = backups[index]
            return backups[(index + 1)...].contains { new in
                new.target == old.target && new.mode == old.mode && (new.error == nil || old.error != nil)
            }
        }
        backups.remove(at: superseded ?? 0)
    }

    package mutating func add(_ result: VerificationResult) {
        failedVerification = result.error == nil ? nil : result
        if result.error == nil { lastVerification = result }
    }

    /// The attempts, oldest first.
    package func backups(at target: String) -> [BackupResult] {
        backups.filter { $0.target.lowercased() == target.lowercased() }
    }

    package mutating func append(_ item: String, to list: WritableKeyPath<TrackedVolume, [String]>) {
        guard !self[keyPath: list].contains(item) else { return }
        self[keyPath: list] = (self[keyPath: list] + [item]).suffix(Self.maximumListLength)
    }
}

/// One attempt to back up a volume.
package struct BackupResult: Sendable, Equatable, Codable {
    package var startedAt: Timestamp
    package var endedAt: Timestamp
    package var target: String
    package var mode: BackupMode
    /// Nil if it failed.
    package var snapshot: String?
    package var bytes: Int64?
    package var series: BackupSeries?
    /// The ``TrackedVolume/history`` that has this state in its past; nil if an earlier release made the backup.
    package var history: String?
    /// May quote a command's output.
    package var error: String?
    package var errorWithoutOutput: String?
    /// The snapshot is good, but something else is not, such as the removal of older ones.
    package var warning: String?

    package init(startedAt: Timestamp, endedAt: Timestamp, target: String, mode: BackupMode) {
        (self.startedAt, self.endedAt, self.target, self.mode) = (startedAt, endedAt, target, mode)
    }

    package func error(withOutput: Bool) -> String? {
        guard error != nil, !withOutput, mode == .command else { return error }
        return errorWithoutOutput ?? VolumeStepResult.hiddenError
    }
}

/// The nodes that have not reported their copies since `swarm restore`. The backup's records may be out of date, so no
/// task gets a volume while one of these nodes may still answer.
package struct VolumeSurvey: ResourcePayload, Equatable {
    package static let kind: String = "volume-survey"
    package var awaitedNodes: [ObjectID]

    package init(awaitedNodes: [ObjectID]) { self.awaitedNodes = awaitedNodes }

    package func validate() {}
}

extension Node {
    /// For messages.
    package var displayName: String { description.hostname ?? id }
}
