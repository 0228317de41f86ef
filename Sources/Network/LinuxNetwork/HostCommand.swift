import CLinux
import CNetlink
import Glibc
import SwarmCore

/// Runs one of the host's administration programs, in the network namespace of the calling thread.
enum HostCommand {
    private static let directories: [String] = [
        "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin",
    ]
    private static let timeout: Duration = .seconds(30)
    private static let outputMax: Int = 1 << 20

    static func path(of program: String) -> String? {
        directories.map { "\($0)/\(program)" }.first { unsafe access($0, X_OK) == 0 }
    }

    /// - Returns: what it printed on both streams.
    /// - Throws: if it is not installed, fails, or takes longer than 30 s.
    @discardableResult static func run(_ program: String, _ arguments: [String]) throws(SwarmError) -> String {
        let command: String = ([program] + arguments).joined(separator: " ")
        guard let path = path(of: program) else { throw SwarmError(.notFound, "\(program) is not installed") }
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw systemError("run \(command)")
        }
        defer { close(ends[0]) }
        let process: pid_t? = spawn(path, [program] + arguments, output: ends[1])
        let failure: SwarmError = systemError("run \(command)")
        close(ends[1])
        guard let process else { throw failure }
        let output: String? = read(ends[0])
        if output == nil { kill(process, SIGKILL) }
        var status: Int32 = 0
        while unsafe waitpid(process, &status, 0) < 0 && errno == EINTR {}
        guard let output else { throw SwarmError(.deadlineExceeded, "\(command) did not finish within \(timeout)") }
        guard status == 0 else {
            let lines: String = output.split(separator: "\n").joined(separator: "; ")
            throw SwarmError(.unavailable, "\(command) failed: \(lines.prefix(400))")
        }
        return output
    }

    /// - Returns: nil with `errno` set if the program cannot be started.
    private static func spawn(_ path: String, _ arguments: [String], output: Int32) -> pid_t? {
        var (actions, attributes) = unsafe (posix_spawn_file_actions_t(), posix_spawnattr_t())
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawn_file_actions_adddup2(&actions, output, 1)
        unsafe posix_spawn_file_actions_adddup2(&actions, output, 2)
        var noSignals: sigset_t = sigset_t()
        unsafe posix_spawnattr_setsigmask(&attributes, &noSignals)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        let variables: [String] = ["PATH=" + directories.joined(separator: ":"), "LC_ALL=C"]
        let words: [UnsafeMutablePointer<CChar>?] = unsafe arguments.map { unsafe strdup($0) } + [nil]
        let environment: [UnsafeMutablePointer<CChar>?] = unsafe variables.map { unsafe strdup($0) } + [nil]
        var process: pid_t = 0
        let status: Int32 = unsafe posix_spawn(&process, path, &actions, &attributes, words, environment)
        for index in arguments.indices { unsafe free(words[index]) }
        for index in variables.indices { unsafe free(environment[index]) }
        unsafe posix_spawn_file_actions_destroy(&actions)
        unsafe posix_spawnattr_destroy(&attributes)
        errno = status
        return status == 0 ? process : nil
    }

    /// - Returns: nil after the timeout.
    private static func read(_ descriptor: Int32) -> String? {
        let deadline: ContinuousClock.Instant = .now + timeout
        var output: [UInt8] = []
        var buffer: [UInt8] = [UInt8](repeating: 0, count: 4096)
        while ContinuousClock.now < deadline {
            var entry: pollfd = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard unsafe poll(&entry, 1, 1000) > 0 else { continue }
            let count: Int = unsafe Glibc.read(descriptor, &buffer, 4096)
            guard count > 0 else { return String(decoding: output, as: UTF8.self) }
            if output.count < outputMax { output += buffer.prefix(count) }
        }
        return nil
    }
}
