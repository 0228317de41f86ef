import Glibc
import Ports
package import SwarmCore

/// The outcome of a command that swarmd ran in a container.
package struct CommandResult: Sendable, Equatable {
    package static let outputBytesMax = 4096

    package var exitCode: Int
    /// The beginning of its standard output and error.
    package var output: String

    package init(exitCode: Int, output: String) { (self.exitCode, self.output) = (exitCode, output) }
}

extension ContainerdRuntimeService {
    /// The time between SIGTERM and SIGKILL, in which a shell can collect its children.
    private static let commandGracePeriod: Duration = .milliseconds(500)

    /// Runs a command of swarmd's own, such as a readiness probe, and returns when it has ended. It causes no event.
    ///
    /// Cancelling the calling task ends the command and its children. The call throws if the command cannot start.
    package func runCommand(_ command: [String], in containerID: String) async throws(SwarmError) -> CommandResult {
        let execID = try await exec(containerID, ExecRequest(command: command))
        execs[execID]?.causesEvent = false
        defer { execs[execID] = nil }
        let streams = try await startExec(execID, ExecStart())
        defer { streams.detach() }
        let info = execs[execID]?.info
        // A task of its own, because a killed command's output and exit must still be collected.
        let result = Task {
            var output: [UInt8] = []
            var chunks = streams.output.makeAsyncIterator()
            while let (_, bytes) = try? await chunks.next(isolation: self) {
                output += bytes.prefix(CommandResult.outputBytesMax - output.count)
            }
            let exitCode = (try? await streams.wait()) ?? -1
            return CommandResult(exitCode: exitCode, output: String(decoding: output, as: UTF8.self))
        }
        return await withTaskCancellationHandler {
            await result.value
        } onCancel: {
            if let info { Task { await self.terminate(info) } }
        }
    }

    /// The runtime gives each exec a process group. Children that were left would pile up with every probe.
    private func terminate(_ info: ExecInfo) async {
        func signalGroup(_ number: Int32) -> Bool {
            guard execs[info.id]?.info.isRunning == true, let pid = info.pid.flatMap(pid_t.init(exactly:)), pid > 1,
                ContainerProcess(pid: Int(pid), containerID: info.containerID).signal(0), getpgid(pid) == pid
            else { return false }
            return killpg(pid, number) == 0
        }
        if signalGroup(SIGTERM) {
            try? await Task.sleep(for: Self.commandGracePeriod)
            _ = signalGroup(SIGKILL)
        }
        if execs[info.id]?.info.isRunning == true { await killExec(info) }
    }
}
