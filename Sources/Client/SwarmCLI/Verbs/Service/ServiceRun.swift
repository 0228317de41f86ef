import Glibc
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service run`: creates the job of a one-off command, attaches to its container, and removes it.
struct ServiceRun: Sendable {
    private static let pollInterval: Duration = .milliseconds(50)
    /// For the command's status to reach a manager, after its output has ended.
    private static let statusTimeout: Duration = .seconds(60)
    private static let interruptedStatus: Int32 = 130

    static let command: Command = Command(
        "run", "Run a one-off command in a new container of a service", usage: "[OPTIONS] SERVICE COMMAND [ARG...]",
        arguments: .atLeast(2),
        flags: [Flag("entrypoint", .string, "Replace the entry point of the service or its image (\"\" for none)")]
            + ContainerVerbs.exec.flags.filter { !["detach", "detach-keys", "privileged"].contains($0.name) }
    ) { invocation in
        let body: OneOffCommand = try body(invocation)
        // A dropped SSH connection ends a console, but not a migration.
        Interrupt.watch(
            [SIGINT, SIGTERM] + (body.takesInput == true && invocation.console.isInputTerminal ? [SIGHUP] : []))
        invocation.console.surviveLostOutput()
        let path: String = "/swarmd/services/\(invocation.arguments[0])/run"
        let answer = try JSONValue(parsing: try await invocation.client.post(path, body: body))
        for warning in answer["Warnings"]?.elements.compactMap(\.text) ?? [] { invocation.console.complain(warning) }
        try await ServiceRun(id: answer["ID"]?.text ?? "", name: answer["Name"]?.text ?? "", invocation: invocation)
            .run()
    }.endingFlagsAtArguments()

    private let id: ObjectID
    private let name: String
    private let invocation: Invocation

    private static func body(_ invocation: Invocation) throws -> OneOffCommand {
        var body: OneOffCommand = OneOffCommand(
            Array(invocation.arguments.dropFirst(invocation.arguments[1] == "--" ? 2 : 1)))
        (body.hasTerminal, body.takesInput) = (invocation.isOn("tty"), invocation.isOn("interactive"))
        if body.hasTerminal == true, body.takesInput == true, !invocation.console.isInputTerminal {
            throw CommandFailure("the input device is not a TTY")
        }
        (body.user, body.directory) = (invocation.flag("user"), invocation.flag("workdir"))
        body.entrypoint = invocation.flags.isSet("entrypoint") ? invocation.flag("entrypoint") ?? "" : nil
        body.environment = EnvironmentFile.resolve(
            invocation.list("env"), files: try EnvironmentFile.read(invocation.list("env-file")),
            from: invocation.environment)
        return body
    }

    private func run() async throws {
        var task: SwarmTask
        do { task = try await prepared() } catch {
            await remove()
            throw error
        }
        if !task.status.state.isTerminal {
            try await attach(to: task.status.containerStatus?.containerID ?? "")
            task = try await ended()
        }
        await remove()
        guard task.status.state != .complete else { return }
        guard let code = task.status.containerStatus?.exitCode, code != 0 else {
            let reason: String = task.status.err ?? task.status.state.name
            throw CommandFailure(
                reason, status: task.status.reason == .commandFailed ? 127 : CommandFailure.usageStatus)
        }
        let reason: String = task.status.reason == .exited ? "" : task.status.err ?? "the swarm stopped the command"
        throw CommandFailure(reason, status: Int32(truncatingIfNeeded: code))
    }

    /// Returns when the task waits for its client, or has failed.
    private func prepared() async throws -> SwarmTask {
        var watch: WaitWatch = WaitWatch(invocation.client)
        while !Interrupt.happened {
            if let task = try await newestTask(), task.status.state >= .starting, task.desiredState <= .complete {
                return task
            }
            if let reason = await watch.reasonToStop(waitingFor: [.service(id)]) {
                throw await watch.failure(
                    "the command was not started: \(reason)", about: [.service(id)], status: CommandFailure.usageStatus)
            }
            try await Task.sleep(for: Self.pollInterval)
        }
        throw CommandFailure("the command was not started", status: Self.interruptedStatus)
    }

    private func attach(to container: String) async throws {
        let (client, console): (EngineClient, Console) = (invocation.client, invocation.console)
        let (hasTerminal, sendsInput): (Bool, Bool) = (invocation.isOn("tty"), invocation.isOn("interactive"))
        let stopper: Task<Void, any Error> = Task {
            while !Interrupt.happened, !console.hasLostOutput { try await Task.sleep(for: Self.pollInterval) }
            Interrupt.ignore()
            await remove()
        }
        let path: String = "/swarmd/containers/\(container)"
        var (isWhole, failure): (Bool, (any Error)?) = (false, nil)
        do {
            isWhole = try await ExecConnection.start(path + "/run", of: client, body: [String: String]()) { stream in
                let terminal: TerminalMode? = hasTerminal && sendsInput ? TerminalMode.raw() : nil
                defer { terminal?.restore() }
                let sizes: Task<Void, any Error>? =
                    hasTerminal ? ContainerVerbs.followSize(path + "/resize", client, console, isKnown: false) : nil
                defer { sizes?.cancel() }
                let end: Void? = try? await ContainerVerbs.exchange(
                    stream, console, isRaw: false, sendsInput: sendsInput, letGo: nil, needsLastFrame: true)
                return end != nil
            }
        } catch { failure = error }
        guard !Interrupt.happened else {
            try await stopper.value
            throw CommandFailure("", status: Self.interruptedStatus)
        }
        guard !console.hasLostOutput else {
            try await stopper.value
            throw CommandFailure(
                "cannot write the command's output, so it was stopped unless it had ended",
                status: CommandFailure.usageStatus)
        }
        stopper.cancel()
        Interrupt.ignore()
        guard !isWhole else { return }
        // A container whose program is missing is never created, and its task says so.
        if let refusal = failure as? SwarmError, refusal.code == .notFound { return }
        if let refusal = failure as? SwarmError, refusal.code == .permissionDenied {
            await remove()
            throw refusal
        }
        if failure == nil {
            do { _ = try await client.service(id) } catch { if error.code == .notFound { throw removed } }
        }
        throw unknownOutcome("the connection to the command was lost" + (failure.map { " (\($0))" } ?? ""))
    }

    private func ended() async throws -> SwarmTask {
        let deadline: Instant = StackClock.now + Self.statusTimeout
        while StackClock.now < deadline {
            if let task = try await newestTask(), task.status.state.isTerminal { return task }
            try await Task.sleep(for: Self.pollInterval)
        }
        throw unknownOutcome("the command's node has not reported its end")
    }

    private func newestTask() async throws -> SwarmTask? {
        do {
            return try await Outage.outlast(invocation.console) {
                try await invocation.client.tasks(filters: [(key: "service", value: id)])
            }.max { $0.createdAt < $1.createdAt }
        } catch let error as SwarmError where error.code == .notFound { throw removed }
    }

    private var removed: CommandFailure {
        CommandFailure(
            "the command was stopped, because its job \(name) was removed", status: CommandFailure.usageStatus)
    }

    /// A migration that may still run is not stopped.
    private func unknownOutcome(_ cause: String) -> CommandFailure {
        CommandFailure(
            "\(cause), and it may still run. See `swarmctl service ps \(name)` and `swarmctl service logs \(name)`, "
                + "or stop it with `swarmctl service rm \(name)`", status: CommandFailure.usageStatus)
    }

    private func remove() async {
        do { try await invocation.client.removeService(id) } catch {
            if error.code != .notFound { invocation.console.complain("failed to remove the job \(name): \(error)") }
        }
    }
}
