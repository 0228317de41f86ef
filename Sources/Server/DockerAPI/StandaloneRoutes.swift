import APITypes
import EngineHTTP
import NIOCore
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Containers that are no tasks: create, start, attach, rename, update, prune.
extension EngineRoutes {
    func addStandalone(_ router: inout Router) {
        router.on(.POST, "/containers/create", access: .admin) { try await createContainer($0) }
        router.on(.POST, "/containers/{id}/start", access: .operator) { request in
            let info = try await findContainer(request)
            if info.state == .paused {
                throw SwarmError(.conflict, "cannot start a paused container, try unpause instead")
            }
            guard info.state != .running else { return Response(.notModified) }
            try await node.startContainer(info.id)
            return Response(.noContent)
        }
        router.on(.POST, "/containers/{id}/attach", access: .exec, stacks: .filtered) { try await attach($0) }
        router.on(.GET, "/containers/{id}/attach/ws", access: .exec, stacks: .filtered) {
            try await attachWebSocket($0)
        }
        router.on(.POST, "/containers/{id}/resize", access: .exec, stacks: .filtered) { request in
            let size = try Self.consoleSize(request)
            let info = try await findContainer(request)
            try await node.runtime.resize(info.id, width: size.width, height: size.height)
            return Response(.ok)
        }
        router.on(.POST, "/containers/{id}/rename", access: .operator) { request in
            let name = request.value("name") ?? ""
            let info = try await findContainer(request)
            let plain = name.hasPrefix("/") ? String(name.dropFirst()) : name
            guard !plain.isEmpty else {
                throw SwarmError(.invalidArgument, "Neither old nor new names may be empty")
            }
            // Docker keeps names with a slash in front, and shows it here.
            do throws(SwarmError) { try ContainerCreation.checkName("/" + plain) } catch {
                throw SwarmError(error.code, "Error when allocating new name: \(error.message)")
            }
            try await node.renameContainer(info.id, to: plain)
            return Response(.noContent)
        }
        router.on(.POST, "/containers/{id}/update", access: .operator) { try await updateContainer($0) }
        router.on(.POST, "/containers/prune", access: .operator) { try await pruneContainers($0) }
        router.on(.POST, "/commit", access: .admin) { try await commit($0) }
    }

    private func commit(_ request: Request) async throws -> Response {
        let info = try await local(to: request).container(request.value("container") ?? "")
        var wish = ImageCommit()
        let tag = request.value("tag")
        wish.reference = request.value("repo").flatMap { $0.isEmpty ? nil : TaggedName.of($0, tag: tag) }
        (wish.author, wish.comment) = (request.value("author") ?? "", request.value("comment") ?? "")
        wish.changes = request.query.filter { $0.name == "changes" }.map(\.value)
        wish.pauses = request.value("pause") == nil || request.flag("pause")
        // Docker's client sends null for what it leaves to the container.
        if let body = try await request.decode(ContainerBody?.self) { wish.configuration = body.imageConfiguration }
        let id = try await node.runtime.commit(info.id, wish)
        await tell("commit", info, ["comment": wish.comment, "imageID": id, "imageRef": wish.reference ?? ""])
        return try Self.json(["Id": .string(id)] as JSONValue, .created)
    }

    private func createContainer(_ request: Request) async throws -> Response {
        let body = try await request.decode(ContainerBody.self)
        guard let reference = body.Image, !reference.isEmpty else {
            throw SwarmError(.invalidArgument, "config cannot be empty in order to create a container")
        }
        var generator = SystemRandomNumberGenerator()
        var name = request.value("name") ?? ""
        if name.isEmpty { name = try await freeName(using: &generator) }
        try ContainerCreation.checkName(name)
        if name.hasPrefix("/") { name = String(name.dropFirst()) }
        let image = try await node.images.image(reference)
        if let platform = request.value("platform"), !runsHere(platform) {
            throw SwarmError(
                .notFound,
                "image with reference \(reference) was found but its platform (\(image.os)/\(image.architecture)) "
                    + "does not match the specified platform (\(platform))")
        }
        var creation = ContainerCreation(
            body: body, id: Identifier.randomHex(using: &generator), name: name, image: image,
            hostname: node.facts.hostname, namespaceDirectory: node.facts.namespaceDirectory)
        try await findPartners(of: &creation)
        var asked = try creation.request()
        // The beginning of an identifier is no name: it is read now, when all names are at hand.
        for (index, endpoint) in (asked.standalone?.endpoints ?? []).enumerated() {
            guard let network = await localNetwork(endpoint.networkName) else { continue }
            asked.standalone?.endpoints[index].networkName = network.name
        }
        try await node.createContainer(asked)
        let warnings = await node.runtime.warnings(about: asked)
        return try Self.json(["Id": .string(creation.id), "Warnings": .strings(warnings)] as JSONValue, .created)
    }

    /// How often a name is drawn before a number is put after it.
    private static let namesMax = 16

