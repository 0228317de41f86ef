import Glibc
import Ports
package import SwarmCore

/// The outcome of a command that swarmd ran in a container.
package struct CommandResult: Sendable, Equatable {
    package static let outputBytesMax = 4096

    package var exitCode: Int
    /// The beginning of its standard output and error, or the end of a streamed command's errors.
    package var output: String

    package init(exitCode: Int, output: String) { (self.exitCode, self.output) = (exitCode, output) }
}

extension ContainerdRuntimeService {
    /// The time between SIGTERM and SIGKILL, in which a shell can collect its children.
    private static let commandGracePeriod: Duration = .milliseconds(500)
    /// A check whose output is still open this long after its exit has left a child that holds it.
    private static let outputDelayMax: Duration = .seconds(1)

    /// Runs a command of swarmd's own, such as a pre-stop hook, and returns when it has ended. It causes no event.
    ///
    /// Cancelling the calling task ends the command and its children. The call throws if the command cannot start.
    package func runCommand(_ command: [String], in containerID: String) async throws(SwarmError) -> CommandResult {
        keepThawed(containerID)
        defer { table[containerID].operations.thawedCalls -= 1 }
        let (info, work) = try await startCommand(command, in: containerID, isCheck: false, causesEvent: false)
        let outcome = await withTaskCancellationHandler {
            await work.value
        } onCancel: {
            Task { await self.terminate(info) }
        }
        guard case .exited(let result) = outcome else { throw SwarmError(.unavailable, Self.lostExit) }
        return result
    }

    /// Runs a command and hands on its output, as fast as `deliver` takes it. The result has the end of its errors.
    ///
    /// The command and its children are ended if `deliver` throws or the task is cancelled.
    package func streamCommand(
        _ command: [String], in containerID: String, to deliver: @Sendable ([UInt8]) async throws(SwarmError) -> Void
    ) async throws(SwarmError) -> CommandResult {
        let execID = try await exec(containerID, ExecRequest(command: command))
        execs[execID]?.causesEvent = false
        // So the next daemon ends it, if this one crashes.
        execs[execID]?.isCheck = true
        defer { execs[execID] = nil }
        let streams = try await startExec(execID, ExecStart())
        defer { streams.detach() }
        var errors: [UInt8] = []
        do {
            var chunks = streams.output.makeAsyncIterator()
            while let (stream, bytes) = try await chunks.next(isolation: self) {
                if stream == .stderr {
                    errors = (errors + bytes).suffix(CommandResult.outputBytesMax)
                } else {
                    try await deliver(bytes)
                }
            }
            // A cancelled stream ends like a complete one.
            try Task.checkCancellation()
            // The command may have closed its output, and still run.
            while execs[execID]?.info.isRunning == true { try await Self.awaitTurn() }
        } catch {
            if let info = execs[execID]?.info { await Task { await self.terminate(info) }.value }
            throw error as? SwarmError ?? SwarmError(.unavailable, "the command was interrupted")
        }
        guard let entry = execs[execID], entry.exitedAt != nil, let exitCode = entry.info.exitCode else {
            throw SwarmError(.unavailable, Self.lostExit)
        }
        return CommandResult(exitCode: exitCode, output: String(decoding: errors, as: UTF8.self))
    }

    /// Runs a check. As in Docker, its timeout begins when its process has started. Cancelling the task ends it.
    ///
    /// A health check causes events, and only its own process is killed, as in Docker.
    package func runCheck(
        _ command: [String], in containerID: String, timeout: Duration, isHealthCheck: Bool = false
    ) async -> CheckOutcome {
        do throws(SwarmError) {
            let (info, work) = try await startCommand(
                command, in: containerID, isCheck: true, causesEvent: isHealthCheck)
            let outcome = await CheckTimer(timeout: timeout) { await self.isStillRunning(info) }.outcome(of: work)
            if let entry = execs[info.id], entry.info.isRunning {
                Task {
                    if !isHealthCheck { await terminate(info) } else if entry.exitedAt == nil { await killExec(info) }
                }
            }
            return outcome
        } catch {
            return CheckOutcome(failure: error)
        }
    }

    private func isStillRunning(_ info: ExecInfo) -> Bool {
        if let exit = execs[info.id]?.exitedAt { return exit.duration(to: .now) > Self.outputDelayMax }
        // The host cannot see a process in a sandbox.
        if isSandboxed(info.containerID) { return true }
        return ContainerProcess(pid: info.pid ?? 0, containerID: info.containerID).isAlive
    }

    private static let lostExit = "containerd lost the command's exit status"

    private func startCommand(
        _ command: [String], in containerID: String, isCheck: Bool, causesEvent: Bool
    ) async throws(SwarmError) -> (ExecInfo, Task<CheckOutcome, Never>) {
        let execID = try await exec(containerID, ExecRequest(command: command))
        execs[execID]?.causesEvent = causesEvent
        execs[execID]?.isCheck = isCheck
        let streams: any ProcessStreams
        do throws(SwarmError) { streams = try await startExec(execID, ExecStart()) } catch {
            execs[execID] = nil
            throw error
        }
        guard let info = execs[execID]?.info else { throw .noSuchContainer(containerID) }
        // A task of its own, because a killed command's output and exit must still be collected.
        let work = Task { () -> CheckOutcome in
            defer {
                execs[execID] = nil
                streams.detach()
            }
            var output: [UInt8] = []
            var chunks = streams.output.makeAsyncIterator()
            while let (_, bytes) = try? await chunks.next(isolation: self) {
                output += bytes.prefix(CommandResult.outputBytesMax - output.count)
            }
            guard let exitCode = try? await streams.wait(), execs[execID]?.exitedAt != nil else {
                return .unknown(Self.lostExit)
            }
            return .exited(CommandResult(exitCode: exitCode, output: String(decoding: output, as: UTF8.self)))
        }
        return (info, work)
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
