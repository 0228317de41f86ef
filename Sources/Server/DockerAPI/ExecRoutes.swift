import APITypes
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// `docker exec`: create, start with the connection taken over, inspect, resize.
extension EngineRoutes {
    func addExecs(_ router: inout Router) {
        router.on(.POST, "/containers/{id}/exec", access: .exec, stacks: .filtered) { try await createExec($0) }
        router.on(.POST, "/exec/{id}/start", access: .exec, stacks: .filtered) { try await startExec($0) }
        router.on(.GET, "/exec/{id}/json", access: .exec, stacks: .filtered) { request in
            try Self.json(describe(try await local(to: request).exec(request.capture("id"))))
        }
        router.on(.POST, "/exec/{id}/resize", access: .exec, stacks: .filtered) { request in
            let size = try Self.consoleSize(request)
            let exec = try await local(to: request).exec(request.capture("id"))
            try await node.runtime.resizeExec(exec.id, width: size.width, height: size.height)
            return Response(.ok)
        }
    }

    static func consoleSize(_ request: Request) throws -> ConsoleSize {
        func number(_ name: String) throws -> Int {
            let text = request.value(name) ?? ""
            guard let number = UInt32(text), !text.hasPrefix("+") else {
                let digits = text.hasPrefix("-") ? text.dropFirst() : text[...]
                let isNumber = !digits.isEmpty && digits.allSatisfy(\.isNumber)
                throw SwarmError(
                    .invalidArgument,
                    "invalid resize \(name == "h" ? "height" : "width") \"\(text)\": "
                        + (isNumber ? "value out of range" : "invalid syntax"))
            }
            // The kernel's terminals have no more.
            return Int(min(number, UInt32(UInt16.max)))
        }
        return ConsoleSize(height: try number("h"), width: try number("w"))
    }

    private func createExec(_ request: Request) async throws -> Response {
        let asked = try await request.decode(ExecBody.self)
        let container = try await findStarted(request)
        try await checkExec(in: container, isPrivileged: asked.Privileged == true, request)
        var exec = ExecRequest(command: asked.Cmd ?? [])
        exec.environment = asked.Env ?? []
        exec.user = asked.User
        exec.workingDirectory = asked.WorkingDir
        exec.tty = asked.Tty ?? false
        exec.attachStdin = asked.AttachStdin ?? false
        exec.attachStdout = asked.AttachStdout ?? false
        exec.attachStderr = asked.AttachStderr ?? false
        exec.privileged = asked.Privileged ?? false
        exec.consoleSize = try Self.size(asked.ConsoleSize)
        exec.detachKeys = try Self.detachKeys(asked.DetachKeys, "escape")
        guard exec.byteCount <= Self.execBytesMax else {
            throw SwarmError(
                .invalidArgument,
                "the command and its environment exceed the limit of \(Self.execBytesMax >> 20) MiB. "
                    + "Send large data on standard input")
        }
        guard container.state != .paused else {
            // Unlike its other refusals, Docker's has the client's own word for the container.
            throw SwarmError(
                .conflict,
                "Container \(request.capture("id")) is paused, unpause the container before exec")
        }
        let id = try await node.runtime.exec(container.id, exec)
        await tell("exec_create: " + Self.shown(exec.command), container, ["execID": id])
        return try Self.json(["Id": .string(id)] as JSONValue, .created)
    }

    func checkExec(in container: ContainerInfo, isPrivileged: Bool, _ request: Request) async throws {
        if isPrivileged { try request.requireHostAccess(to: "run a privileged exec") }
        try await HostAccess.check(entering: container, request, node.volumes)
    }

    /// What Linux takes with the usual limit on the stack.
    private static let execBytesMax = 2 << 20
    /// The node keeps its latest events.
    private static let shownBytesMax = 16 << 10

    /// A command as Docker's events have it: the program, a space, its arguments.
    static func shown(_ command: [String]) -> String {
        let text = "\(command.first ?? "") " + command.dropFirst().joined(separator: " ")
        return String(decoding: text.utf8.prefix(shownBytesMax), as: UTF8.self)
    }

    private static func size(_ pair: [Int]?) throws -> ConsoleSize? {
        guard let pair, pair != [0, 0] else { return nil }
        guard pair.count == 2, pair.allSatisfy({ (0...65535).contains($0) }) else {
            throw SwarmError(.invalidArgument, "invalid ConsoleSize: must be [height, width]")
        }
        return ConsoleSize(height: pair[0], width: pair[1])
    }

