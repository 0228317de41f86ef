import SwarmCore
import SwarmModel

/// What the node has seen at the writable mounts of a task's container. It is a part of the container's record.
struct MountHistory: Codable, Sendable, Equatable {
    /// It has an entry for each mount that may hold data, even if there is nothing to report of it.
    var findings: [MountFinding] = []
    /// The node's other disks below a `disk` mount, as `/a/b` from there, by the mount's path.
    var innerDisks: [String: [String]] = [:]
    /// The paths that the image declares as volumes.
    var imageVolumes: [String] = []
    /// What has changed until then is not the task's work.
    var since: Timestamp
    /// An earlier release has created the container.
    var isInherited: Bool = false
    /// The container has ended, and the node has had its last look.
    var isFinal: Bool = false

    /// If there are too many, those that tie the task to its node come first.
    var reported: [MountFinding] {
        let others: [MountFinding] = findings.filter { !$0.isWatched && ($0.place == .server || $0.database != nil) }
        return Array((findings.filter(\.isWatched) + others).prefix(MountFinding.maximumCount))
    }

    /// Adds what a look has found. Nothing that is known gets lost, in whichever order the looks end.
    mutating func merge(_ seen: MountFinding) {
        guard let index = findings.firstIndex(where: { $0.path == seen.path }) else { return }
        if seen.isWritten { findings[index].isWritten = true }
        if findings[index].files == nil { findings[index].files = seen.files }
        if findings[index].server == nil { findings[index].server = seen.server }
    }
}

extension MountFinding {
    var isWatched: Bool { place == .unnamed || place == .disk }
    var awaitsWrite: Bool { isWatched && !isWritten }
    /// Whether a further look could add anything.
    var isOpen: Bool { awaitsWrite || files == nil || server == nil }
}
