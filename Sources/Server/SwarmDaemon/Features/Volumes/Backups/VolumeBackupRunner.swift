import ContainerdRuntime
import FoundationEssentials
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import VolumeEngines

/// Does the work of backups, restores and verifications on this node. A phase can be run again after a crash.
final class VolumeBackupRunner: Sendable {
    struct Source: Sendable {
        var name: String
        /// The volume's `_data`.
        var directory: String
        var stack: String?
    }

    typealias Progress = @Sendable (VolumeProgress) -> Void

    /// A backup of more bytes checks its target during the first pass. For a small one, that costs more than it saves.
    private static let earlyCheckBytes: Int64 = 1 << 30

    let pools: VolumePools
    private let retention = DeferredRetention()
    private let context: NodeContext
    private let runtime: ContainerdRuntimeService
    private let finalPass: FinalPass
    private let stagingDirectory: String
    private let room: VolumeRoom
    private let trial: ImageTrial
    /// By operation: a cancelled phase may still be ending when its directory is wanted again.
    private let directories = Turnstile(limit: 1)
    private let working = Mutex<Set<ObjectID>>([])

    /// `stagingDirectory` is the runner's alone, on the volumes' file system.
    @NodeLoop init(_ node: NodeParts, _ host: DaemonHost, _ room: VolumeRoom, stagingDirectory: String) {
        (context, runtime, self.stagingDirectory) = (node.context, host.runtime, stagingDirectory)
        finalPass = FinalPass(runtime: host.runtime, readiness: node.readiness)
        self.room = room
        pools = VolumePools(memoryBytes: node.context.facts.memoryBytes)
        trial = ImageTrial(
            runtime: host.runtime, prober: node.context.ports.prober, hostname: node.context.facts.hostname)
    }

    /// At the daemon's start: thaws what an earlier daemon left paused, and deletes its key files and trials.
    func recover() async {
        await runtime.thawLeftovers()
        await trial.removeLeftovers()
        _ = try? await BlockingWork.run { [path = context.resticRunDirectory] in ResticFiles.remove(path) }
    }

    /// Does the present phase for all volumes at one moment. The last phase's result has the snapshots.
    ///
    /// After a success, the staged data stays until ``removeStaging(except:)``, so that the phase can be repeated.
    func backUp(
        _ job: VolumeJob, _ sources: [Source], progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) -> VolumeStepResult {
        guard let settings = job.operation.backup else { throw SwarmError(.internal, "the operation is no backup") }
        let repository: ResticRepository = try repository(settings.target, job)
        let upload = BackupUpload(
            job: job, settings: settings, repository: repository, retention: retention, progress: progress)
        return try await withStaging(of: job.operation.id) { directory throws(SwarmError) in
            let staging = BackupStaging(
                directory: directory, sources: sources, operation: job.operation, room: room, progress: progress,
                boot: runtime.boot)
            let direct: DirectUpload? =
                settings.usesStaging == false ? DirectUpload(upload: upload, staging: staging) : nil
            // The tasks are stopped for this phase, so it waits for no other backup.
            if job.operation.phase == .finishing {
                // A repetition could spoil a copy whose completion the leader has heard of.
                if await !staging.isComplete { try await finish(staging, direct, pause: nil) }
                return VolumeStepResult()
            }
            let pool: VolumePool = job.operation.phase == .preparing ? pools.backups : pools.uploads
            return try await pool.run(job.operation, progress) { [self] () throws(SwarmError) in
                if settings.mode == .command { return try await upload.dump(sources, runtime) }
                if job.operation.phase == .preparing {
                    if let direct { try await direct.firstPass() } else { try await firstPass(staging, upload) }
                    if settings.mode == .stop { return VolumeStepResult() }
                    try await finish(staging, direct, pause: .nanoseconds(settings.maximumPauseNanoseconds))
                }
                if let direct { return try await direct.finish() }
                return try await upload.send(from: staging)
            }
        }
    }

