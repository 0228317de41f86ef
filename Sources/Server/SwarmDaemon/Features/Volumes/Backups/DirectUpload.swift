import HostSystem
import SwarmCore
import SwarmModel
import VolumeEngines

/// A backup without staging: restic reads the volumes themselves, first while the tasks run and then while they wait.
struct DirectUpload: Sendable {
    /// The tasks wait for the repository's lock too.
    private static let lockTimeout: Duration = .seconds(20)

    let upload: BackupUpload
    /// It holds only the empty directories at which restic sees the volumes.
    let staging: BackupStaging

    private var host: String { upload.job.swarmID }

    /// Uploads most of the data, so that the final pass only has to read it.
    func firstPass() async throws(SwarmError) {
        for source in staging.sources {
            _ = try await upload.repository.backUp(
                source.name, in: staging.directory, live: source.directory, host: host,
                tags: ResticSnapshot.preliminaryTags(volume: source.name), progress: upload.progress)
        }
    }

    func prepareFinalPass(showing activity: String) async throws(SwarmError) -> FinalPass.Work {
        let sizes: [TreeSize] = try await staging.measure()
        let order: [String] = try await upload.orderTags()
        var repository: ResticRepository = upload.repository
        repository.limits.lock = Self.lockTimeout
        return { [repository] () throws(SwarmError) in
            for (source, size) in zip(staging.sources, sizes) {
                _ = try await repository.backUp(
                    source.name, in: staging.directory, live: source.directory, host: host,
                    tags: upload.tags(source, bytes: size.inodes > 0 ? size.bytes : nil) + order
                ) { upload.progress(VolumeProgress(activity, bytes: $0.bytes, totalBytes: $0.totalBytes)) }
            }
        }
    }

    /// A snapshot of a pass that has not completed may have been read after the thaw. This runs despite a cancellation.
    func rejectFinalPass() async {
        await Task { for tags in ownTags { await upload.repository.reject(tags, host: host) } }.value
    }

    /// It asks the repository for the snapshots, because the final pass may have been a phase of its own.
    func finish() async throws(SwarmError) -> VolumeStepResult {
        var result = VolumeStepResult()
        for snapshot in try await upload.repository.snapshots(tagged: ownTags) {
            result.snapshots[snapshot.volume ?? ""] = .init(
                id: String(snapshot.id.prefix(8)), bytes: snapshot.bytes ?? 0)
        }
        guard result.snapshots.count == staging.sources.count else {
            throw SwarmError(.unavailable, "the final pass was interrupted, and has left no snapshot. Try again")
        }
        result.warning = await upload.applyRetention(
            after: result, and: staging.sources.map { RetentionRule(preliminariesOf: $0.name, host: host) })
        return result
    }

    private var ownTags: [[String]] {
        staging.sources.map { ResticSnapshot.tags(volume: $0.name, operation: staging.operation.id) }
    }
}
