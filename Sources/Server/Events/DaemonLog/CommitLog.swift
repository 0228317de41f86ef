package import Store
package import SwarmCore
package import SwarmModel

/// Derives log entries from the changes in a commit. It has no state, so every manager logs the same events.
package enum CommitLog {
    /// Entries of an older commit state its time. A manager applies old commits when it joins or catches up.
    static let maximumAge: Duration = .seconds(10)

    /// `hostname` looks up a node by its ID.
    package static func entries(
        for commit: Commit, volumes: [VolumeEvent] = [], at now: Timestamp, hostname: (ObjectID) -> String?
    ) -> [LogEntry] {
        var entries: [LogEntry] = []
        for change in commit.changes {
            switch (change.before, change.after) {
            case (nil, .node(let node)?): entries.append(NodeLog.joined(node))
            case (.node(let node)?, nil): entries.append(NodeLog.removed(node))
            case (.node(let old)?, .node(let new)?): entries += NodeLog.entries(from: old, to: new)
            case (.service(let old)?, .service(let new)?):
                entries += UpdateLog.entries(from: old, to: new) + ScalingLog.entries(from: old, to: new)
            case (.task(let old)?, .task(let new)?):
                entries += TaskLog.entries(from: old.status, to: new, hostname: hostname)
                entries += TaskNews.all(in: change).map(\.logEntry)
            case (nil, .task(let new)?): entries += TaskLog.entries(from: TaskStatus(), to: new, hostname: hostname)
            default: break
            }
        }
        entries += volumes.map(\.logEntry)
        if !entries.isEmpty, now - commit.time > maximumAge {
            for index in entries.indices { entries[index].fields["committed"] = commit.time.description }
        }
        return entries
    }
}
