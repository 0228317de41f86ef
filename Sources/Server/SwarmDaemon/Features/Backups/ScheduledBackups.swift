import ClusterSecurity
import CoreMetrics
import Logging
import SwarmCore
import SwarmModel
import Telemetry

/// Writes a backup at intervals while this node is a manager.
@NodeLoop
final class ScheduledBackups {
    /// The response of `GET /swarmd/backup/schedule`.
    struct Status: Encodable, Sendable {
        var directory: String?
        var lastSuccess: Timestamp?
        /// Why the latest attempt failed; nil after a success.
        var error: String?
        var target: SwarmBackupUploads.Status?

        enum CodingKeys: String, CodingKey {
            case directory = "Directory"
            case lastSuccess = "LastSuccess"
            case error = "Error"
            case target = "Target"
        }
    }

    private static let checkInterval: Duration = .seconds(1)

    private let settings: BackupSettings
    private let backups: Backups
    private let context: NodeContext
    private var current: (clusterID: String, schedule: BackupSchedule)?
    private var error: String?

    init(_ settings: BackupSettings, _ backups: Backups, _ context: NodeContext) {
        (self.settings, self.backups, self.context) = (settings, backups, context)
    }

    private var logger: Logger { context.logger }

    var status: Status {
        Status(directory: settings.directory, lastSuccess: current?.schedule.succeededAt, error: error)
    }

    /// Runs until it is cancelled.
    func run() async {
        guard settings.directory != nil else { return }
        while await context.clock.tick(every: Self.checkInterval) { await check(at: context.clock.timestamp()) }
    }

    /// Writes a backup if one is due.
    func check(at now: Timestamp) async {
        guard let path = settings.directory, let passphraseFile = settings.passphraseFile,
            let cluster = backups.managedCluster
        else {
            (current, error) = (nil, nil)
            return
        }
        let directory = BackupDirectory(path: path, clusterID: cluster.id)
        let rootEpoch = cluster.rootEpoch ?? 0
        if current?.clusterID != cluster.id {
            let newest = try? await BackupWorker.run { directory.times.last }
            current = (cluster.id, BackupSchedule(interval: settings.interval, newest: newest, rootEpoch: rootEpoch))
        }
        if current?.schedule.isDue(at: now, rootEpoch: rootEpoch) == true {
            do throws(SwarmError) {
                try await write(to: directory, passphraseFile: passphraseFile, rootEpoch: rootEpoch, at: now)
                error = nil
            } catch {
                self.error = error.description
                logger.error("scheduled backup failed", metadata: ["error": "\(error)"])
                Self.countFailure()
            }
        }
        Self.showLastSuccess(current?.schedule.succeededAt)
    }

    static func countFailure() {
        Counter("swarmd_backup_failures_total", help: "Scheduled backups that failed.").increment()
    }

    static func showLastSuccess(_ time: Timestamp?) {
        Meter(
            "swarmd_backup_last_success_timestamp_seconds", help: "Time of the newest scheduled backup; 0 if none."
        ).set(Double(time?.seconds ?? 0))
    }

    private func write(
        to directory: BackupDirectory, passphraseFile: String, rootEpoch: UInt64, at now: Timestamp
    ) async throws(SwarmError) {
        // The attempt counts as failed until its file is on disk.
        current?.schedule.failed(at: now)
        let passphrase = try await BackupWorker.run { try Passphrase(file: passphraseFile) }
        let input = try await backups.input()
        let path = try await BackupWorker.run {
            try directory.add(try input.content().encrypted(with: passphrase), takenAt: now)
        }
        current?.schedule.succeeded(at: now, rootEpoch: rootEpoch)
        if input.confirmed == nil {
            logger.warning("scheduled backup written without a quorum; it may lag", metadata: ["file": "\(path)"])
        } else {
            logger.info("scheduled backup written", metadata: ["file": "\(path)"])
        }
        try await BackupWorker.run { [keep = settings.keep] in try directory.prune(keeping: keep, latest: now) }
    }
}
