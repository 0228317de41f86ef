import CLinux
import Glibc
import HostSystem
package import SwarmCore

/// The pipe through which restic reads a stream.
///
/// restic takes the end of its input for a complete file, so the pipe must not end for any other reason. A watchdog
/// holds it open if the daemon crashes, until restic is gone.
package actor ResticInput {
    /// `F_SETPIPE_SZ`, and the most that it allows by default.
    private static let (resize, capacity): (Int32, Int32) = (1031, 1 << 20)

    private let thread = BlockingThread()
    /// It stays open here too, so a restic that fails on a lock leaves the bytes for the next one.
    nonisolated let readingEnd: Int32
    private var writing: (end: Int32, watchdog: Watchdog)?
    /// The bytes that were written.
    package private(set) var count: Int64 = 0

    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    init() throws(SwarmError) {
        var ends: [Int32] = [-1, -1]
        guard unsafe clinux_pipe(&ends) == 0 else { throw SwarmError(errno: errno, "cannot create a pipe") }
        let watchdog: Watchdog
        // A write fails on a full pipe too, but only the lack of a reader kills the shell, with SIGPIPE.
        do { watchdog = try Watchdog("while :; do printf x; sleep 1; done", output: .descriptor(ends[1])) } catch {
            for end in ends { Glibc.close(end) }
            throw error
        }
        _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
        // Only speed depends on it.
        _ = fcntl(ends[1], Self.resize, Self.capacity)
        (readingEnd, writing) = (ends[0], (ends[1], watchdog))
    }

    deinit { Glibc.close(readingEnd) }

    /// Returns when the pipe has taken the bytes.
    package func write(_ bytes: [UInt8]) async throws(SwarmError) {
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            guard let end = writing?.end, !Task.isCancelled else {
                throw SwarmError(.unavailable, "the backup was cancelled")
            }
            guard Self.isReady(end, for: POLLOUT, milliseconds: 100) else {
                await Task.yield()
                continue
            }
            let written: Int = unsafe rest.withUnsafeBytes {
                unsafe Glibc.write(end, $0.baseAddress, $0.count)
            }
            guard written >= 0 || errno == EAGAIN else { throw SwarmError(errno: errno, "cannot write to restic") }
            rest = rest.dropFirst(max(written, 0))
            count += Int64(max(written, 0))
        }
    }

    /// The stream's length while the pipe is empty and more is to come.
    var starvedAt: Int64? { writing != nil && !Self.isReady(readingEnd, for: POLLIN, milliseconds: 0) ? count : nil }

    /// Returns when the pipe is full or the stream is complete, or false if nothing was written for `silence`.
    ///
    /// restic starts only then, so a command that hangs before it holds no lock on the repository.
    func waitUntilFilled(silence: Duration) async throws(SwarmError) -> Bool {
        var last: (count: Int64, time: ContinuousClock.Instant) = (count, .now)
        while let end = writing?.end, Self.isReady(end, for: POLLOUT, milliseconds: 0) {
            if count != last.count { last = (count, .now) }
            guard last.time.duration(to: .now) < silence else { return false }
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else {
                throw SwarmError(.unavailable, "the backup was cancelled")
            }
        }
        return true
    }

    /// Call it when the stream is complete, or else when restic is gone.
    func close() {
        guard let (end, watchdog) = writing.take() else { return }
        watchdog.dismiss()
        Glibc.close(end)
    }

    private static func isReady(_ descriptor: Int32, for event: Int32, milliseconds: Int32) -> Bool {
        var request = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        return unsafe poll(&request, 1, milliseconds) > 0
    }
}