    /// Its scratch volumes are gone when it returns.
    func verify(_ job: VolumeJob, progress: @escaping Progress) async throws(SwarmError) -> VolumeStepResult {
        let repository: ResticRepository = try repository(job.operation.restore?.target ?? "", job)
        return try await pools.verifications.run(job.operation, progress) { [self] () throws(SwarmError) in
            try await withStaging(of: job.operation.id) { directory throws(SwarmError) in
                // An earlier daemon may have left a part.
                await remove(directory)
                let verification = BackupVerification(
                    job: job, repository: repository, room: room, trial: trial, progress: progress)
                let result: VolumeStepResult = try await verification.run(in: directory)
                await remove(directory)
                return result
            }
        }
    }

    /// Whether there is staged data, for which the node has to ask a manager whether it is still needed.
    var hasStaging: Bool { (try? FileManager.default.contentsOfDirectory(atPath: stagingDirectory))?.isEmpty == false }

    /// Deletes the staged data of all other operations, except where a phase is still ending.
    func removeStaging(except operations: Set<ObjectID>) async {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: stagingDirectory)) ?? []
        for name in names where !operations.contains(name) && !working.withLock({ $0.contains(name) }) {
            try? await withStaging(of: name) { staging in await remove(staging) }
        }
    }

    /// Makes `directory`, which must not exist, the verified root of the saved volume. A dump is one file in it.
    func restore(
        _ job: VolumeJob, into directory: String, progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) {
        guard let restore = job.operation.restore, let target = restore.target else {
            throw SwarmError(.internal, "the operation restores from no backup target")
        }
        let repository: ResticRepository = try repository(target, job)
        progress(VolumeProgress("opening"))
        // restic writes beside the directory.
        let parent: String = String(directory[..<(directory.lastIndex(of: "/") ?? directory.endIndex)])
        let choice = SnapshotChoice(
            try await repository.snapshots(ofVolume: restore.volume),
            of: "volume \(restore.volume) at backup target \(target)")
        try await repository.restore(
            choice.snapshot(beginningWith: restore.snapshot ?? ""), into: directory,
            reserve: { bytes throws(SwarmError) in
                try await room.reserve(TreeSize(bytes: bytes), in: parent, for: job.operation, progress)
            }, progress: progress)
    }

    private func repository(_ name: String, _ job: VolumeJob) throws(SwarmError) -> ResticRepository {
        guard let target = job.target else { throw SwarmError(.notFound, "backup target \(name) has been removed") }
        return try context.repository(name, target)
    }

    private func firstPass(_ staging: BackupStaging, _ upload: BackupUpload) async throws(SwarmError) {
        let sizes: [TreeSize] = try await staging.measure()
        let isLarge: Bool = sizes.reduce(TreeSize(), +).bytes > Self.earlyCheckBytes
        try await Concurrently.run { () throws(SwarmError) in
            // No task is stopped for a target that cannot take the backup.
            if upload.settings.mode == .stop || isLarge { try await upload.repository.open() }
        } and: { () throws(SwarmError) in
            try await staging.firstPass(sizes)
        }
    }

    private func finish(_ staging: BackupStaging, _ direct: DirectUpload?, pause: Duration?) async throws(SwarmError) {
        let activity: String = pause == nil ? "copying" : "paused"
        try await finalPass.run(staging.operation.id, staging.sources, pause: pause) { () throws(SwarmError) in
            if let direct { return try await direct.prepareFinalPass(showing: activity) }
            return try await staging.prepareFinalPass(showing: activity)
        } undo: {
            await direct?.rejectFinalPass()
        }
        try await staging.markComplete()
    }

    /// A failure frees the room at once. A cancellation does not, because the next daemon may continue.
    private func withStaging<Value: Sendable>(
        of operation: ObjectID, _ body: (String) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await directories.pass(operation) { () throws(SwarmError) in
            working.withLock { _ = $0.insert(operation) }
            defer { working.withLock { _ = $0.remove(operation) } }
            let staging: String = stagingDirectory + "/" + operation
            do throws(SwarmError) { return try await body(staging) } catch {
                if !Task.isCancelled { await remove(staging) }
                throw error
            }
        }
    }

    private func remove(_ directory: String) async {
        guard (try? await BlockingWork.run { ResticFiles.remove(directory) }) != true else { return }
        context.logger.warning("cannot delete a backup's staged data", metadata: ["path": "\(directory)"])
    }
}
