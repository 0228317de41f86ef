import ContainerdRuntime
import SwarmCore
import SwarmModel
import VolumeEngines

/// Brings the staged copies to one moment, at which no container writes.
struct FinalPass: Sendable {
    /// A pass is repeated if a writer had to start or stop during it.
    private static let maximumAttempts: Int = 3

    let runtime: ContainerdRuntimeService
    let readiness: ReadinessMonitor

    /// Freezes the writers for at most `pause` at a time. Without a `pause`, it fails if one runs.
    func run(
        _ operation: ObjectID, _ sources: [VolumeBackupRunner.Source], to staging: BackupStaging, pause: Duration?,
        _ progress: @escaping VolumeBackupRunner.Progress
    ) async throws(SwarmError) {
        var writer: String = ""
        for _ in 0..<Self.maximumAttempts {
            let result: Result<WriterHold.Outcome, SwarmError>
            do throws(SwarmError) {
                result = .success(try await attempt(operation, sources, staging, pause, progress))
            } catch { result = .failure(error) }
            await readiness.setFrozen([], by: operation)
            switch try result.get() {
            case .completed: return try await staging.markComplete()
            case .interrupted(let name): writer = name
            case .cancelled: throw SwarmError(.unavailable, "the backup was cancelled")
            case .timedOut:
                let limit: String = GoDuration.format(pause?.wholeNanoseconds ?? 0)
                throw SwarmError(
                    .deadlineExceeded,
                    "the final pass took longer than backup.max-pause (\(limit)), "
                        + "and the tasks run again. Raise it, or set backup.mode to stop or command")
            }
        }
        throw SwarmError(
            .unavailable,
            "the volume's containers started or stopped during each of \(Self.maximumAttempts) final passes, last "
                + "\(writer). Try again when they are steady")
    }

    private func attempt(
        _ operation: ObjectID, _ sources: [VolumeBackupRunner.Source], _ staging: BackupStaging, _ pause: Duration?,
        _ progress: @escaping VolumeBackupRunner.Progress
    ) async throws(SwarmError) -> WriterHold.Outcome {
        let rsync = try Rsync()
        let volumes = Dictionary(sources.map { ($0.name, $0.directory) }) { first, _ in first }
        let activity: String = pause == nil ? "copying" : "paused"
        return try await runtime.holdWriters(
            of: volumes, pause: pause, willFreeze: { await readiness.setFrozen($0, by: operation) },
            { () throws(SwarmError) in
                progress(VolumeProgress(activity))
                for source in sources {
                    try await rsync.copy(source.directory, to: staging.path(of: source), .final) {
                        progress(VolumeProgress(activity, bytes: $0.bytes, totalBytes: $0.totalBytes))
                    }
                }
            })
    }
}
