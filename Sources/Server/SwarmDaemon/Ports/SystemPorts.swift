import ClusterSecurity
import ContainerdRuntime
import FoundationEssentials
import HostSystem
import NIOCore
import Persistence
import SwarmCore

/// The machine's clocks, with timers on the node's loop.
struct LoopClock: NodeClock {
    func now() -> Instant { SystemClock.now() }
    func timestamp() -> Timestamp { SystemClock.timestamp() }

    @NodeLoop func schedule(after delay: Duration, _ body: @escaping @NodeLoop () -> Void) -> CancelTimer {
        let timer = NodeLoop.eventLoop.scheduleTask(in: .nanoseconds(delay.wholeNanoseconds)) { NodeLoop.runHere(body) }
        return { timer.cancel() }
    }

    func sleep(for delay: Duration) async -> Bool { (try? await Task.sleep(for: delay)) != nil }

    /// Wakes only the loop, whereas `Task.sleep` wakes two more threads.
    @NodeLoop func tick(every interval: Duration) async -> Bool {
        let timer: Scheduled<Void> = NodeLoop.eventLoop.scheduleTask(in: TimeAmount(Ticks.delay(every: interval))) {}
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                timer.futureResult.whenComplete { _ in continuation.resume() }
            }
        } onCancel: {
            timer.cancel()
        }
        return !Task.isCancelled
    }
}

/// The Raft log on disk, encrypted with the node's storage keys.
struct DiskLogStorage: LogStorage {
    func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    func open(
        _ path: String, for identity: NodeIdentity, report: @escaping @Sendable (LogWriter.Report) -> Void
    ) throws(SwarmError) -> any OpenLog {
        try LogWriter(path: path, identity.storageRing(.raftLog), identity.storageRing(.snapshot), report)
    }

    func remove(_ path: String) { LogWriter.remove(path) }
}

extension LogWriter: OpenLog {
    var snapshotExecutor: (any TaskExecutor)? { background }
}

extension ContainerdRuntimeService: NodeRuntime {}
