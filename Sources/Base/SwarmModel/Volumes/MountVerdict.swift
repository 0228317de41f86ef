/// What becomes of the data at one path of a service's tasks. `MountJudge` derives it, and nothing stores it.
package struct MountVerdict: Sendable, Equatable, Codable {
    package enum Kind: String, Sendable, Codable {
        case volume, bind, tmpfs, anonymous
        /// An anonymous volume for a `VOLUME` of the image.
        case image
    }

    package enum Fate: String, Sendable, Codable {
        case followsTask = "follows-task", eachNode = "each-node", shared, lostWithTask = "lost-with-task"

        package var text: String {
            switch self {
            case .followsTask: "follows its task"
            case .eachNode: "stays on each node"
            case .shared: "shared storage"
            case .lostWithTask: "lost with the task"
            }
        }
    }

    /// The worst comes first.
    package enum Backup: String, Sendable, Codable, CaseIterable {
        /// The service has a schedule, which does not save this data.
        case leftOut = "left-out"
        case failing
        case notAsked = "not-asked"
        /// A schedule covers it, and has made no snapshot yet.
        case pending
        /// It has a snapshot, and no schedule.
        case onRequest = "on-request"
        case scheduled

        package var isScheduled: Bool { self == .failing || self == .pending || self == .scheduled }
    }

    package var service: String
    package var path: String
    package var kind: Kind
    /// A volume's name or a path of the node. It may have a template.
    package var source: String
    /// False for what the task only reads, for sockets and devices, and for memory.
    package var holdsData: Bool = true
    /// Whether a task is known to have put data there.
    package var hasData: Bool?
    /// The database whose files lie there.
    package var database: Database?
    /// The node that the task stays on for this folder.
    package var boundNode: String?
    package var fate: Fate = .eachNode
    package var fateReason: String = ""
    package var backup: Backup = .notAsked
    package var backupReason: String = ""
    /// What its user is unlikely to expect, with the remedy.
    package var warnings: [String] = []

    package init(service: String, path: String, kind: Kind, source: String) {
        (self.service, self.path, self.kind, self.source) = (service, path, kind, source)
    }

    package var subject: String {
        switch kind {
        case .volume: "volume \(source)"
        case .bind: "path \(source)"
        case .tmpfs: "the tmpfs at \(path)"
        case .anonymous: "the anonymous volume at \(path)"
        case .image: "the image's volume at \(path)"
        }
    }

    /// Such as `not backed up (no backup.schedule)`.
    package var backupText: String {
        let answer: String =
            switch backup {
            case .scheduled, .onRequest: "backed up"
            case .pending: "not backed up yet"
            case .failing: "backups fail"
            case .leftOut, .notAsked: "not backed up"
            }
        return "\(answer) (\(backupReason))"
    }

    package var text: String { "\(fate.text) (\(fateReason)), \(backupText)" }

    enum CodingKeys: String, CodingKey {
        case service = "Service", path = "Path", kind = "Kind", source = "Source", holdsData = "HoldsData"
        case fate = "Fate", fateReason = "FateReason", backup = "Backup", backupReason = "BackupReason"
        case warnings = "Warnings", hasData = "HasData", database = "Database", boundNode = "BoundNode"
    }
}

extension [MountVerdict] {
    /// For one service's verdicts: whether it has a schedule that saves nothing.
    package var hasIdleSchedule: Bool { contains { $0.backup == .leftOut } && !contains(where: \.backup.isScheduled) }
}
