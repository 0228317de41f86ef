package import SwarmCore

/// Decides when a node saves one task's file, from what it sees of the file once in each `pollInterval`.
package struct SaveSchedule: Sendable {
    package static let pollInterval: Duration = .seconds(1)
    /// The least time between two attempts, which limits the writes to the Raft log.
    package static let minimumInterval: Duration = .seconds(5)

    /// Identifies the state of a file without reading it.
    package struct Stamp: Sendable, Equatable {
        package var sizeBytes: Int64
        package var mode: UInt32
        package var modified: Timestamp

        package init(sizeBytes: Int64, mode: UInt32, modified: Timestamp) {
            (self.sizeBytes, self.mode, self.modified) = (sizeBytes, mode, modified)
        }
    }

    private var seen: Stamp?
    private var saved: Stamp?
    private var notBefore: Instant = .zero

    package init() {}

    /// Returns true if the file is to be saved now. It must be the same as at the last poll, so that it is not saved
    /// in the middle of a write.
    package mutating func observe(_ stamp: Stamp?, at now: Instant) -> Bool {
        defer { seen = stamp }
        guard let stamp, stamp == seen, isUnsaved(stamp), now >= notBefore else { return false }
        notBefore = now + Self.minimumInterval
        return true
    }

    /// An empty file is never saved: a program that is killed while it rewrites its file leaves one.
    package func isUnsaved(_ stamp: Stamp) -> Bool { stamp != saved && stamp.sizeBytes > 0 }

    package mutating func didSave(_ stamp: Stamp) { saved = stamp }
}
