import CLinux
import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
package import Ports
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Further processes in running containers.
extension ContainerdRuntimeService {
    static func noSuchExec(_ id: String) -> SwarmError {
        SwarmError(.notFound, "No such exec instance: \(id)")
    }

    package func exec(_ containerID: String, _ request: ExecRequest) async throws(SwarmError) -> String {
        _ = try runningRecord(containerID)
        guard let program = request.command.first, !program.isEmpty else {
            throw SwarmError(.invalidArgument, "No exec command specified")
        }
        var generator = SystemRandomNumberGenerator()
        // Any manager finds the exec's node from the end of its ID.
        let id = String(Identifier.randomHex(using: &generator).prefix(48) + containerID.prefix(16))
        execs.add(ExecInfo(id: id, containerID: containerID, request: request, isRunning: false))
        return id
    }

    private func runningRecord(_ containerID: String) throws(SwarmError) -> ContainerRecord {
        let record = try table.record(of: containerID)
        let entry = table[containerID]
        guard entry.pid != nil else { throw .notRunning(containerID) }
        guard entry.isRunning, !entry.operations.isPausing else {
            throw SwarmError(.conflict, "Container \(containerID) is paused, unpause the container before exec")
        }
        return record
    }

    package func inspectExec(_ execID: String) async throws(SwarmError) -> ExecInfo {
        guard let entry = execs[execID] else { throw Self.noSuchExec(execID) }
        return entry.info
    }

    package func resizeExec(_ execID: String, width: Int, height: Int) async throws(SwarmError) {
        guard let entry = execs[execID] else { throw Self.noSuchExec(execID) }
        guard entry.info.exitCode == nil, table[entry.info.containerID].state != .exited else {
            throw SwarmError(.conflict, "exec process \(execID) is not running")
        }
        guard entry.info.isRunning else {
            execs[execID]?.earlySize = ConsoleSize(height: height, width: width)
            return
        }
        try await client.resizeTerminal(of: entry.info.containerID, execID: execID, width: width, height: height)
    }

    package func startExec(
        _ execID: String, _ options: ExecStart
    ) async throws(SwarmError) -> any ProcessStreams {
        guard var entry = execs[execID] else { throw Self.noSuchExec(execID) }
        guard !entry.hasStarted else {
            let word = entry.info.isRunning ? "is already running" : "has already run"
            throw SwarmError(.conflict, "Error: Exec command \(execID) \(word)")
        }
        let record = try runningRecord(entry.info.containerID)
        entry.hasStarted = true
        execs[execID] = entry
        let info = entry.info
        // In one step with the look at its state: whoever freezes the container waits for this start.
        table[info.containerID].operations.execStarts += 1
        defer { table[info.containerID].operations.execStarts -= 1 }
        do throws(SwarmError) {
            return try await toTheEnd { () throws(SwarmError) in try await self.launch(info, record, options) }
        } catch {
            execs[execID]?.session = nil
            execs[execID]?.info.exitCode = Self.execFailureCode
            throw error
        }
    }

