import Archives
import BuildPlanning
import Compose
import FoundationEssentials
import NIOCore
import SwarmClient
import SwarmCore
import SwarmModel

/// Sends one build to the daemon, and shows its progress.
struct BuildClient {
    /// A folder or a git address.
    var context: String
    var options: BuildOptions
    /// A Dockerfile that is not a file of the context.
    var dockerfileText: String?
    /// The files that secrets were read from, by ID.
    var secretFiles: [String: String] = [:]
    /// The files of a stack's secrets and variables.
    var privateFiles: Set<String> = []
    /// The files of the context that are not sent.
    var omitted: Set<String> = []
    var warnings: [String] = []
    /// Takes the place of the disk.
    var uploaded: UploadedFiles?

    /// Returns the image's ID and the digest of its manifest. `show` gets the progress.
    func run(_ client: EngineClient, show: (String) -> Void) async throws -> (id: String, digest: String) {
        let stream = try await send(client)
        var splitter = LineSplitter()
        var result: JSONValue?
        for try await part in stream {
            for line in splitter.lines(adding: part) {
                let message = try JSONValue(parsing: line)
                if let text = message["error"]?.text { throw CommandFailure(text) }
                if let text = message["stream"]?.text { show(text) }
                result = message["aux"] ?? result
            }
        }
        guard let id = result?["ID"]?.text else {
            throw CommandFailure("the daemon closed the connection during the build")
        }
        return (id, result?["Digest"]?.text ?? "")
    }

    private func send(_ client: EngineClient) async throws -> EngineStream {
        var options = options
        if GitSource.isRemote(context) {
            guard dockerfileText == nil else { throw CommandFailure("a git context must contain its Dockerfile") }
            _ = try GitSource(context)
            options.remote = context
            let logins = await Self.logins(options, nil, client)
            if options.secrets.values.isEmpty {
                return try await client.stream(.post, "/build", Self.query(options), headers: logins)
            }
            let body = AsyncThrowingStream<ByteBuffer, any Error> {
                $0.yield(ByteBuffer(bytes: SecretPreamble.encode(options.secrets)))
                $0.finish()
            }
            return try await Self.sendWithSecrets(body, options, logins, client)
        }
        if let uploaded { return try await send(UploadedContext(context, options, in: uploaded), client) }
        guard LocalFile.isFolder(context) == true else {
            throw CommandFailure("unable to prepare context: path \(context.debugDescription) is not a folder")
        }
        var source = try archive()
        var text = dockerfileText
        if text == nil, options.builderImage == nil {
            let path = options.dockerfile.hasPrefix("/") ? options.dockerfile : context + "/" + options.dockerfile
            // The daemon knows the other standard names, and explains a missing file.
            if options.dockerfile != "Dockerfile" || LocalFile.isPlain(path) == true {
                text = try Self.controlFile(path, keepingLineEnds: true)
            }
        }
        if let text {
            source.leadingBytes = try Self.entries(ofDockerfile: text)
            options.dockerfile = BuildOptions.addedDockerfile
        }
        let logins = await Self.logins(options, text, client)
        if options.secrets.values.isEmpty {
            return try await client.upload(
                "/build", Self.query(options), contentType: "application/x-tar", headers: logins, from: source)
        }
        source.leadingBytes = SecretPreamble.encode(options.secrets) + source.leadingBytes
        return try await Self.sendWithSecrets(source, options, logins, client)
    }

    /// The Dockerfile may be ignored, a link, or outside the context. Its own ignore file has been applied.
    private static func entries(ofDockerfile text: String) throws -> [UInt8] {
        try TarEncoder.file(BuildOptions.addedDockerfile, content: Array(text.utf8))
            + TarEncoder.file(BuildOptions.addedDockerfile + ".dockerignore", content: [])
    }

    private func send(_ context: UploadedContext, _ client: EngineClient) async throws -> EngineStream {
        var (options, bytes): (BuildOptions, [UInt8]) = (options, SecretPreamble.encode(options.secrets))
        let text: String? = try dockerfileText ?? context.dockerfile()
        if let text {
            bytes += try Self.entries(ofDockerfile: text)
            options.dockerfile = BuildOptions.addedDockerfile
        }
        bytes += try context.archive(without: omitted)
        let body = AsyncThrowingStream<ByteBuffer, any Error> {
            $0.yield(ByteBuffer(bytes: bytes))
            $0.finish()
        }
        return try await Self.sendWithSecrets(body, options, await Self.logins(options, text, client), client)
    }

