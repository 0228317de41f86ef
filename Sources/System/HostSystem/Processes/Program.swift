import CLinux
import Glibc
package import SwarmCore

/// A program to start, and what it starts with.
///
/// The calling thread starts it, so it gets that thread's namespaces, and a parent-death signal is tied to that thread.
/// By default it inherits no blocked or ignored signal, and no descriptor other than its standard streams.
package struct Program: Sendable {
    package enum Input: Sendable {
        case null
        /// Must fit into a pipe. It is written before the start, so the caller can neither block nor get SIGPIPE.
        case bytes([UInt8])
        case descriptor(Int32)
    }

    package enum Output: Sendable {
        case null, inherited
        /// Goes to the one pipe that ``ChildProcess`` reads.
        case captured
        /// Goes to a second pipe, which only ``ProcessGroup`` reads.
        case capturedSeparately
        case appended(toFile: String)
        case descriptor(Int32)
    }

    package struct StartFailure: Error {
        /// An `errno` value.
        package let code: Int32
        package var reason: String { unsafe String(cString: strerror(code)) }
    }

    package static let systemDirectories: [String] = [
        "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin",
    ]
    package static let systemPath: String = systemDirectories.joined(separator: ":")

    private let path: String
    private let arguments: [String]
    private let environment: [String]?
    /// The program's `argv[0]`.
    package var name: String
    package var input: Input = .null
    package var output: Output = .captured
    /// Nil sends errors to the same place as `output`.
    package var errors: Output?
    /// Detaches it from the caller's terminal and process group.
    package var hasOwnSession: Bool = false
    /// Passes on what the user's shell set up: descriptors without close-on-exec, and ignored signals except SIGPIPE.
    package var inheritsShellState: Bool = false
    /// Blocks SIGINT and SIGQUIT, which a terminal sends to the whole process group.
    package var blocksInterrupts: Bool = false

    /// A `path` without a slash is looked up in the caller's PATH.
    ///
    /// `environment` holds `NAME=VALUE` entries, or is nil for the caller's.
    package init(_ path: String, _ arguments: [String], environment: [String]?) {
        (self.path, name, self.arguments, self.environment) = (path, path, arguments, environment)
    }

    /// The path of an installed program. Relative directories are skipped, so the working directory cannot supply it.
    package static func find(_ name: String, in directories: [String] = systemDirectories) -> String? {
        directories.filter { $0.hasPrefix("/") }.map { "\($0)/\(name)" }.first { unsafe access($0, X_OK) == 0 }
    }

    /// Starts it so that it can outlive the caller: in a session of its own, with both outputs appended to `logFile`.
    package func startDetached(logFile: String) throws(SwarmError) -> ChildProcess {
        var program: Program = self
        (program.output, program.hasOwnSession) = (.appended(toFile: logFile), true)
        do { return try program.start() } catch {
            throw SwarmError(.unavailable, "cannot start \(path): \(SystemError(error.code))")
        }
    }

    package func start() throws(StartFailure) -> ChildProcess {
        var files: StreamFiles = StreamFiles()
        var streams: [Int32] = [try files.open(input), try files.open(output)]
        if let errors { streams.append(try files.open(errors)) } else { streams.append(max(streams[1], 1)) }
        let words = unsafe ([name] + arguments).map { unsafe strdup($0) } + [nil]
        let variables = unsafe environment.map { unsafe $0.map { unsafe strdup($0) } + [nil] }
        let strings = unsafe words + (variables ?? [])
        defer { for index in unsafe strings.indices { unsafe free(strings[index]) } }
        let options = clinux_spawn_options(
            own_session: hasOwnSession, inherits: inheritsShellState, blocks_interrupts: blocksInterrupts)
        var id: pid_t = 0
        let code: Int32 = unsafe clinux_spawn(path, words, variables, streams, options, &id)
        guard code == 0 else { throw StartFailure(code: code) }
        return ChildProcess(id: id, pipes: files.takeCapturedOutput())
    }
}

/// Opens a program's standard streams, and closes the caller's copies.
private struct StreamFiles: ~Copyable {
    private var owned: [Int32] = []
    private var captures: [[Int32]?] = [nil, nil]

    deinit { for descriptor in owned { close(descriptor) } }

    mutating func open(_ input: Program.Input) throws(Program.StartFailure) -> Int32 {
        switch input {
        case .null: return try open("/dev/null", O_RDONLY)
        case .descriptor(let descriptor): return descriptor
        case .bytes(let bytes):
            let ends: [Int32] = try makePipe()
            guard fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0, unsafe write(ends[1], bytes, bytes.count) == bytes.count
            else { throw Program.StartFailure(code: E2BIG) }
            close(owned.removeLast())
            return ends[0]
        }
    }

    mutating func open(_ output: Program.Output) throws(Program.StartFailure) -> Int32 {
        switch output {
        case .null: return try open("/dev/null", O_WRONLY)
        case .inherited: return -1
        case .appended(let path): return try open(path, O_WRONLY | O_CREAT | O_APPEND)
        case .descriptor(let descriptor): return descriptor
        case .captured: return try capture(0)
        case .capturedSeparately: return try capture(1)
        }
    }

    private mutating func capture(_ index: Int) throws(Program.StartFailure) -> Int32 {
        if let ends = captures[index] { return ends[1] }
        let ends: [Int32] = try makePipe()
        captures[index] = ends
        return ends[1]
    }

    /// Hands over the reading ends of the pipes, with -1 where nothing is captured.
    mutating func takeCapturedOutput() -> [Int32] {
        let descriptors = captures.map { $0?[0] ?? -1 }
        owned.removeAll(where: descriptors.contains)
        return descriptors
    }

    private mutating func open(_ path: String, _ flags: Int32) throws(Program.StartFailure) -> Int32 {
        let descriptor: Int32 = unsafe Glibc.open(path, flags | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Program.StartFailure(code: errno) }
        owned.append(descriptor)
        return descriptor
    }

    private mutating func makePipe() throws(Program.StartFailure) -> [Int32] {
        var ends: [Int32] = [-1, -1]
        guard unsafe clinux_pipe(&ends) == 0 else { throw Program.StartFailure(code: errno) }
        owned += ends
        return ends
    }
}
