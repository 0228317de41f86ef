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

    private static let errorLinesMax: Int = 8
    private static let errorLineBytesMax: Int = 8 << 10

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
    package var stallLimit: ProcessGroup.StallLimit?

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
        let group = ProcessGroup(gracePeriod: gracePeriod, stallLimit: stallLimit)
        let result: Result<Outcome, SwarmError> = await withTaskCancellationHandler {
            do throws(SwarmError) { return .success(try await supervise(group, onLine, onErrorLine)) } catch {
                return .failure(error)
            }
        } onCancel: {
            group.cancel()
        }
        return try result.get()
    }

    private var name: String { String(path.split(separator: "/").last ?? "") }

    private func supervise(
        _ group: isolated ProcessGroup, _ onLine: @Sendable (String) -> Void, _ onErrorLine: @Sendable (String) -> Void
    ) throws(SwarmError) -> Outcome {
        var program: Program = try Confinement.program(path, arguments, environment: environment, in: confinements)
        (program.input, program.errors) = (input, .capturedSeparately)
        if let outputDescriptor { program.output = .descriptor(outputDescriptor) }
        do { try group.start(program) } catch { throw SwarmError(errno: error.code, "cannot start \(program.name)") }
        var output = LineSplitter(lineBytesMax: lineBytesMax)
        var errors = LineSplitter(lineBytesMax: Self.errorLineBytesMax)
        var tail: [String] = []
        func deliver(_ bytes: (output: [UInt8], errors: [UInt8])) {
            output.add(bytes.output, onLine)
            errors.add(bytes.errors) { line in
                tail = tail.suffix(Self.errorLinesMax - 1) + [line]
                onErrorLine(line)
            }
        }
        while let bytes = group.next() { deliver(bytes) }
        // The last lines may have no end.
        deliver(([UInt8(ascii: "\n")], [UInt8(ascii: "\n")]))
        switch group.wait() {
        case .cancelled: throw SwarmError(.unavailable, "\(name) was cancelled")
        case .stalled(let limit):
            throw SwarmError(
                .deadlineExceeded,
                "\(name) on node \(Self.hostname) did nothing for \(GoDuration.format(limit.wholeNanoseconds)): "
                    + "check the disks for errors")
        case .exited(Confinement.failureStatus):
            throw SwarmError(
                .failedPrecondition,
                "cannot confine \(name) to the volume on node \(Self.hostname), which takes Linux 5.10 and "
                    + "util-linux 2.38", cause: tail.joined(separator: "; "))
        case .exited(let status): return Outcome(status: status, errors: tail)
        }
    }
}

/// Runs blocking calls away from the cooperative pool. The thread lives until `body` returns.
func onOwnThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    let thread: BlockingThread = BlockingThread()
    defer { withExtendedLifetime(thread) {} }
    return await Task.detached(executorPreference: thread) { body() }.value
}

private struct LineSplitter {
    let lineBytesMax: Int
    var line: [UInt8] = []

    mutating func add(_ bytes: [UInt8], _ onLine: (String) -> Void) {
        for byte in bytes {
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
