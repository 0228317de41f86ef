import Glibc
import HostSystem
import SwarmCore

/// One run of the system's `ssh`, with a connection as its standard input and output.
struct SSHProcess {
    /// How much of the end of ssh's error output is kept.
    private static let errorBytesMax = 4096
    /// util-linux's launcher, which has the kernel end ssh when this process ends, however that happens.
    private static let launcher = ["/usr/bin/setpriv", "--pdeathsig", "TERM", "--"]
    private static let confinement: [String] = ["env", "-u", BearerToken.variable, "SSH_ASKPASS_REQUIRE=never"]

    private let child: ChildProcess

    var id: pid_t { child.id }

    /// The calling thread must live until `wait` returns, because the parent-death signal is tied to it.
    init(_ destination: SSHDestination, connection: CInt) throws(SwarmError) {
        let hasLauncher = unsafe access(Self.launcher[0], X_OK) == 0
        let wrappers: [String] = (hasLauncher ? Self.launcher : []) + (destination.isConfined ? Self.confinement : [])
        let words = wrappers + ["ssh"] + destination.arguments
        var program = Program(words[0], Array(words.dropFirst()), environment: nil)
        (program.input, program.output, program.errors) = (.descriptor(connection), .descriptor(connection), .captured)
        // ssh shares our terminal so that it can prompt. Ctrl-C is ours to handle: `run` forwards it through ssh.
        (program.inheritsShellState, program.blocksInterrupts) = (true, hasLauncher)
        program.hasOwnSession = destination.isConfined
        do { child = try program.start() } catch {
            let remedy = error.code == ENOENT ? ". Install an OpenSSH client" : ""
            throw SwarmError(.unavailable, "failed to run ssh: \(error.reason)\(remedy)")
        }
    }

    /// Blocks until ssh exits, and returns why it failed, or nil if it succeeded.
    func wait() -> String? {
        let outcome = child.wait(timeout: nil, output: .keepLast(Self.errorBytesMax))
        guard let status = outcome.status, status != 0 else { return nil }
        let text = outcome.text.split(whereSeparator: \.isNewline).joined(separator: "\n")
        let (signal, code) = (status & 0x7f, status >> 8 & 0xff)
        var summary = signal == 0 ? "ssh exited with status \(code)" : "ssh was ended by signal \(signal)"
        if code == 127 {
            summary += ". This machine needs ssh, and the remote host needs swarmctl or docker in its PATH"
        } else if text.contains("unknown command") {
            summary += ". Upgrade swarmctl on the remote host"
        }
        return text.isEmpty ? summary : "\(summary):\n\(text)"
    }
}