    private func launch(
        _ info: ExecInfo, _ record: ContainerRecord, _ options: ExecStart
    ) async throws(SwarmError) -> any ProcessStreams {
        // Also where nobody takes the output: without pipes the shim gives the process one that it cannot write to.
        let streams: [LogLine.Stream] = info.request.tty ? [.stdout] : [.stdout, .stderr]
        // A container whose own output nobody keeps has none yet.
        try Directory.make(pipeDirectory(of: info.containerID))
        let prefix = execs[info.id]?.isCheck == true ? LeftoverExec.checkPrefix : LeftoverExec.clientPrefix
        let base = "\(pipeDirectory(of: info.containerID))/\(prefix)-\(info.id)"
        let wantsInput = info.request.attachStdin && !options.isDetached
        var process = try execProcess(info.request, in: record, hostPID: table[info.containerID].pid)
        if info.request.tty, let size = execs[info.id]?.earlySize ?? options.consoleSize {
            process.consoleSize = .init(height: size.height, width: size.width)
        }
        try await appArmor.prepare(process.apparmorProfile)
        let session = try ExecSession(base: base, input: wantsInput, outputs: streams, poller: poller)
        execs[info.id]?.session = session
        do {
            try await register(info, process, base: base, streams: streams, hasInput: wantsInput)
            let pid = try await startProcess(of: info)
            execs[info.id]?.info.isRunning = true
            execs[info.id]?.info.pid = pid
        } catch {
            await session.discard()
            await client.deleteExec(info.id, in: info.containerID)
            throw Self.execFailure(error)
        }
        if info.request.tty, let size = execs[info.id]?.earlySize ?? options.consoleSize {
            // A wrong size is better than no process.
            try? await client.resizeTerminal(
                of: info.containerID, execID: info.id, width: size.width, height: size.height)
        }
        let exit = Task { await self.superviseExec(info, session) }
        let handle = ExecStreams(session: session, exit: exit) {
            // The end of a terminal's input hangs up on the process, which goes on without its client.
            if !info.request.tty { await self.client.closeInput(of: info.containerID, execID: info.id) }
        }
        if options.isDetached { handle.detach() }
        return handle
    }

    private func startProcess(of info: ExecInfo) async throws(SwarmError) -> Int {
        let record = table[info.containerID].record
        let score = record?.runtime == NodeRuntimes.crun ? record?.process?.oomScoreAdj : nil
        let pid = try await client.startProcess(info.containerID, execID: info.id)
        if let score { ExecOOMScore.set(score, of: ContainerProcess(pid: pid, containerID: info.containerID)) }
        return pid
    }

    private func register(
        _ info: ExecInfo, _ process: OCISpecification.Process, base: String, streams: [LogLine.Stream],
        hasInput: Bool
    ) async throws(SwarmError) {
        let bytes = try ImageService.encode(process)
        try await containerdOnce("Tasks.Exec") {
            _ = try await client.tasks.exec(
                .with {
                    ($0.containerID, $0.execID, $0.terminal) = (info.containerID, info.id, info.request.tty)
                    if hasInput { $0.stdin = base + "-stdin" }
                    if streams.contains(.stdout) { $0.stdout = base + "-stdout" }
                    if streams.contains(.stderr) { $0.stderr = base + "-stderr" }
                    $0.spec.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/Process"
                    $0.spec.value = Data(bytes)
                }, options: ContainerdClient.quick)
        }
    }

    /// Waits for the process and for its output, and only then tells its exit code.
    private func superviseExec(_ info: ExecInfo, _ session: ExecSession) async -> Int {
        let reported = await waitForProcess(info.containerID, exec: info.id)
        if reported != nil { execs[info.id]?.exitedAt = .now }
        // Clients need a number.
        let code = reported ?? 137
        await session.exited()
        execs[info.id]?.session = nil
        execs[info.id]?.info.isRunning = false
        execs[info.id]?.info.exitCode = code
        if execs[info.id]?.causesEvent != false {
            broadcast(.execEnded(containerID: info.containerID, execID: info.id, exitCode: code))
        }
        // Not waited for: containerd takes two seconds when a child of the process still holds a pipe.
        Task {
            await self.client.deleteExec(info.id, in: info.containerID)
            self.releaseEndedTasks()
        }
        return code
    }

    /// Nil if the exit status is unknown.
    private func waitForProcess(_ containerID: String, exec: String) async -> Int? {
        var backoff = Backoff(initial: .milliseconds(50), maximum: .seconds(1))
        var generator = SystemRandomNumberGenerator()
        while true {
            do {
                return try await containerd("Tasks.Wait") {
                    Int(
                        try await client.tasks.wait(
                            .with { ($0.containerID, $0.execID) = (containerID, exec) }
                        ).exitStatus)
                }
            } catch  where error.code == .unavailable && table[containerID].record != nil && !Task.isCancelled {
                // containerd restarts; the process goes on and its shim keeps the exit code.
                try? await Task.sleep(for: backoff.next(using: &generator))
            } catch {
                return nil
            }
        }
    }

