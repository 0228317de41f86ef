import Glibc
import HostSystem
import SwarmCore

/// Runs one of the host's administration programs, in the network namespace of the calling thread.
enum HostCommand {
    private static let timeout: Duration = .seconds(30)
    private static let outputMax: Int = 1 << 20

    /// - Returns: what it printed on both streams.
    /// - Throws: if it is not installed, fails, or takes longer than 30 s.
    @discardableResult static func run(_ program: String, _ arguments: [String]) throws(SwarmError) -> String {
        let command: String = ([program] + arguments).joined(separator: " ")
        guard let path = Program.find(program) else { throw SwarmError(.notFound, "\(program) is not installed") }
        var child: Program = Program(path, arguments, environment: ["PATH=" + Program.systemPath, "LC_ALL=C"])
        child.name = program
        let outcome: ChildProcess.Outcome
        do { outcome = try child.start().wait(timeout: timeout, output: .keepFirst(outputMax)) } catch {
            errno = error.code
            throw systemError("run \(command)")
        }
        guard outcome.exceeded == nil else {
            throw SwarmError(.deadlineExceeded, "\(command) did not finish within \(timeout)")
        }
        guard (outcome.status ?? 0) == 0 else {
            let lines: String = outcome.text.split(separator: "\n").joined(separator: "; ")
            throw SwarmError(.unavailable, "\(command) failed: \(lines.prefix(400))")
        }
        return outcome.text
    }
}
