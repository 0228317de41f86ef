import CLinux
import Glibc
package import SwarmCore

/// A shell that cleans up if this process ends, however it ends: it waits for a pipe to close.
package final class Watchdog: Sendable {
    private let process: ChildProcess
    /// The reading end stays open too, so that a write can raise no SIGPIPE.
    private let ends: [Int32]

    /// `script` runs with `arguments` as `$1` and so on, and with `output` as its standard output.
    ///
    /// With a `limit`, it also runs after that time, for the case that this process hangs.
    package init(
        _ script: String, _ arguments: [String] = [], limit: Duration? = nil, output: Program.Output = .null
    ) throws(SwarmError) {
        var ends: [Int32] = [-1, -1]
        guard unsafe clinux_pipe(&ends) == 0 else {
            throw SwarmError(.resourceExhausted, "cannot create a pipe for a watchdog: \(SystemError(errno))")
        }
        let wait: String =
            limit.map { "[ -n \"$(timeout -s KILL \($0.components.seconds + 1) head -c 1)\" ]" } ?? "read -r line"
        var program = Program(
            "/bin/sh", ["-c", "trap '' HUP INT TERM; \(wait) && exit; \(script)", "swarmd-watchdog"] + arguments,
            environment: ["PATH=" + Program.systemPath])
        (program.input, program.output, program.errors) = (.descriptor(ends[0]), output, .null)
        program.hasOwnSession = true
        do { process = try program.start() } catch {
            for end in ends { close(end) }
            throw SwarmError(.unavailable, "cannot start /bin/sh as a watchdog", cause: error.reason)
        }
        self.ends = ends
    }

    deinit { for end in ends { close(end) } }

    /// Ends it without running the script, and blocks for the moment that this takes. Call it once.
    package func dismiss() {
        _ = unsafe write(ends[1], "x\n", 2)
        _ = process.wait(timeout: .seconds(1), output: .keepFirst(0))
    }
}
