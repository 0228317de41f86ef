import HostSystem
import Persistence
import SwarmCore
import Synchronization

/// Writes small files on a thread of its own, and of each the newest content alone.
///
/// A sync takes as long as the disk likes, and the driver carries the peers' connections: a leader that says nothing
/// for as long as an election's time-out is none any more.
actor StateFiles {
    private nonisolated let thread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    private nonisolated let waiting = WaitingFiles()

    /// Never blocks.
    ///
    /// - Parameter write: comes on the thread of this actor; not at all when the same path is saved again before.
    nonisolated func save(_ path: String, _ write: @escaping @Sendable () -> Void) {
        waiting.put(path, write)
        Task { await self.finish() }
    }

    /// Writes on the caller's thread: after a write that is under way, and in place of one that waits for `path`.
    nonisolated func saveNow(_ path: String, _ write: () throws(SwarmError) -> Void) throws(SwarmError) {
        try waiting.writeNow(path, write)
    }

    /// Returns once the disk has taken, or refused, all that was saved before.
    func finish() { while waiting.writeNext() {} }
}

private final class WaitingFiles: Sendable {
    private let writes = Mutex<[String: @Sendable () -> Void]>([:])
    /// Held while a file is written: an older content must not come after a newer one.
    private let writing = Mutex(())

    func put(_ path: String, _ write: @escaping @Sendable () -> Void) { writes.withLock { $0[path] = write } }

    func writeNow(_ path: String, _ write: () throws(SwarmError) -> Void) throws(SwarmError) {
        try writing.withLock { _ throws(SwarmError) in
            writes.withLock { $0[path] = nil }
            try write()
        }
    }

    /// - Returns: false when nothing waits.
    func writeNext() -> Bool {
        writing.withLock { _ in
            let write = writes.withLock { $0.popFirst()?.value }
            write?()
            return write != nil
        }
    }
}
