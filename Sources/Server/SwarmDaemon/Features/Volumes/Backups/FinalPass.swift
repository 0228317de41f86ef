import ContainerdRuntime
import SwarmCore
import SwarmModel

/// Lets a backup read its volumes at one moment, at which no container writes.
struct FinalPass: Sendable {
    typealias Work = @Sendable () async throws(SwarmError) -> Void

    /// A pass is repeated if a writer had to start or stop during it.
    private static let maximumAttempts: Int = 3

    let runtime: ContainerdRuntimeService
    let readiness: ReadinessMonitor

    /// Freezes the writers for at most `pause` at a time. Without a `pause`, it fails if one runs.
    ///
    /// `prepare` gives the work of each attempt, and `undo` follows each one that has not completed.
    func run(
        _ operation: ObjectID, _ sources: [VolumeBackupRunner.Source], pause: Duration?,
        prepare: () async throws(SwarmError) -> Work, undo: () async -> Void
    ) async throws(SwarmError) {
        var writer: String = ""
        let volumes = Dictionary(sources.map { ($0.name, $0.directory) }) { first, _ in first }
        for _ in 0..<Self.maximumAttempts {
            let result: Result<WriterHold.Outcome, SwarmError>
            do throws(SwarmError) {
                result = .success(
                    try await runtime.holdWriters(
                        of: volumes, pause: pause, willFreeze: { await readiness.setFrozen($0, by: operation) },
                        prepare()))
            } catch { result = .failure(error) }
            await readiness.setFrozen([], by: operation)
            if (try? result.get()) != .completed { await undo() }
            switch try result.get() {
            case .completed: return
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
}
