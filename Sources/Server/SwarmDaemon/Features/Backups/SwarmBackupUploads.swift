import APITypes
import ClusterSecurity
import CoreMetrics
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry
import VolumeEngines

/// Sends the swarm's encrypted backup to a backup target, on request and on a schedule.
///
/// The schedule is apart from the directory's, so that the retries for a failing target push out no files there.
@NodeLoop
final class SwarmBackupUploads {
    struct Status: Encodable, Sendable {
        var name: String
        var lastSuccess: Timestamp?
        var error: String?

        enum CodingKeys: String, CodingKey { case name = "Name", lastSuccess = "LastSuccess", error = "Error" }
    }

    private static let fileName: String = "swarm.backup"
    private static let tags: [String] = [ResticSnapshot.ownTag, "swarm-state"]

    private let settings: BackupSettings
    private let backups: Backups
    private let context: NodeContext
    private let driver: NodeDriver
    private var current: (clusterID: String, schedule: BackupSchedule)?
    private var error: String?

    init(_ settings: BackupSettings, _ backups: Backups, _ node: NodeParts) {
        (self.settings, self.backups, context, driver) = (settings, backups, node.context, node.driver)
    }

    /// Nil without a schedule.
    var status: Status? {
        settings.target.map { Status(name: $0, lastSuccess: current?.schedule.succeededAt, error: error) }
    }

    /// No retention removes a snapshot that was sent on request.
    func send(
        to name: String, _ passphrase: Passphrase, extraTags: [String] = []
    ) async throws(SwarmError) -> SwarmBackupUpload {
        let input: BackupInput = try await backups.input()
        let store: ObjectStore = input.confirmed ?? driver.store
        let target: BackupTarget = try store.backupTargetResource(named: name).spec.payload(as: BackupTarget.self)
        let repository: ResticRepository = try context.repository(name, target)
        let file: [UInt8] = try await BackupWorker.run { try input.content().encrypted(with: passphrase) }
        let tags: [String] = Self.tags + extraTags + (try await repository.orderTags(at: context.clock.timestamp()))
        let snapshot: VolumeStepResult.Snapshot = try await repository.backUp(
            file: Self.fileName, host: store.cluster?.id ?? "", tags: tags, progress: { _ in },
            from: { stream throws(SwarmError) in try await stream.write(file) })
        let address: String = "'" + target.shownAddress.replacing("'", with: #"'\''"#) + "'"
        return SwarmBackupUpload(
            snapshot: snapshot.id, bytes: snapshot.bytes, mayLag: input.confirmed == nil,
            fetchCommand: "restic -r \(address) dump \(snapshot.id) /\(Self.fileName) > \(Self.fileName)")
    }

    /// Runs until it is cancelled.
    func run() async {
        guard settings.target != nil else { return }
        while await context.clock.tick(every: .seconds(1)) { await check(at: context.clock.timestamp()) }
    }

    /// Sends a backup if one is due.
    func check(at now: Timestamp) async {
        guard let name = settings.target, let passphraseFile = settings.passphraseFile,
            let cluster = backups.managedCluster, let node = driver.nodeID
        else {
            (current, error) = (nil, nil)
            return
        }
        // Each manager keeps its own number of snapshots, as it does of files.
        let (ownTags, rootEpoch): ([String], UInt64) = (["scheduled-by=" + node], cluster.rootEpoch ?? 0)
        if current?.clusterID != cluster.id {
            let newest: Timestamp? = try? await repository(name).snapshots(tagged: [Self.tags + ownTags]).last?.time
            current = (cluster.id, BackupSchedule(interval: settings.interval, newest: newest, rootEpoch: rootEpoch))
        }
        if current?.schedule.isDue(at: now, rootEpoch: rootEpoch) == true {
            do throws(SwarmError) {
                let passphrase: Passphrase = try await BackupWorker.run { try Passphrase(file: passphraseFile) }
                let upload: SwarmBackupUpload = try await send(to: name, passphrase, extraTags: ownTags)
                current?.schedule.succeeded(at: now, rootEpoch: rootEpoch)
                error = nil
                context.logger.info(
                    "scheduled backup sent", metadata: ["target": "\(name)", "snapshot": "\(upload.snapshot)"])
                await forget(ownTags, at: name, of: cluster.id, sparing: upload.snapshot)
            } catch {
                guard !Task.isCancelled else { return }
                current?.schedule.failed(at: context.clock.timestamp())
                self.error = error.description
                context.logger.error("scheduled backup failed", metadata: ["error": "\(error)"])
                ScheduledBackups.countFailure()
            }
        }
        if settings.directory == nil { ScheduledBackups.showLastSuccess(current?.schedule.succeededAt) }
    }

    private func forget(_ tags: [String], at name: String, of swarm: ObjectID, sparing snapshot: String) async {
        guard let keep = BackupRetention(String(settings.keep)) else { return }
        do throws(SwarmError) {
            let rule = RetentionRule(subject: Self.tags, series: tags, host: swarm, keep: keep)
            try await SnapshotKeeper(repository(name)).apply([rule], sparing: [snapshot])
        } catch { context.logger.warning("cannot remove old scheduled backups", metadata: ["error": "\(error)"]) }
    }

    private func repository(_ name: String) throws(SwarmError) -> ResticRepository {
        try context.repository(name, driver.store.backupTargetResource(named: name).spec.payload(as: BackupTarget.self))
    }
}
