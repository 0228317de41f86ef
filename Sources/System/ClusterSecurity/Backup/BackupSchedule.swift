package import SwarmCore

/// The daemon's settings for scheduled backups.
package struct BackupSettings: Sendable, Equatable {
    package static let intervalMin: Duration = .seconds(1)
    package static let keepRange = 1...10_000

    /// Scheduled backups go to the directory and to the backup target of this name. Without either there are none.
    package var directory: String?
    package var target: String?
    package var passphraseFile: String?
    package var interval: Duration = .seconds(12 * 3600)
    package var keep = 14

    package init() {}

    package func validate() throws(SwarmError) {
        guard directory != nil || target != nil, passphraseFile == nil else { return }
        let flag: String = directory == nil ? "--backup-target" : "--backup-dir"
        throw SwarmError(.invalidArgument, "\(flag) needs --backup-passphrase-file: backups are always encrypted")
    }
}

/// Decides when one swarm's next scheduled backup is due.
package struct BackupSchedule: Sendable {
    /// A failed backup is retried after this time, or after the interval if that is shorter.
    package static let retryInterval: Duration = .seconds(60)

    private let interval: Duration
    private var rootEpoch: UInt64
    private var failedAt: Timestamp?
    package private(set) var succeededAt: Timestamp?

    /// `newest` is the time of the newest backup that exists, so that a restart does not shift the schedule.
    package init(interval: Duration, newest: Timestamp?, rootEpoch: UInt64) {
        (self.interval, succeededAt, self.rootEpoch) = (interval, newest, rootEpoch)
    }

    /// A change of the root CA makes a backup due at once: nodes no longer trust the key in the older ones.
    package func isDue(at now: Timestamp, rootEpoch: UInt64) -> Bool {
        // A time in the future means that the clock was set back. Waiting for it could take years.
        func hasPassed(_ wait: Duration, since time: Timestamp) -> Bool { now < time || now - time >= wait }
        if let failedAt { return hasPassed(min(interval, Self.retryInterval), since: failedAt) }
        guard let succeededAt, rootEpoch == self.rootEpoch else { return true }
        return hasPassed(interval, since: succeededAt)
    }

    package mutating func succeeded(at time: Timestamp, rootEpoch: UInt64) {
        (succeededAt, failedAt, self.rootEpoch) = (time, nil, rootEpoch)
    }

    package mutating func failed(at time: Timestamp) { failedAt = time }
}
