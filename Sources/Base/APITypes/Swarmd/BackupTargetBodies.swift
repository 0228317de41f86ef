package import SwarmCore

/// The body of `POST /swarmd/backup-targets`.
package struct BackupTargetRequest: Sendable, Codable {
    package var name: String
    package var address: String
    package var password: String
    package var environment: [String: String]?
    package var sshKey: String?
    package var knownHosts: String?
    package var caCertificates: String?
    /// Replaces the secrets of the target that has this name and address.
    package var replace: Bool?

    package init(name: String, address: String, password: String) {
        (self.name, self.address, self.password) = (name, address, password)
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name", address = "Address", password = "Password", environment = "Env", sshKey = "SSHKey"
        case knownHosts = "KnownHosts", caCertificates = "CACertificates", replace = "Replace"
    }
}

/// The response of `POST /swarmd/backup-targets`.
package struct BackupTargetAdded: Sendable, Codable {
    /// False if the repository was there already.
    package var createdRepository: Bool
    package var warnings: [String]

    package init(createdRepository: Bool, warnings: [String]) {
        (self.createdRepository, self.warnings) = (createdRepository, warnings)
    }

    enum CodingKeys: String, CodingKey { case createdRepository = "CreatedRepository", warnings = "Warnings" }
}

/// An element of `GET /swarmd/backup-targets`. It holds no secret.
package struct BackupTargetSummary: Sendable, Codable {
    package var name: String
    package var address: String
    package var createdAt: Timestamp

    package init(name: String, address: String, createdAt: Timestamp) {
        (self.name, self.address, self.createdAt) = (name, address, createdAt)
    }

    enum CodingKeys: String, CodingKey { case name = "Name", address = "Address", createdAt = "CreatedAt" }
}

/// An element of `GET /swarmd/backup-targets/{name}`: one swarm's snapshots of one volume.
package struct BackupTargetContent: Sendable, Codable, Equatable {
    package var swarm: String
    package var isThisSwarm: Bool = false
    /// Nil for backups of the swarm's own state.
    package var volume: String?
    package var stack: String?
    package var count: Int = 0
    package var oldest: Timestamp
    /// The time, the ID, the mode and the size of the latest one.
    package var latest: VolumeBackupList.Entry

    package init(swarm: String, oldest: Timestamp, latest: VolumeBackupList.Entry) {
        (self.swarm, self.oldest, self.latest) = (swarm, oldest, latest)
    }

    enum CodingKeys: String, CodingKey {
        case swarm = "Swarm", isThisSwarm = "ThisSwarm", volume = "Volume", stack = "Stack", count = "Snapshots"
        case oldest = "Oldest", latest = "Latest"
    }
}

/// The response of `GET /swarmd/volumes/{name}/backups`.
package struct VolumeBackupList: Sendable, Codable, Equatable {
    /// A snapshot, or an attempt that failed.
    package struct Entry: Sendable, Codable, Equatable {
        /// Nil for a failed attempt.
        package var id: String?
        package var time: Timestamp
        package var mode: String
        package var bytes: Int64?
        /// The ID of the swarm that made the snapshot, if that is another.
        package var otherSwarm: String?
        /// The volume under which a replicated database's dump is saved, if that is another member's.
        package var otherVolume: String?
        package var error: String?
        package var warning: String?
        /// Such as `schedule of db` or `on request`; nil for a snapshot without a series tag.
        package var series: String?
        package var isPinned: Bool?
        /// The shorter `backup.keep` that would remove it.
        package var removedBy: String?

        package init(id: String?, time: Timestamp, mode: String) { (self.id, self.time, self.mode) = (id, time, mode) }

        enum CodingKeys: String, CodingKey {
            case id = "ID", time = "Time", mode = "Mode", bytes = "Bytes", otherSwarm = "OtherSwarm"
            case error = "Error", warning = "Warning", series = "Series", isPinned = "Pinned", removedBy = "RemovedBy"
            case otherVolume = "OtherVolume"
        }
    }

    package var target: String
    /// Newest first.
    package var backups: [Entry]
    /// Why the repository could not be read. The failed attempts are listed all the same.
    package var error: String?

    package init(target: String, backups: [Entry]) { (self.target, self.backups) = (target, backups) }

    enum CodingKeys: String, CodingKey { case target = "Target", backups = "Backups", error = "Error" }
}

/// The response of `POST /swarmd/backup/upload`.
package struct SwarmBackupUpload: Sendable, Codable {
    package var snapshot: String
    package var bytes: Int64
    /// No quorum has confirmed the state.
    package var mayLag: Bool
    /// The shell command that gets the file back.
    package var fetchCommand: String

    package init(snapshot: String, bytes: Int64, mayLag: Bool, fetchCommand: String) {
        (self.snapshot, self.bytes, self.mayLag, self.fetchCommand) = (snapshot, bytes, mayLag, fetchCommand)
    }

    enum CodingKeys: String, CodingKey {
        case snapshot = "Snapshot", bytes = "Bytes", mayLag = "MayLag", fetchCommand = "FetchCommand"
    }
}
