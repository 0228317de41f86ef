import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl run`, `create`, `start` and `attach`: containers that are no tasks.
extension ContainerVerbs {
    static let create = Command(
        "create", "Create a new container", usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
        arguments: .atLeast(1),
        flags: ContainerFlags.all
    ) { invocation in
        invocation.console.print(try await make(try body("create", invocation), invocation))
    }.endingFlagsAtArguments()

    static let run = Command(
        "run", "Create and run a new container from an image", usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
        arguments: .atLeast(1),
        flags: ContainerFlags.all + [
            Flag("detach", short: "d", .bool, "Run container in background and print container ID"), DetachKeys.flag,
            SignalProxy.flag,
        ]
    ) { invocation in
        let body = try body("run", invocation)
        guard !invocation.isOn("detach") || !invocation.flags.isSet("attach") else {
            throw CommandFailure("conflicting options: cannot specify both --attach and --detach")
        }
        let (hasTerminal, sendsInput) = (body.Tty == true, body.AttachStdin == true)
        let (showsOutput, showsErrors) = (body.AttachStdout == true, body.AttachStderr == true)
        if hasTerminal && sendsInput && !invocation.console.isInputTerminal {
            throw CommandFailure("the input device is not a TTY")
        }
        // Whoever sees nothing of it is told which it is.
        let isSeen = showsOutput || showsErrors
        let isAttached = isSeen || sendsInput
        let id: String
        do {
            id = try await make(body, invocation)
            if !isAttached { _ = try await invocation.client.bytes(.post, "/containers/\(id)/start") }
        } catch let error as SwarmError {
            throw refusal(error.description, of: "run", status: startStatus(error))
        } catch let failure as CommandFailure {
            throw refusal(failure.message, of: "run", status: CommandFailure.usageStatus)
        }
        if !isSeen { invocation.console.print(id) }
        guard isAttached else { return }
        let view = Attachment(
            id: id, hasTerminal: hasTerminal, sendsInput: sendsInput, isRemoved: body.host.AutoRemove == true,
            starts: true, showsOutput: showsOutput, showsErrors: showsErrors,
            passesSignals: SignalProxy.isWanted(invocation))
        do {
            try await follow(view, invocation)
        } catch let failure as CommandFailure {
            // Without words it is the container's own status.
            throw failure.message.isEmpty ? failure : refusal(failure.message, of: "run", status: failure.status)
        }
    }.endingFlagsAtArguments()

    static let start = Command(
        "start", "Start one or more stopped containers", usage: "[OPTIONS] CONTAINER [CONTAINER...]",
        arguments: .atLeast(1),
        flags: [
            Flag("attach", short: "a", .bool, "Attach STDOUT/STDERR and forward signals"),
            DetachKeys.flag, Flag("interactive", short: "i", .bool, "Attach container's STDIN"),
        ]
    ) { invocation in
        let (attaches, isInteractive) = (invocation.isOn("attach"), invocation.isOn("interactive"))
        guard attaches || isInteractive else {
            return try await forEachArgument(invocation) { argument in
                _ = try await invocation.client.bytes(.post, "/containers/\(argument)/start")
                return argument
            }
        }
        guard invocation.arguments.count == 1 else {
            throw CommandFailure("you cannot start and attach multiple containers at once")
        }
        let found = try await invocation.client.json("/containers/\(invocation.arguments[0])/json")
        var view = Attachment(found, starts: true)
        view.sendsInput = isInteractive
        view.passesSignals = !view.hasTerminal
        try await follow(view, invocation)
    }

    static let attach = Command(
        "attach", "Attach local standard input, output, and error streams to a running container",
        usage: "[OPTIONS] CONTAINER", arguments: .exactly(1),
        flags: [DetachKeys.flag, Flag("no-stdin", .bool, "Do not attach STDIN"), SignalProxy.flag]
    ) { invocation in
        let found = try await invocation.client.json("/containers/\(invocation.arguments[0])/json")
        guard found["State"]?["Running"]?.isTrue == true else {
            throw CommandFailure("cannot attach to a stopped container, start it first")
        }
        var view = Attachment(found, starts: false)
        view.sendsInput = found["Config"]?["OpenStdin"]?.isTrue == true && !invocation.isOn("no-stdin")
        view.passesSignals = SignalProxy.isWanted(invocation) && !view.hasTerminal
        try await follow(view, invocation)
    }

    private static func refusal(_ message: String, of verb: String, status: Int32) -> CommandFailure {
        CommandFailure(
            "swarmctl: \(message)\n\nRun 'swarmctl \(verb) --help' for more information", status: status)
    }

    /// What the command line asks for; what is wrong with it is found without an engine.
    private static func body(_ verb: String, _ invocation: Invocation) throws -> ContainerBody {
        do {
            let creation = ContainerCreation(
                flags: invocation.flags, arguments: invocation.arguments, environment: invocation.environment)
            var body = try creation.body()
            if body.Tty == true { body.host.ConsoleSize = invocation.console.size() }
            return body
        } catch let error as SwarmError {
            throw refusal(error.description, of: verb, status: CommandFailure.usageStatus)
        }
    }

    /// Docker's codes of what could not be run.
    private static func startStatus(_ error: SwarmError) -> Int32 {
        let message = error.description
        if message.contains("executable file not found") || message.contains("no such file or directory") {
            return 127
        }
        return message.contains("permission denied") || message.contains("is a directory") ? 126 : 125
    }

    // MARK: Creation

    /// Creates it; an image that is not there is fetched first.
    private static func make(_ body: ContainerBody, _ invocation: Invocation) async throws -> String {
        let note = try IdentifierNote(invocation.flag("cidfile"))
        do {
            let answer = try await engineAnswer(to: body, invocation)
            for warning in answer["Warnings"]?.elements.compactMap(\.text) ?? [] {
                invocation.console.complain("WARNING: \(warning)")
            }
            let id = answer["Id"]?.text ?? ""
            try note?.write(id)
            return id
        } catch {
            note?.discard()
            throw error
        }
    }

    private static func engineAnswer(
        to body: ContainerBody, _ invocation: Invocation
    ) async throws -> JSONValue {
        var query = Query()
        for name in ["name", "platform"] {
            if let text = invocation.flag(name) { query.append(name, text) }
        }
        let asked = query
        func post() async throws(SwarmError) -> JSONValue {
            try JSONValue(parsing: try await invocation.client.post("/containers/create", asked, body: body))
        }
        let policy = invocation.flag("pull") ?? "missing"
        let image = body.Image ?? ""
        if policy == "always" { try await pull(image, invocation) }
        do {
            return try await post()
        } catch {
            guard error.reason == .noSuchImage, policy != "never" else { throw error }
            if !invocation.isOn("quiet") {
                let name = ImageReference(image)?.familiar ?? image
                invocation.console.complain("Unable to find image '\(name)' locally")
            }
            try await pull(image, invocation)
            return try await post()
        }
    }

    private static func pull(_ image: String, _ invocation: Invocation) async throws {
        var query: Query = ["fromImage": image]
        if let platform = invocation.flag("platform") { query.append("platform", platform) }
        let progress = try await invocation.client.stream(
            .post, "/images/create", query,
            headers: RegistryLogin.header(for: image).map { [("X-Registry-Auth", $0)] } ?? [])
        try await ProgressStream.show(progress, invocation, quiet: invocation.isOn("quiet"), toErrors: true)
    }

    // MARK: Attached

    /// One client's view of a container.
    fileprivate struct Attachment {
        var id: String
        var hasTerminal: Bool
        var sendsInput = false
        /// It goes with its end.
        var isRemoved: Bool
        var starts: Bool
        var showsOutput = true
        var showsErrors = true
        var passesSignals = false
    }

    /// Shows a container's output and sends it input until it ends; its exit code becomes this command's.
    private static func follow(_ view: Attachment, _ invocation: Invocation) async throws {
        let (client, console) = (invocation.client, invocation.console)
        let (id, starts, isRemoved, hasTerminal) = (view.id, view.starts, view.isRemoved, view.hasTerminal)
        let condition = isRemoved ? "removed" : starts ? "next-exit" : "not-running"
        let exit = try await client.stream(.post, "/containers/\(id)/wait", ["condition": condition])
        var query: Query = ["stream": "1"]
        if view.showsOutput { query.append("stdout", "1") }
        if view.showsErrors { query.append("stderr", "1") }
        if view.sendsInput { query.append("stdin", "1") }
        console.flush()
        let terminal = hasTerminal && view.sendsInput ? TerminalMode.raw() : nil
        defer { terminal?.restore() }
        let letGo = Detaching(terminal, try DetachKeys(invocation.flag("detach-keys") ?? ""))
        let proxy = view.passesSignals ? SignalProxy.start(id, invocation, terminal) : nil
        defer { proxy?.cancel() }
        try await ExecConnection.start("/containers/\(id)/attach", query, of: client, body: EmptyBody()) {
            stream in
            if starts {
                do throws(SwarmError) {
                    _ = try await client.bytes(.post, "/containers/\(id)/start")
                } catch {
                    // Docker removes what it could not start, too.
                    if isRemoved { _ = try? await client.bytes(.delete, "/containers/\(id)", ["force": "1"]) }
                    throw CommandFailure(error.description, status: startStatus(error))
                }
            }
            let follower = hasTerminal ? followSize("/containers/\(id)/resize", client, console) : nil
            defer { follower?.cancel() }
            try await exchange(
                stream, console, isRaw: hasTerminal, sendsInput: view.sendsInput, letGo: letGo)
        }
        var bytes: [UInt8] = []
        for try await part in exit { bytes += part }
        let code = try JSONValue(parsing: bytes)["StatusCode"]?.integer ?? 0
        if code != 0 { throw CommandFailure("", status: Int32(truncatingIfNeeded: code)) }
    }

    private struct EmptyBody: Encodable, Sendable {}
}

extension ContainerVerbs.Attachment {
    /// - Parameter found: the container's inspection.
    fileprivate init(_ found: JSONValue, starts: Bool) {
        self.init(
            id: found["Id"]?.text ?? "", hasTerminal: found["Config"]?["Tty"]?.isTrue == true,
            isRemoved: found["HostConfig"]?["AutoRemove"]?.isTrue == true, starts: starts)
    }
}
