package import EngineHTTP
import FoundationEssentials
import Glibc
import HostSystem
import NIOCore
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addImages(_ router: inout Router) {
        router.on(.GET, "/images/json", access: .viewer, stacks: .filtered) { try await listImages($0) }
        router.on(.GET, "/images/get", access: .operator) { request in
            let names = request.query.filter { $0.name == "names" }.map(\.value)
            return try await saveImages(names)
        }
        router.on(.GET, "/images/{name...}/get", access: .operator) { try await saveImages([$0.capture("name")]) }
        router.on(.GET, "/images/{name...}/history", access: .environment, stacks: .filtered) { request in
            if request.principal.isLimited { _ = try await local(to: request).image(request.capture("name")) }
            let steps = try await node.images.history(request.capture("name"))
            return try Self.json(steps.map(Self.step))
        }
        router.on(.GET, "/images/{name...}/json", access: .viewer, stacks: .filtered) { request in
            let image = try await Self.naming(request) { name throws(SwarmError) in
                try await local(to: request).image(name).shown(to: request.principal)
            }
            let last = try? await node.images.history(request.capture("name")).first
            return try Self.json(Self.detail(image, comment: last?.comment ?? ""))
        }
        router.on(.POST, "/images/create", access: .operator) { request in
            guard request.value("fromSrc") == "-" else {
                return try PullOwner.local.withValue(request.principal.poolOwner) { try pull(request) }
            }
            try request.requireHostAccess(to: "import an image")
            return try await importImage(request)
        }
        addRegistries(&router)
        // Load, import, tag and commit can replace the image of a privileged service. Push uses the node's logins.
        router.on(.POST, "/images/load", access: .admin) { try await loadImages($0) }
        router.on(.POST, "/images/prune", access: .operator) { try await pruneImages($0) }
        router.on(.POST, "/images/{name...}/push", access: .admin) { try push($0) }
        router.on(.POST, "/images/{name...}/tag", access: .admin) { request in
            let target = TaggedName.of(request.value("repo") ?? "", tag: request.value("tag"))
            try await node.images.tag(request.capture("name"), as: target)
            let familiar = ImageReference(target)?.familiar ?? target
            await tell("tag", image: try await node.images.image(target).id, name: familiar)
            return Response(.created)
        }
        router.on(.DELETE, "/images/{name...}", access: .operator) { request in
            let name = request.capture("name")
            let id = (try? await node.images.image(name).id) ?? name
            let removed = try await node.images.removeImage(name, force: request.flag("force"))
            for removal in removed {
                switch removal {
                case .untagged: await tell("untag", image: id, name: id)
                case .deleted(let deleted) where deleted == id: await tell("delete", image: id, name: id)
                case .deleted: break
                }
            }
            return try Self.json(removed.map(Self.removal))
        }
        router.on(.GET, "/distribution/{name...}/json", access: .deployer, stacks: .shared) { request in
            try await local(to: request).checkLookup(ofImage: request.capture("name"))
            return try await DistributionAnswer.response(to: request, from: node.images)
        }
    }

    /// Looks an image up by the name in the path; Docker repeats the name before the refusal.
    private static func naming<Value>(
        _ request: Request, _ body: (String) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let name = request.capture("name")
        do {
            return try await body(name)
        } catch  where error.code == .notFound {
            throw SwarmError(.notFound, "no such image: \(name): \(error.message)")
        }
    }

    package static func bytes(of body: RequestBody) -> AsyncThrowingStream<[UInt8], any Error> {
        let source = BodySource(body)
        return AsyncThrowingStream { try await source.next() }
    }

    // MARK: Listing

    private func listImages(_ request: Request) async throws -> Response {
        let filters = try request.filters(AgeAndLabels.known.union(["reference", "dangling", "before", "since"]))
        let chosen = try AgeAndLabels(filters, now: node.now())
        let before = try await moment(ofImage: filters["before"]?.first, request)
        let since = try await moment(ofImage: filters["since"]?.first, request)
        let dangling = try QueryFilters.truth("dangling", in: filters)
        let images = try await local(to: request).images().filter { image in
            if let dangling, dangling != image.repoTags.isEmpty { return false }
            if let before, image.created >= before { return false }
            if let since, image.created <= since { return false }
            return chosen.match(image.configuration.labels, createdAt: image.created)
                && (filters["reference"].map { ImageFilter.matches(image, $0) } ?? true)
        }
        let isOld = request.version.map { $0 < APIVersion(1, 44) } ?? false
        return try Self.json(
            images.sorted { ($1.created, $0.id) < ($0.created, $1.id) }.map { Self.summary($0, isOld: isOld) }
        )
    }

    /// When the image of that name or identifier was made; nil for no name.
    private func moment(ofImage name: String?, _ request: Request) async throws(SwarmError) -> Timestamp? {
        guard let name else { return nil }
        return try await local(to: request).image(name).created
    }

    private static func summary(_ image: ImageInfo, isOld: Bool) -> JSONValue {
        var members: JSONValue = [
            "Containers": -1, "Created": .integer(image.created.seconds), "Id": .string(image.id),
            "Labels": .labels(image.configuration.labels), "ParentId": .string(image.parentID),
            "RepoDigests": .strings(image.repoDigests), "RepoTags": .strings(image.repoTags),
            "SharedSize": -1,
            "Size": .integer(image.sizeBytes),
        ]
        if isOld { members["VirtualSize"] = .integer(image.sizeBytes) }
        return members
    }

    /// - Parameter comment: of its last step.
    private static func detail(_ image: ImageInfo, comment: String) -> JSONValue {
        [
            "Id": .string(image.id), "RepoTags": .strings(image.repoTags),
            "RepoDigests": .strings(image.repoDigests),
            "Parent": .string(image.parentID), "Comment": .string(comment), "Created": .time(image.created),
            "DockerVersion": "", "Author": "", "Config": configuration(of: image),
            "Architecture": .string(image.architecture),
            "Os": .string(image.os),
            "Size": .integer(image.sizeBytes), "GraphDriver": ["Data": .null, "Name": "overlayfs"],
            "RootFS": ["Type": "layers", "Layers": .strings(image.layers)],
            // When an image was tagged is not kept.
            "Metadata": ["LastTagTime": .time(nil)],
        ]
    }

    /// With the members of a container's configuration, which clients expect in an image's, too.
    private static func configuration(of image: ImageInfo) -> JSONValue {
        let found = image.configuration
        func object(_ keys: [String: EmptyObject]?) -> JSONValue {
            keys.map { JSONValue(sorted: $0.mapValues { _ in [:] }) } ?? .null
        }
        var members: JSONValue = [
            "Hostname": "", "Domainname": "", "User": .string(found.user ?? ""), "AttachStdin": false,
            "AttachStdout": false, "AttachStderr": false,
        ]
        if let ports = found.exposedPorts, !ports.isEmpty { members["ExposedPorts"] = object(ports) }
        members["Tty"] = false
        members["OpenStdin"] = false
        members["StdinOnce"] = false
        members["Env"] = .strings(found.env)
        members["Cmd"] = .strings(found.cmd)
        if let check = found.healthcheck { members["Healthcheck"] = .value(check) }
        members["Image"] = ""
        members["Volumes"] = object(found.volumes)
        members["WorkingDir"] = .string(found.workingDir ?? "")
        members["Entrypoint"] = .strings(found.entrypoint)
        members["OnBuild"] = .null
        members["Labels"] = found.labels.map { .labels($0) } ?? .null
        if let signal = found.stopSignal, !signal.isEmpty { members["StopSignal"] = .string(signal) }
        return members
    }

    private static func step(_ step: ImageHistoryStep) -> JSONValue {
        [
            "Id": .string(step.id), "Created": .integer(step.created.seconds),
            "CreatedBy": .string(step.createdBy),
            "Tags": step.tags.isEmpty ? .null : .strings(step.tags), "Size": .integer(step.sizeBytes),
            "Comment": .string(step.comment),
        ]
    }

    private static func removal(_ removal: ImageRemoval) -> JSONValue {
        switch removal {
        case .untagged(let name): ["Untagged": .string(name)]
        case .deleted(let id): ["Deleted": .string(id)]
        }
    }

    private func pruneImages(_ request: Request) async throws -> Response {
        let filters = try request.filters(AgeAndLabels.known.union(["dangling"]))
        let all = try QueryFilters.truth("dangling", in: filters) == false
        let chosen = try AgeAndLabels(filters, now: node.now())
        let (removed, bytes) = try await node.images.prune(
            all: all, where: { chosen.match($0.configuration.labels, createdAt: $0.created) })
        return try Self.json(
            [
                "ImagesDeleted": removed.isEmpty ? .null : .array(removed.map(Self.removal)),
                "SpaceReclaimed": .integer(bytes),
            ] as JSONValue)
    }

    // MARK: Archives

    private func importImage(_ request: Request) async throws -> Response {
        let name = request.value("repo").flatMap { $0.isEmpty ? nil : TaggedName.of($0, tag: request.value("tag")) }
        let changes = request.query.filter { $0.name == "changes" }.map(\.value)
        let id = try await node.images.importRootFileSystem(
            Self.bytes(of: request.body), reference: name, changes: changes)
        return Response(
            .ok, headers: ["Content-Type": "application/json"],
            body: .bytes(ByteBuffer(string: ProgressMessage.line(["status": .string(id)]))))
    }

    private func loadImages(_ request: Request) async throws -> Response {
        let names = try await node.images.load(Self.bytes(of: request.body))
        RequestNotes.note("image", name: names.joined(separator: " "), labels: [:])
        let lines = names.map { name in
            let kind = name.hasPrefix("sha256:") ? "Loaded image ID" : "Loaded image"
            return ProgressMessage.output("\(kind): \(name)\n")
        }
        return Response(
            .ok, headers: ["Content-Type": "application/json"],
            body: .bytes(ByteBuffer(string: lines.joined())))
    }

    private func saveImages(_ names: [String]) async throws -> Response {
        guard !names.isEmpty else { throw SwarmError(.invalidArgument, "no image names given") }
        // What is missing must be said before the archive begins.
        for name in names { _ = try await node.images.image(name) }
        return Response(
            .ok, headers: ["Content-Type": "application/x-tar"],
            body: .stream { writer in
                try await node.images.save(names) { try await writer.write(ByteBuffer(bytes: $0)) }
            })
    }

    // MARK: Registries

    private func pull(_ request: Request) throws -> Response {
        let reference = TaggedName.pulled(request.value("fromImage") ?? "", tag: request.value("tag"))
        // Images for other machines would be of no use here, so none is kept.
        if let platform = request.value("platform"), !runsHere(platform) {
            throw SwarmError(
                .notFound,
                "no matching manifest for \(platform): this node pulls only the platform that suits it best. Leave the "
                    + "platform out, or name the image by that platform's digest")
        }
        return pull(reference, request.head.headers.first(name: "x-registry-auth"))
    }

    /// Whether a platform as clients write it is this machine's: `linux/amd64`, `amd64`, `linux/arm64/v8`, `linux`.
    func runsHere(_ platform: String) -> Bool {
        let normal = Platform.normalized(architecture:)
        var parts = platform.lowercased().split(separator: "/").map(String.init)
        if parts.first == "linux" { parts.removeFirst() }
        guard let architecture = parts.first else { return true }
        let levels = [Platform.baselineVariant(of: architecture)] + (1..<ProcessorLevel.host).map { "v\($0 + 1)" }
        return normal(architecture) == normal(node.facts.architecture)
            && (parts.count == 1 || levels.contains(parts[1]))
    }

    private func pull(_ reference: String, _ auth: String?) -> Response {
        let familiar = ImageReference(reference)?.familiar ?? reference
        return report(node.images.pull(reference, registryAuth: auth)) {
            await tell("pull", image: familiar, name: ImageReference(familiar)?.familiarName ?? familiar)
        }
    }

    /// Without a tag: all that the repository has here.
    private func push(_ request: Request) throws -> Response {
        let reference = TaggedName.of(request.capture("name"), tag: request.value("tag"))
        guard let parsed = ImageReference(reference) else {
            throw SwarmError(.invalidArgument, "invalid reference format: \(reference)")
        }
        guard parsed.digest == nil else { throw SwarmError(.invalidArgument, "cannot push a digest reference") }
        let auth = request.head.headers.first(name: "x-registry-auth")
        return report(node.images.push(reference, registryAuth: auth)) {
            await tell("push", image: parsed.familiar, name: parsed.familiarName)
        }
    }

    /// Progress as it comes; a failure is its last line, for the status has gone out long before.
    private func report(
        _ progress: AsyncThrowingStream<ImageProgress, any Error>, _ done: @escaping @Sendable () async -> Void
    ) -> Response {
        RequestNotes.current?.change { $0.reportsInBody = true }
        return Response(
            .ok, headers: ["Content-Type": "application/json"],
            body: .stream { writer in
                do {
                    for try await step in progress { try await writer.write(Self.line(step)) }
                    await done()
                } catch {
                    RequestNotes.current?.change { $0.hasFailed = true }
                    try await writer.write(ProgressMessage.failure((error as? SwarmError)?.description ?? "\(error)"))
                }
            })
    }

    private static func line(_ step: ImageProgress) -> String {
        if let pushed = step.pushed {
            let aux: JSONValue = [
                "Tag": .string(pushed.tag), "Digest": .string(pushed.digest), "Size": .integer(pushed.sizeBytes),
            ]
            return ProgressMessage.line(["progressDetail": [:], "aux": aux])
        }
        var message: JSONValue = ["status": .string(step.status)]
        message["progressDetail"] = step.current.map { ["current": .integer($0)] }
        message["progressDetail"]?["total"] = step.total.map { .integer($0) }
        message["id"] = step.id.map { .string($0) }
        return ProgressMessage.line(message)
    }
}

/// `docker images --filter reference=PATTERN`: a name or `name:tag`, with `*` and `?` within one component.
enum ImageFilter {
    static func matches(_ image: ImageInfo, _ patterns: [String]) -> Bool {
        let names = (image.repoTags + image.repoDigests).flatMap { [$0, String(TaggedName.repository(of: $0))] }
        return patterns.contains { pattern in
            // Only `*` and `?` are special, because the address of an IPv6 registry has brackets.
            let glob = pattern.replacing("\\", with: "\\\\").replacing("[", with: "\\[")
            return !pattern.utf8.contains(0) && names.contains { unsafe fnmatch(glob, $0, FNM_PATHNAME) == 0 }
        }
    }
}

/// Hands a request's body on, part by part, as fast as it is asked for.
private actor BodySource {
    private var iterator: RequestBody.AsyncIterator
    init(_ body: RequestBody) { iterator = body.makeAsyncIterator() }

    func next() async throws -> [UInt8]? {
        let iterator = self.iterator
        do {
            return try await iterator.next().map { Array($0.readableBytesView) }
        } catch let error as APIError {
            // Who reads archives knows nothing of HTTP, and would take it for a failure of ours.
            throw SwarmError(.invalidArgument, error.message)
        }
    }
}
