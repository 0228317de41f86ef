import CLinux
import Glibc
import Synchronization

/// One run of a ``Program`` in a process group of its own, which is killed when the program exits.
///
/// A parent-death signal is tied to the thread that starts a program, so the actor has a thread that lives as long.
package actor ProcessGroup {
    /// Ends a program that uses no processor time, which even a long checksum does.
    package struct StallLimit: Sendable {
        package var duration: Duration
        /// Called when the program has worked, at most twelve times in `duration`.
        package var didWork: @Sendable () -> Void = {}
        /// When something that the program may be waiting for last worked.
        package var lastOtherWork: @Sendable () -> ContinuousClock.Instant? = { nil }

        package init(_ duration: Duration) { self.duration = duration }
    }

    package enum Ending: Sendable, Equatable {
        /// The exit status, or 128 plus the signal that ended it.
        case exited(Int32)
        case stalled(for: Duration)
        case cancelled
    }

    private static let pollMilliseconds: Int32 = 200
    /// How long killed processes may keep the pipes open. Only a hung file system needs that long.
    private static let exitTimeout: Duration = .seconds(10)

    private nonisolated let thread = BlockingThread()
    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }
    /// `id` is nil once the group is killed: after its leader is reaped, the ID may be another's.
    private let state = Mutex<(id: Int32?, cancelledAt: ContinuousClock.Instant?)>((nil, nil))
    private let gracePeriod: Duration
    private let stallLimit: StallLimit?
    private var child: ChildProcess?
    /// The pipes of the output and the errors, each -1 after its end.
    private var pipes: [Int32] = []
    /// Readable at the leader's exit.
    private var exit: Int32 = -1
    private var killedAt: ContinuousClock.Instant?
    private var finalReads = 0
    private var stall: Ending?
    private var work = (ticks: 0, at: ContinuousClock.now, sampledAt: ContinuousClock.now)

    /// `gracePeriod` is the time between SIGINT and SIGKILL after a cancellation.
    package init(gracePeriod: Duration = .zero, stallLimit: StallLimit? = nil) {
        self.gracePeriod = gracePeriod
        self.stallLimit = stallLimit
    }

    deinit { if exit >= 0 { close(exit) } }

    /// Returns the leader's ID, or nil if the group is cancelled already.
    @discardableResult package func start(_ program: Program) throws(Program.StartFailure) -> Int32? {
        guard state.withLock({ $0.cancelledAt == nil }) else { return nil }
        var program = program
        program.hasOwnSession = true
        let child = try program.start()
        state.withLock { $0.id = child.id }
        self.child = child
        pipes = child.pipes
        exit = clinux_pidfd_open(child.id)
        return child.id
    }

    /// Any thread may call it, also before the start.
    package nonisolated func cancel() {
        state.withLock { state in
            state.cancelledAt = state.cancelledAt ?? .now
            if let id = state.id { kill(-id, gracePeriod > .zero ? SIGINT : SIGKILL) }
        }
    }

    /// The next captured bytes of the output and of separate errors, or nil once all processes have ended.
    package func next() -> (output: [UInt8], errors: [UInt8])? {
        while child != nil {
            if let killedAt {
                // A slow reader still gets what the pipes hold after the timeout.
                finalReads += 1
                let isLate = killedAt + Self.exitTimeout <= .now && finalReads > ChildProcess.maximumFinalReads
                if isLate || pipes.allSatisfy({ $0 < 0 }) { break }
            }
            var requests = (pipes + [killedAt == nil ? exit : -1]).map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            _ = unsafe poll(&requests, 3, Self.pollMilliseconds)
            let bytes = pipes.indices.map { requests[$0].revents == 0 ? nil : ChildProcess.read(pipes[$0]) }
            for index in pipes.indices where bytes[index]?.isEmpty == true { pipes[index] = -1 }
            let hasExited = exit >= 0 ? requests[2].revents != 0 : pipes.allSatisfy { $0 < 0 }
            let isOverdue = state.withLock { $0.cancelledAt }.map { $0 + gracePeriod <= .now } == true
            if killedAt == nil, hasExited || isOverdue || checkForStall() {
                state.withLock { if let id = $0.id.take() { kill(-id, SIGKILL) } }
                killedAt = .now
            }
            if bytes.contains(where: { $0?.isEmpty == false }) { return (bytes[0] ?? [], bytes[1] ?? []) }
        }
        return nil
    }

    /// Drops the remaining output, and reaps the leader. Call it once.
    @discardableResult package func wait() -> Ending {
        while next() != nil {}
        let status = child.take()?.wait(timeout: nil, output: .keepLast(0)).status ?? SIGKILL
        guard state.withLock({ $0.cancelledAt == nil }) else { return stall ?? .cancelled }
        return stall ?? .exited(status & 0x7f == 0 ? status >> 8 & 0xff : 128 + status & 0x7f)
    }

    private func checkForStall() -> Bool {
        guard let limit = stallLimit, work.sampledAt + limit.duration / 12 <= .now else { return false }
        work.sampledAt = .now
        let ticks = processorTicks()
        if exchange(&work.ticks, with: ticks) != ticks {
            work.at = work.sampledAt
            limit.didWork()
        }
        guard max(work.at, limit.lastOtherWork() ?? work.at) + limit.duration <= work.sampledAt else { return false }
        stall = .stalled(for: limit.duration)
        return true
    }

    /// The processor time that its living processes have used.
    private func processorTicks() -> Int {
        let members: [Int32] = SystemFile.names(in: "/proc").compactMap { Int32($0) }.filter {
            getpgid($0) == child?.id
        }
        return members.reduce(0) { ticks, process in
            // proc_pid_stat(5): the user and system times are the 12th and 13th fields after the name.
            let fields: Substring = SystemFile.text("/proc/\(process)/stat").split(separator: ")").last ?? ""
            return fields.split(separator: " ").dropFirst(11).prefix(2).compactMap { Int($0) }.reduce(ticks, +)
        }
    }
}
