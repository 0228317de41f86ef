import Ports

/// A time in which no container writes to some volumes.
package struct WriterHold: Sendable {
    package enum Outcome: Sendable, Equatable {
        case completed, timedOut, cancelled
        /// The container of this name had to start, stop or run, so the volumes may have changed.
        case interrupted(by: String)
    }

    /// The volumes' directories, by name.
    let volumes: [String: String]
    /// By container. Those that a user has paused are not among them.
    var frozen: [String: Freezer] = [:]
    var work: Task<Void, any Error>?
    /// Set when the containers are thawed.
    var outcome: Outcome?

    /// Whether one of the mounts can write to a volume, by its name or by a bind of its directory.
    func isWritten(by mounts: [ContainerMount]) -> Bool {
        mounts.contains { mount in
            guard mount.isWritable else { return false }
            if mount.type == "volume" { return volumes[mount.name] != nil }
            return volumes.values.contains { ((mount.part ?? mount.source) + "/").hasPrefix($0 + "/") }
        }
    }
}
