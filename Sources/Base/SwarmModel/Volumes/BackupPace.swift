package import SwarmCore

/// How often the backups of a series count towards its retention. Those in between are *extra backups*.
package struct BackupPace: Sendable, Equatable, Codable {
    /// The confirmed schedule; nil for backups on request, and until a schedule has been seen.
    package var schedule: String?
    /// When the last backup that counted began.
    package var countedAt: Timestamp?
    /// No backup counts before this time, whatever the schedule says.
    package var heldUntil: Timestamp?
    /// Names the extra backups since the last confirmation; nil if there are none.
    package var mark: String?

    package init() {}
}

/// What one backup of one volume knows of the extra backups in its series.
package struct ExtraBackups: Sendable, Equatable, Codable {
    /// See ``BackupPace/mark``.
    package var mark: String
    /// Whether this backup is one of them.
    package var includesThis: Bool

    package init(mark: String, includesThis: Bool) { (self.mark, self.includesThis) = (mark, includesThis) }
}