    private static func sendWithSecrets(
        _ body: some AsyncSequence<ByteBuffer, any Error> & Sendable, _ options: BuildOptions,
        _ logins: [(String, String)], _ client: EngineClient
    ) async throws -> EngineStream {
        try await client.upload(
            SecretPreamble.route, query(options), contentType: "application/octet-stream", headers: logins,
            from: body)
    }

    func ignoreRules() throws -> IgnoreRules {
        let names = IgnoreRules.fileNames(dockerfile: options.dockerfile, usesBuilderImage: options.builderImage != nil)
        let file = names.map { $0.hasPrefix("/") ? $0 : context + "/" + $0 }.first { LocalFile.isPlain($0) == true }
        return IgnoreRules(try file.map { try Self.controlFile($0, keepingLineEnds: false) } ?? "")
    }

    private static func controlFile(_ path: String, keepingLineEnds: Bool) throws(SwarmError) -> String {
        let bytes = try TextFile.bytes(path)
        try ControlFile.checkSize(bytes.count, of: path)
        return try UserText.decode(bytes, name: path, keepingLineEnds: keepingLineEnds)
    }

    private func archive() throws -> TarSource {
        let rules = try ignoreRules()
        let source = try TarSource(context + "/.", named: "", keepsOwners: false, keepsHardLinks: true) { name in
            omitted.contains(name)
                ? .leave : !rules.excludes(name) ? .take : rules.mayInclude(below: name) ? .lookInside : .leave
        }
        guard source.sizeBytes <= BuildOptions.maximumContextBytes else { throw BuildOptions.contextTooLarge }
        return source
    }

    private static func query(_ options: BuildOptions) -> Query {
        func json(_ map: [String: String]) -> String? {
            map.isEmpty ? nil : JSONValue.object(map.map { JSONMember($0.key, .string($0.value)) }).compact
        }
        let values: KeyValuePairs<String, String?> = [
            "dockerfile": options.dockerfile, "remote": options.remote, "target": options.target,
            "buildargs": json(options.arguments), "labels": json(options.labels),
            "nocache": options.usesCache ? nil : "1", "pull": options.pulls ? "1" : nil,
            "networkmode": options.network.name, "memory": options.memoryBytes?.description,
            "shmsize": options.sharedMemoryBytes?.description, "swarmd-stack": options.stack,
            "swarmd-builder": options.builderImage, "swarmd-digest-only": options.movesTags ? nil : "1",
        ]
        var query = Query()
        for (name, value) in values { if let value { query.append(name, value) } }
        for name in options.names { query.append("t", name) }
        for host in options.extraHosts { query.append("extrahosts", host) }
        return query
    }

    static func architecture(of client: EngineClient) async -> String {
        (try? await client.json("/version"))?["Arch"]?.text ?? MachineArchitecture.imageName
    }

    /// The daemon reports what is wrong with the Dockerfile.
    static func plan(of dockerfile: String?, _ options: BuildOptions, _ architecture: String) -> BuildPlan? {
        dockerfile.flatMap {
            try? BuildPlan(
                Dockerfile($0), arguments: options.arguments, target: options.target, architecture: architecture)
        }
    }

    /// The user's logins for the registries of the base images, and for no others.
    private static func logins(
        _ options: BuildOptions, _ dockerfile: String?, _ client: EngineClient
    ) async -> [(String, String)] {
        // The base images can depend on the daemon's architecture, which need not be the client's.
        let plan = Self.plan(of: dockerfile, options, await architecture(of: client))
        var logins: [String: JSONValue] = [:]
        for image in (plan?.images ?? []) + [options.builderImage].compactMap(\.self) {
            guard let server = ImageReferenceParts(image)?.server, let header = RegistryLogin.header(for: image),
                let data = Base64.decode(lenient: header)
            else { continue }
            logins[server] = try? JSONValue(parsing: data)
        }
        guard !logins.isEmpty else { return [] }
        let text = JSONValue.object(logins.map { JSONMember($0.key, $0.value) }).compact
        return [("X-Registry-Config", Base64.urlString(Array(text.utf8), padded: true))]
    }
}
