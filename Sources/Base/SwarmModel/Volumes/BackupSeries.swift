package import SwarmCore

/// Those of one swarm's snapshots of one volume that a retention thins together.
package struct BackupSeries: Sendable, Hashable, Codable, CustomStringConvertible {
    /// The service whose settings apply; empty if none uses the volume. A name outlives `stack rm`, unlike an ID.
    package let service: String
    /// False for backups on request.
    package let isScheduled: Bool
    package let target: String

    package init(service: String, isScheduled: Bool, target: String) {
        (self.service, self.isScheduled, self.target) = (service, isScheduled, target.lowercased())
    }

    package var description: String { isScheduled ? "schedule of \(service)" : "on request" }

    /// The retention that the service asks for; nil keeps all snapshots.
    package func retention(in spec: ServiceSpec?) -> BackupRetention? {
        guard let options = spec?.options, options.backupTarget?.lowercased() == target else { return nil }
        return isScheduled || options.backupSchedule == nil ? options.backupKeep : nil
    }
}

/// What a volume's record remembers of a series. So a service that is removed and created again changes nothing.
package struct SeriesState: Sendable, Equatable, Codable {
    package let series: BackupSeries
    /// The next scheduled backup and verification are the first ones after these times.
    package var scheduledAt: Timestamp?
    package var verificationScheduledAt: Timestamp?
    /// A shorter retention that an operator has agreed to.
    package var confirmed: BackupRetention?
    /// The retention of the last backup; nil kept all.
    package private(set) var applied: BackupRetention?
    package private(set) var hasBackups: Bool = false
    package var pace: BackupPace?

    package init(_ series: BackupSeries, hasBackups: Bool = false) {
        (self.series, self.hasBackups) = (series, hasBackups)
    }

    /// Whether this retention could remove a snapshot that the last one has kept.
    package func isShortened(by asked: BackupRetention?) -> Bool { hasBackups && longer(asked) != asked }

    /// Returns the retention of a backup that begins now. Until a shorter one is confirmed, both keep their snapshots.
    package mutating func beginBackup(asking asked: BackupRetention?) -> BackupRetention? {
        applied = isShortened(by: asked) && confirmed != asked ? longer(asked) : asked
        (hasBackups, confirmed) = (true, nil)
        return applied
    }

    private func longer(_ asked: BackupRetention?) -> BackupRetention? { applied.flatMap { asked?.union($0) } }
}

extension TrackedVolume {
    package subscript(key: BackupSeries) -> SeriesState {
        get {
            // A full list may have dropped the series, and then its snapshots stay until an operator has agreed.
            series?.first { $0.series == key }
                ?? SeriesState(key, hasBackups: series?.count ?? 0 >= Self.maximumListLength)
        }
        set {
            guard newValue != self[key] else { return }
            series = Array(((series ?? []).filter { $0.series != key } + [newValue]).suffix(Self.maximumListLength))
        }
    }
}

extension Cluster {
    /// The host of the swarm's snapshots. A restored swarm has its own, because the original may still be running.
    package var snapshotHost: String { restoreID.map { id + "-" + $0 } ?? id }
}

extension Timestamp {
    /// For messages.
    package var inWholeSeconds: Timestamp { self + .nanoseconds(-fraction) }
}