    private func freeName(using generator: inout SystemRandomNumberGenerator) async throws -> String {
        let taken = Set(try await node.runtime.containers().map(\.name))
        for _ in 0..<Self.namesMax {
            let name = ContainerCreation.inventName(using: &generator)
            if !taken.contains(name) { return name }
        }
        return ContainerCreation.inventName(using: &generator)
            + String(UInt32.random(in: 0 ... .max, using: &generator))
    }

    private func pruneContainers(_ request: Request) async throws -> Response {
        let filters = try AgeAndLabels(try request.filters(AgeAndLabels.known), now: node.now())
        var (removed, bytes): ([JSONValue], Int64) = ([], 0)
        for info in try await node.runtime.containers() {
            guard info.request?.standalone != nil, info.state == .exited || info.state == .created,
                filters.match(info.labels, createdAt: info.createdAt), !(await node.isRestarting(info))
            else { continue }
            // What cannot be measured can be removed all the same.
            let written = (try? await node.runtime.writtenBytes(info.id)) ?? 0
            // One that has been started or removed meanwhile is nothing to prune.
            do { try await node.removeContainer(info.id, force: false, keepsVolumes: true) } catch { continue }
            removed.append(.string(info.id))
            bytes = bytes.saturatingAdd(written)
        }
        return try Self.json(
            [
                "ContainersDeleted": removed.isEmpty ? .null : .array(removed), "SpaceReclaimed": .integer(bytes),
            ] as JSONValue)
    }

    // MARK: Attach

    private func attach(_ request: Request) async throws -> Response {
        let info = try await findToEnter(request)
        let wantsInput = request.flag("stdin")
        let isTTY = info.request?.spec.tty == true
        let detachKeys = try Self.detachKeys(request.value("detachKeys"), "detach")
        let (status, headers) = ExecFraming.hijackHead(request, isTTY: isTTY)
        // Before the head goes out: the client starts the container when it has it.
        var streams: (any ProcessStreams)?
        if request.flag("stream") {
            streams = try await node.runtime.attach(info.id, input: wantsInput)
            await tell("attach", info)
        }
        let attachment = AttachedClient(streams)
        let wanted = (stdout: request.flag("stdout"), stderr: request.flag("stderr"))
        let (showsLogs, runtime) = (request.flag("logs"), node.runtime)
        return Response(
            status, headers: headers,
            body: .hijack { raw in
                if showsLogs, let lines = try? await runtime.logs(info.id, LogOptions()) {
                    for try await line in lines {
                        let isWanted = line.stream == .stderr ? wanted.stderr : wanted.stdout
                        guard isWanted || isTTY else { continue }
                        let text = line.isPartial ? line.text : line.text + [UInt8(ascii: "\n")]
                        try await raw.output.write(ExecFraming.frame(line.stream, text, isTTY: isTTY))
                    }
                }
                guard let streams = attachment.streams else { return }
                let relay = StreamRelay(
                    streams: streams, takesInput: wantsInput, wanted: wanted, isTTY: isTTY, detachKeys: detachKeys)
                if try await relay.run(raw) { await tell("detach", info) }
                attachment.end()
            })
    }

    private func attachWebSocket(_ request: Request) async throws -> Response {
        let info = try await findToEnter(request)
        let keys = try Self.detachKeys(request.value("detachKeys"), "detach")
        // Before API 1.42 a client got all three streams, and before 1.28 it got text frames.
        func isOlder(_ minor: Int) -> Bool { request.version.map { $0 < APIVersion(1, minor) } ?? false }
        let wantsInput = isOlder(42) || request.flag("stdin")
        let wanted = (stdout: isOlder(42) || request.flag("stdout"), stderr: isOlder(42) || request.flag("stderr"))
        let attachment = AttachedClient(
            request.flag("stream") ? try await node.runtime.attach(info.id, input: wantsInput) : nil)
        let response = try WebSocket.accept(request, sendsText: isOlder(28)) { socket in
            defer { attachment.end() }
            if request.flag("logs"), let lines = try? await node.runtime.logs(info.id, LogOptions()) {
                for try await line in lines where line.stream == .stderr ? wanted.stderr : wanted.stdout {
                    try await socket.write(line.isPartial ? line.text : line.text + [UInt8(ascii: "\n")])
                }
            }
            guard let streams = attachment.streams else { return }
            try await WebSocketRelay(
                streams: streams, takesInput: wantsInput, wanted: wanted,
                detachKeys: info.request?.spec.tty == true ? keys : nil
            ).run(socket)
        }
        if attachment.streams != nil { await tell("attach", info) }
        return response
    }
}

/// Lets the container go on without the client in any case, even when nobody ever took up the connection.
private final class AttachedClient: Sendable {
    let streams: (any ProcessStreams)?

    init(_ streams: (any ProcessStreams)?) { self.streams = streams }
    func end() { streams?.detach() }
    deinit { streams?.detach() }
}
