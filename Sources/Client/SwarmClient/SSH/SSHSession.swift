import Dispatch
import Glibc
package import HostSystem
package import SwarmCore

/// Runs commands as root on another machine. They share one login, because firewalls often limit new ssh connections.
package struct SSHSession: Sendable {
    private static let outputBytesMax: Int = 16 << 10
    /// The status with which ssh reports a failure of its own.
    private static let sshFailure: Int32 = 255

    /// An API client that uses this destination shares the login too.
    package let destination: SSHDestination
    private let directory: String

    package init(_ target: SSHDestination) throws(SwarmError) {
        directory = try SSHRelay.makePrivateDirectory()
        var shared: SSHDestination = target
        shared.usesSudo = true
        shared.options = [
            "ControlMaster=auto", "ControlPath=\(directory)/login", "ControlPersist=60", "ServerAliveInterval=10",
            "ServerAliveCountMax=6",
        ]
        destination = shared
    }

    package func close() async {
        _ = try? await Self.ssh(["-O", "exit"] + destination.connectionArguments, input: .null, timeout: .seconds(10))
        unsafe unlink(directory + "/login")
        unsafe rmdir(directory)
    }

    /// Returns both outputs. The remote shell reads `command`, so it must hold no text from outside.
    @discardableResult
    package func run(_ command: String, input: Program.Input, timeout: Duration) async throws(SwarmError) -> String {
        let words: [String] = destination.connectionArguments + [SSHDestination.asRoot(command)]
        let outcome: ChildProcess.Outcome = try await Self.ssh(words, input: input, timeout: timeout)
        let text: String = outcome.text.split(whereSeparator: \.isNewline).joined(separator: "\n")
        if outcome.succeeded { return text }
        guard outcome.exceeded == nil else {
            throw SwarmError(.deadlineExceeded, "no result within \(GoDuration.format(timeout.wholeNanoseconds))")
        }
        let code: Int32 = (outcome.status ?? 0) >> 8 & 0xff
        throw failure(text, isFromSSH: code == Self.sshFailure || code == 0)
    }

    private func failure(_ text: String, isFromSSH: Bool) -> SwarmError {
        func error(_ code: SwarmError.Code, _ summary: String) -> SwarmError {
            SwarmError(code, ([summary] + text.split(separator: "\n").map { "  \($0)" }).joined(separator: "\n"))
        }
        guard isFromSSH else {
            guard text.contains(SSHDestination.noSudoMessage) else { return error(.unknown, "a command failed there:") }
            return error(
                .permissionDenied, "the user needs sudo without a password. Allow that in sudoers, or log in as root.")
        }
        if text.contains("Host key verification failed") {
            return error(
                .unauthenticated,
                "its ssh host key is unknown or has changed. Log in once with `ssh`, and compare the fingerprint with "
                    + "the server's.")
        }
        if text.contains("Permission denied") {
            return error(.unauthenticated, "the ssh login was refused. Install your key there with `ssh-copy-id`.")
        }
        return error(.unavailable, "the ssh connection failed or was lost.")
    }

    private static func ssh(
        _ arguments: [String], input: Program.Input, timeout: Duration
    ) async throws(SwarmError) -> ChildProcess.Outcome {
        var program: Program = Program("ssh", arguments, environment: nil)
        program.input = input
        let child: ChildProcess
        do { child = try program.start() } catch {
            throw SwarmError(.failedPrecondition, "failed to run ssh: \(error.reason). Install an OpenSSH client.")
        }
        return await withCheckedContinuation { continuation in
            DispatchQueue(label: "ssh").async {
                continuation.resume(returning: child.wait(timeout: timeout, output: .keepLast(outputBytesMax)))
            }
        }
    }
}
