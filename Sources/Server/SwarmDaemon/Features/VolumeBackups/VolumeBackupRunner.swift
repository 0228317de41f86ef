import ContainerdRuntime
import FoundationEssentials
import Logging
import Ports
import SwarmCore
import SwarmModel
import Synchronization
import VolumeEngines

/// Does the work of backups and restores on the node that has the data. A phase can be run again after a crash.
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

    private let context: NodeContext
    private let runtime: ContainerdRuntimeService
    private let finalPass: FinalPass
    private let stagingDirectory: String
    private let backups = Turnstile(limit: 2)
    /// By operation: a cancelled phase may still be ending when its directory is wanted again.
    private let directories = Turnstile(limit: 1)
    private let working = Mutex<Set<ObjectID>>([])

    /// `stagingDirectory` is the runner's alone, on the volumes' file system.
    @NodeLoop init(_ node: NodeParts, _ host: DaemonHost, stagingDirectory: String) {
        (context, runtime, self.stagingDirectory) = (node.context, host.runtime, stagingDirectory)
        finalPass = FinalPass(runtime: host.runtime, readiness: node.readiness)
    }

    /// At the daemon's start: thaws what an earlier daemon left paused, and deletes its key files.
    func recover() async {
        await runtime.thawLeftovers()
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
        return try await withStaging(of: job.operation.id) { staging throws(SwarmError) in
            // The tasks are stopped for this phase, so it waits for no other backup.
            if job.operation.phase == .finishing {
                // A repetition could spoil a copy whose completion the leader has heard of.
                if await staging.isComplete { return VolumeStepResult() }
                try await finalPass.run(job.operation.id, sources, to: staging, pause: nil, progress)
                return VolumeStepResult()
            }
            progress(VolumeProgress("waiting"))
            return try await backups.pass("") { () throws(SwarmError) in
                let upload = BackupUpload(job: job, settings: settings, repository: repository, progress: progress)
                if settings.mode == .command { return try await upload.dump(sources, runtime) }
                if job.operation.phase == .preparing {
                    try await firstPass(sources, to: staging, settings.mode, repository, progress)
                    if settings.mode == .stop { return VolumeStepResult() }
                    let pause: Duration = .nanoseconds(settings.maximumPauseNanoseconds)
                    try await finalPass.run(job.operation.id, sources, to: staging, pause: pause, progress)
                }
                return try await upload.send(sources, from: staging)
            }
        }
    }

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
        let snapshot: ResticSnapshot = try ResticSnapshot.choose(
            restore.snapshot, from: try await repository.snapshots(ofVolume: restore.volume), swarm: job.swarmID,
            subject: "volume \(restore.volume) at backup target \(target)")
        try await repository.restore(snapshot, into: directory, progress: progress)
    }

    private func repository(_ name: String, _ job: VolumeJob) throws(SwarmError) -> ResticRepository {
        guard let target = job.target else { throw SwarmError(.notFound, "backup target \(name) has been removed") }
        return try context.repository(name, target)
    }

    private func firstPass(
        _ sources: [Source], to staging: BackupStaging, _ mode: BackupMode, _ repository: ResticRepository,
        _ progress: @escaping Progress
    ) async throws(SwarmError) {
        let rsync = try Rsync()
        let bytes: Int64 = try await staging.prepare(for: sources)
        try await Concurrently.run { () throws(SwarmError) in
            // No task is stopped for a target that cannot take the backup.
            if mode == .stop || bytes > Self.earlyCheckBytes { try await repository.open() }
        } and: { () throws(SwarmError) in
            for source in sources {
                try await rsync.copy(source.directory, to: staging.path(of: source), .first, progress: progress)
            }
        }
    }

    /// A failure frees the room at once. A cancellation does not, because the next daemon may continue.
    private func withStaging<Value: Sendable>(
        of operation: ObjectID, _ body: (BackupStaging) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await directories.pass(operation) { () throws(SwarmError) in
            working.withLock { _ = $0.insert(operation) }
            defer { working.withLock { _ = $0.remove(operation) } }
            let staging = BackupStaging(directory: stagingDirectory + "/" + operation)
            do throws(SwarmError) { return try await body(staging) } catch {
                if !Task.isCancelled { await remove(staging) }
                throw error
            }
        }
    }

    private func remove(_ staging: BackupStaging) async {
        guard (try? await BlockingWork.run { ResticFiles.remove(staging.directory) }) != true else { return }
        context.logger.warning("cannot delete a backup's staged data", metadata: ["path": "\(staging.directory)"])
    }
}
