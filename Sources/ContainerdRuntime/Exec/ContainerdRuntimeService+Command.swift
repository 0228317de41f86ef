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
    /// Runs a command of swarmd's own, such as a readiness probe, and returns when it has ended. It causes no event.
    ///
    /// Cancelling the calling task kills the command. The call throws if the command could not be started.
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
            if let info { Task { await self.killExec(info) } }
        }
    }
}