    /// Signals an exec's process, directly if possible: containerd may be hung.
    func killExec(_ info: ExecInfo, signal: Int32 = SIGKILL) async {
        if let pid = info.pid, ContainerProcess(pid: pid, containerID: info.containerID).signal(signal) { return }
        await client.signalExec(info.id, in: info.containerID, signal)
    }

    /// Sends SIGHUP to an exec's process, if it still runs.
    package func hangUpExec(_ execID: String) async {
        if let info = execs[execID]?.info, info.isRunning { await killExec(info, signal: SIGHUP) }
    }

    // MARK: The process

    /// The container's own process with the request on top.
    func execProcess(
        _ request: ExecRequest, in record: ContainerRecord, hostPID: Int?
    ) throws(SwarmError) -> OCISpecification.Process {
        guard var process = record.process else {
            throw SwarmError(.failedPrecondition, "the record of container \(record.id) lacks its process settings")
        }
        process.args = request.command
        process.terminal = request.tty ? true : nil
        process.consoleSize = nil
        if let directory = request.workingDirectory, !directory.isEmpty { process.cwd = directory }
        if request.tty { process.env = merge(["TERM=xterm"], process.env) }
        process.env = merge(process.env, request.environment)
        if let user = request.user, !user.isEmpty {
            let root = hostPID.map { rootDirectory(of: record.id, pid: $0) } ?? ""
            process.user = try UserLookup(root: root).resolve(user, groups: record.spec.groups ?? [])
        }
        var capabilities = process.capabilities?.bounding ?? []
        if request.privileged { capabilities = SpecificationBuilder.everyCapability }
        process.capabilities = .init(granting: capabilities)
        return process
    }

    /// A later value replaces an earlier one in its place.
    private func merge(_ first: [String], _ second: [String]) -> [String] {
        var result = first
        for entry in second where entry.contains("=") {
            let name = entry.prefix { $0 != "=" } + "="
            if let index = result.firstIndex(where: { $0.hasPrefix(name) }) {
                result[index] = entry
            } else {
                result.append(entry)
            }
        }
        return result
    }

    /// runc's text without containerd's prefixes, as Docker shows it.
    private static func execFailure(_ error: SwarmError) -> SwarmError {
        error.rpc?.runcMessage.map { SwarmError(.invalidArgument, $0, underlying: error) } ?? error
    }

    /// Of an exec whose program did not start, for whatever reason: so Docker's engine has it, and its clients' tests.
    private static let execFailureCode = 126
}

/// The handle on a started exec.
private struct ExecStreams: ProcessStreams {
    let session: ExecSession
    let exit: Task<Int, Never>
    let endOfInput: @Sendable () async -> Void

    init(session: ExecSession, exit: Task<Int, Never>, endOfInput: @escaping @Sendable () async -> Void) {
        (self.session, self.exit, self.endOfInput) = (session, exit, endOfInput)
    }

    var output: AsyncThrowingStream<(LogLine.Stream, [UInt8]), any Error> {
        AsyncThrowingStream { try await session.next() }
    }
    func write(_ bytes: [UInt8]) async throws { try await session.write(bytes) }
    func closeInput() async { if await session.closeInput() { await endOfInput() } }
    func wait() async throws(SwarmError) -> Int { await exit.value }
    func detach() {
        Task {
            await closeInput()
            await session.abandon()
        }
    }
}

extension UserLookup {
    /// By the files of a running container, whatever has been done to them since it was created.
    init(root: String) {
        self.init(passwd: Self.text("etc/passwd", root), group: Self.text("etc/group", root))
    }

    private static let fileBytesMax = 1 << 20

    /// The start of a regular file. Anything else reads as empty.
    static func text(_ path: String, _ root: String) -> String {
        let descriptor = unsafe clinux_open_in_root(root, path)
        guard descriptor >= 0 else { return "" }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 64 * 1024)
        while bytes.count < fileBytesMax {
            let count = unsafe read(descriptor, &buffer, buffer.count)
            guard count > 0 else { break }
            bytes += buffer.prefix(count)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
