import CLinux
import Glibc
import SwarmCore

/// A program that reads a short request from standard input and prints a short answer.
struct FilterProgram {
    struct Result {
        var succeeded: Bool
        var output: [UInt8]
    }

    static let maximumOutputBytes = 1 << 20
    private static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    let name: String
    let environment: [String: String]
    let timeout: Duration

    /// Blocks until the program has exited, and kills it at the timeout.
    func run(_ argument: String, input: [UInt8]) throws(SwarmError) -> Result {
        let path = try locate()
        let words: [String] = [name, argument]
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        let variables = unsafe environment.map { unsafe strdup("\($0.key)=\($0.value)") } + [nil]
        defer { for index in unsafe arguments.indices { unsafe free(arguments[index]) } }
        defer { for index in unsafe variables.indices { unsafe free(variables[index]) } }
        var process: pid_t = 0
        let pipe: Int32 = unsafe clinux_spawn_filter(path, arguments, variables, input, input.count, &process)
        guard pipe >= 0 else {
            throw SwarmError(.unavailable, "cannot run \(path)", cause: unsafe String(cString: strerror(-pipe)))
        }
        defer { close(pipe) }
        do {
            return try collect(pipe, from: process)
        } catch {
            kill(process, SIGKILL)
            while waitpid(process, nil, 0) < 0, errno == EINTR {}
            throw error
        }
    }

    /// Relative entries of PATH are skipped, so that the working directory cannot supply the program.
    private func locate() throws(SwarmError) -> String {
        let directories = (environment["PATH"] ?? Self.defaultPath).split(separator: ":").filter { $0.hasPrefix("/") }
        let candidates: [String] = directories.map { "\($0)/\(name)" }
        guard let path = candidates.first(where: { unsafe access($0, X_OK) == 0 }) else {
            throw SwarmError(.notFound, "\(name): executable file not found in $PATH")
        }
        return path
    }

    /// Waits for the exit rather than for the end of the output: an agent that the program starts may keep the pipe.
    private func collect(_ pipe: Int32, from process: pid_t) throws(SwarmError) -> Result {
        let deadline = ContinuousClock.now + timeout
        var output: [UInt8] = []
        var status: Int32 = -1
        while unsafe waitpid(process, &status, WNOHANG) == 0 {
            guard ContinuousClock.now < deadline else {
                throw SwarmError(
                    .deadlineExceeded, "\(name) did not finish within \(GoDuration.format(timeout.wholeNanoseconds))")
            }
            guard output.count <= Self.maximumOutputBytes else {
                throw SwarmError(.resourceExhausted, "\(name) printed more than \(Self.maximumOutputBytes) bytes")
            }
            if !Self.append(pipe, to: &output) { usleep(2000) }
        }
        while output.count <= Self.maximumOutputBytes, Self.append(pipe, to: &output) {}
        return Result(succeeded: status == 0, output: output)
    }

    /// Returns false if nothing arrives within 20 ms, and at the end of the output.
    private static func append(_ pipe: Int32, to output: inout [UInt8]) -> Bool {
        var request = pollfd(fd: pipe, events: Int16(POLLIN), revents: 0)
        guard unsafe poll(&request, 1, 20) > 0 else { return false }
        var buffer = [UInt8](repeating: 0, count: 1 << 14)
        let count = unsafe read(pipe, &buffer, 1 << 14)
        output += buffer.prefix(max(count, 0))
        return count > 0
    }
}
