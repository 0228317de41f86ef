import CLinux
import Glibc
package import HostSystem
package import SwarmCore

/// One run of rsync or restic. None of its processes outlives the run, the Swift task or the daemon.
package struct EngineProcess: Sendable {
    package struct Outcome: Sendable {
        /// The exit status, or 128 plus the signal that ended it.
        package var status: Int32
        /// The last lines of its standard error.
        package var errors: [String]
    }

    /// Ends a program that uses no processor time, which even a long checksum does.
    package struct StallLimit: Sendable {
        package var duration: Duration
        /// Called when the program has worked, at most twelve times in `duration`.
        package var didWork: @Sendable () -> Void = {}
        /// When something that the program may be waiting for last worked.
        package var lastOtherWork: @Sendable () -> ContinuousClock.Instant? = { nil }

        package init(_ duration: Duration) { self.duration = duration }
    }

    private static let errorLinesMax: Int = 8
    private static let errorLineBytesMax: Int = 8 << 10
    private static let pollMilliseconds: Int32 = 200
    /// How long killed processes may keep the pipes open. Only a hung file system needs that long.
    private static let exitTimeout: Duration = .seconds(10)

    private let path: String
    private let arguments: [String]
    /// `NAME=VALUE` entries. `PATH` and `LC_ALL` are fixed, and nothing is inherited.
    package var environment: [String] = []
    package var confinements: [Confinement] = []
    /// The program also gets it as descriptor 3.
    package var input: Program.Input = .null
    /// Takes the standard output instead of `onLine`.
    package var outputDescriptor: Int32?
    /// A longer line of output is cut.
    package var lineBytesMax: Int = 16 << 20
    /// The time between SIGINT and SIGKILL after a cancellation, in which restic removes its lock.
    package var gracePeriod: Duration = .zero
    package var stallLimit: StallLimit?

    /// `path` is absolute, as from ``find(_:)``.
    package init(_ path: String, _ arguments: [String]) { (self.path, self.arguments) = (path, arguments) }

    /// The path of an installed program, or an error that names this node and the Debian package.
    package static func find(_ name: String, package: String? = nil) throws(SwarmError) -> String {
        if let path: String = Program.find(name) { return path }
        throw SwarmError(
            .failedPrecondition,
            "\(name) is not installed on node \(hostname): run \"apt install \(package ?? name)\" there")
    }

    /// This node's name, for errors that are read elsewhere.
    package static var hostname: String {
        var name: [CChar] = [CChar](repeating: 0, count: 256)
        unsafe gethostname(&name, name.count - 1)
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    /// Returns once all its processes have ended. Throws if it cannot start, stalls, or the task is cancelled.
    ///
    /// The closures get each line that is not empty, on a thread of the run's own. A carriage return ends a line too.
    package func run(
        onLine: @escaping @Sendable (String) -> Void = { _ in },
        onErrorLine: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(SwarmError) -> Outcome {
        let group: ProcessGroup = ProcessGroup()
        let result: Result<Outcome, SwarmError> = await withTaskCancellationHandler {
            // The parent-death signal is tied to the thread that starts the program, so that thread waits for it.
            await onOwnThread {
                Result { () throws(SwarmError) in try supervise(group, onLine: onLine, onErrorLine: onErrorLine) }
            }
        } onCancel: {
            group.cancel(with: gracePeriod > .zero ? SIGINT : SIGKILL)
        }
        return try result.get()
    }

    private var name: String { String(path.split(separator: "/").last ?? "") }
    private var cancellation: SwarmError { SwarmError(.unavailable, "\(name) was cancelled") }

    private func supervise(
        _ group: ProcessGroup, onLine: (String) -> Void, onErrorLine: (String) -> Void
    ) throws(SwarmError) -> Outcome {
        var output: LinePipe = try LinePipe(lineBytesMax: lineBytesMax)
        var errors: LinePipe = try LinePipe(lineBytesMax: Self.errorLineBytesMax)
        var program: Program = try Confinement.program(path, arguments, environment: environment, in: confinements)
        (program.input, program.errors) = (input, .descriptor(errors.writingEnd))
        program.output = .descriptor(outputDescriptor ?? output.writingEnd)
        guard let child: ChildProcess = try group.start(program) else { throw cancellation }
        output.closeWritingEnd()
        errors.closeWritingEnd()
        let exit: Int32 = clinux_pidfd_open(child.id)
        defer { if exit >= 0 { close(exit) } }

        var (tail, failure): ([String], SwarmError?) = ([], nil)
        var watch: StallWatch? = stallLimit.map { StallWatch($0) }
        var killedAt: ContinuousClock.Instant?
        while killedAt.map({ (output.isOpen || errors.isOpen) && .now < $0 + Self.exitTimeout }) ?? true {
            var requests: [pollfd] = [output.readingEnd, errors.readingEnd, killedAt == nil ? exit : -1].map {
                pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
            }
            _ = unsafe poll(&requests, 3, Self.pollMilliseconds)
            if requests[0].revents != 0 { output.read(onLine) }
            if requests[1].revents != 0 {
                errors.read { line in
                    tail = tail.suffix(Self.errorLinesMax - 1) + [line]
                    onErrorLine(line)
                }
            }
            guard killedAt == nil else { continue }
            if let limit: Duration = stallLimit?.duration, watch?.isStalled(group) == true {
                failure = SwarmError(
                    .deadlineExceeded,
                    "\(name) on node \(Self.hostname) did nothing for \(GoDuration.format(limit.wholeNanoseconds)): "
                        + "check the disks for errors")
            }
            let hasExited: Bool = exit >= 0 ? requests[2].revents != 0 : !errors.isOpen
            if hasExited || failure != nil || group.cancelledAt.map({ $0 + gracePeriod <= .now }) == true {
                group.kill()
                killedAt = .now
            }
        }
        let raw: Int32 = child.wait(timeout: nil, output: .keepLast(0)).status ?? SIGKILL
        if let failure { throw failure }
        guard group.cancelledAt == nil else { throw cancellation }
        let status: Int32 = raw & 0x7f == 0 ? raw >> 8 & 0xff : 128 + raw & 0x7f
        guard status != Confinement.failureStatus else {
            throw SwarmError(
                .failedPrecondition,
                "cannot confine \(name) to the volume on node \(Self.hostname), which takes Linux 5.10 and "
                    + "util-linux 2.38", cause: tail.joined(separator: "; "))
        }
        return Outcome(status: status, errors: tail)
    }
}

/// Runs blocking calls away from the cooperative pool. The thread lives until `body` returns.
func onOwnThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    let thread: BlockingThread = BlockingThread()
    defer { withExtendedLifetime(thread) {} }
    return await Task.detached(executorPreference: thread) { body() }.value
}

private struct StallWatch {
    private let limit: EngineProcess.StallLimit
    private var ticks: Int = 0
    private var workedAt: ContinuousClock.Instant = .now
    private var sampledAt: ContinuousClock.Instant = .now

    init(_ limit: EngineProcess.StallLimit) { self.limit = limit }

    mutating func isStalled(_ group: ProcessGroup) -> Bool {
        guard sampledAt + limit.duration / 12 <= .now else { return false }
        sampledAt = .now
        let former: Int = exchange(&ticks, with: group.processorTicks())
        if former != ticks {
            workedAt = sampledAt
            limit.didWork()
        }
        return max(workedAt, limit.lastOtherWork() ?? workedAt) + limit.duration <= sampledAt
    }
}

/// A pipe from a program, read as lines.
private struct LinePipe: ~Copyable {
    private(set) var readingEnd: Int32
    private(set) var writingEnd: Int32
    private let lineBytesMax: Int
    private var line: [UInt8] = []
    private var buffer: [UInt8] = [UInt8](repeating: 0, count: 64 << 10)

    init(lineBytesMax: Int) throws(SwarmError) {
        var ends: [Int32] = [-1, -1]
        guard unsafe clinux_pipe(&ends) == 0 else { throw SwarmError(errno: errno, "cannot create a pipe") }
        readingEnd = ends[0]
        writingEnd = ends[1]
        self.lineBytesMax = lineBytesMax
    }

    deinit { for end in [readingEnd, writingEnd] where end >= 0 { close(end) } }

    var isOpen: Bool { readingEnd >= 0 }

    mutating func closeWritingEnd() { close(exchange(&writingEnd, with: -1)) }

    mutating func read(_ onLine: (String) -> Void) {
        let capacity: Int = buffer.count
        let count: Int = unsafe Glibc.read(readingEnd, &buffer, capacity)
        if count < 0, errno == EINTR { return }
        if count <= 0 { close(exchange(&readingEnd, with: -1)) }
        for byte in count > 0 ? buffer[..<count] : [UInt8(ascii: "\n")] {
            if byte != UInt8(ascii: "\n"), byte != UInt8(ascii: "\r") {
                if line.count < lineBytesMax { line.append(byte) }
            } else if !line.isEmpty {
                onLine(String(decoding: exchange(&line, with: []), as: UTF8.self))
            }
        }
    }
}

extension SwarmError {
    init(errno code: Int32, _ message: String) {
        let isFull: Bool = code == ENOSPC || code == EDQUOT
        self.init(
            isFull ? .resourceExhausted : code == ENOENT ? .notFound : .internal,
            "\(message) on node \(EngineProcess.hostname)", cause: unsafe String(cString: strerror(code)),
            reason: isFull ? .diskFull : nil)
    }
}