    private func startExec(_ request: Request) async throws -> Response {
        let asked = try await request.decode(ExecStartBody.self)
        let id = request.capture("id")
        let info = try await local(to: request).exec(id)
        let isTTY = asked.Tty ?? false
        let options = ExecStart(
            isDetached: asked.Detach ?? false,
            consoleSize: try Self.size(asked.ConsoleSize) ?? info.request.consoleSize)
        let askedKeys = try Self.detachKeys(asked.DetachKeys, "escape")
        let detachKeys = askedKeys.isEmpty ? info.request.detachKeys : askedKeys
        let started = "exec_start: " + Self.shown(info.request.command)
        let container = try? await local(to: request).container(info.containerID)
        // An admin may have created the exec, and its ID is no secret.
        if !request.principal.hasHostAccess {
            guard let container else { throw SwarmError(.notFound, "No such container: \(info.containerID)") }
            try await checkExec(in: container, isPrivileged: info.request.privileged, request)
        }
        if options.isDetached {
            _ = try await node.runtime.startExec(id, options)
            if let container { await tell(started, container, ["execID": id]) }
            return Response(.ok)
        }
        let (status, headers) = ExecFraming.hijackHead(request, isTTY: isTTY)
        let runtime = node.runtime
        return Response(
            status, headers: headers,
            body: .hijack { raw in
                let streams: any ProcessStreams
                do {
                    streams = try await runtime.startExec(id, options)
                    if let container { await tell(started, container, ["execID": id]) }
                } catch {
                    // The head is out already: as in Docker, the reason comes where output was expected.
                    let text = Array("\(StatusMapping.describe(error).message)\r\n".utf8)
                    return try await raw.output.write(ExecFraming.frame(.stdout, text, isTTY: isTTY))
                }
                defer { streams.detach() }
                let relay = StreamRelay(
                    streams: streams, takesInput: info.request.attachStdin,
                    wanted: (info.request.attachStdout, info.request.attachStderr), isTTY: isTTY,
                    detachKeys: detachKeys)
                guard try await !relay.run(raw) else {
                    if let container { await tell("exec_detach", container, ["execID": id]) }
                    return
                }
                guard !Task.isCancelled else { return }
                // The client asks for the exit code as soon as the connection ends.
                _ = try await streams.wait()
            })
    }

    private func describe(_ info: ExecInfo) -> JSONValue {
        var process: JSONValue = [
            "tty": .bool(info.request.tty), "entrypoint": .string(info.request.command.first ?? ""),
            "arguments": .strings(Array(info.request.command.dropFirst())),
            "privileged": .bool(info.request.privileged),
        ]
        if let user = info.request.user, !user.isEmpty { process["user"] = .string(user) }
        return [
            "ID": .string(info.id), "Running": .bool(info.isRunning),
            "ExitCode": info.exitCode.map { .integer(Int64($0)) } ?? .null,
            "ProcessConfig": process, "OpenStdin": .bool(info.request.attachStdin),
            "OpenStderr": .bool(info.request.attachStderr), "OpenStdout": .bool(info.request.attachStdout),
            "CanRemove": false, "ContainerID": .string(info.containerID),
            "DetachKeys": .string(Data(info.request.detachKeys).base64EncodedString()),
            "Pid": .integer(Int64(info.pid ?? 0)),
        ]
    }
}

/// Bytes of a terminal go as they are; other output goes in frames that name its stream.
enum ExecFraming {
    /// Clients tell the two apart by the content type since this version.
    private static let multiplexedSince = APIVersion(1, 42)

    static func headers(_ request: Request, isTTY: Bool) -> HTTPHeaders {
        let isNamed = (request.version ?? EngineRoutes.maximumVersion) >= multiplexedSince
        let kind = !isTTY && isNamed ? "multiplexed-stream" : "raw-stream"
        return ["Content-Type": "application/vnd.docker.\(kind)"]
    }

    /// The head of a response that takes the connection over. It upgrades only if the client has asked for that.
    static func hijackHead(_ request: Request, isTTY: Bool) -> (status: HTTPResponseStatus, headers: HTTPHeaders) {
        var fields: HTTPHeaders = headers(request, isTTY: isTTY)
        guard request.head.headers.contains(name: "upgrade") else { return (.ok, fields) }
        fields.add(contentsOf: [("Connection", "Upgrade"), ("Upgrade", "tcp")])
        return (.custom(code: 101, reasonPhrase: "UPGRADED"), fields)
    }

    static func frame(_ stream: LogLine.Stream, _ bytes: [UInt8], isTTY: Bool) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(bytes.count + 8)
        if !isTTY {
            buffer.writeBytes([stream.rawValue, 0, 0, 0])
            buffer.writeInteger(UInt32(bytes.count))
        }
        buffer.writeBytes(bytes)
        return buffer
    }
}
