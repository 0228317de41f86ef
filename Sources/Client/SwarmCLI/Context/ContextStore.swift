import FoundationEssentials
package import SwarmClient
package import SwarmCore

/// The contexts in Docker's configuration directory, in the layout that Docker's client reads and writes.
package struct ContextStore: Sendable {
    /// The `currentContext` of `config.json`.
    package struct Current: Sendable, Equatable {
        package var name: String
        /// Whether `swarmctl context use` selected it, rather than Docker's client.
        package var isSelectedBySwarmctl: Bool

        package init(name: String, isSelectedBySwarmctl: Bool) {
            (self.name, self.isSelectedBySwarmctl) = (name, isSelectedBySwarmctl)
        }
    }

    let directory: String
    private var configurationPath: String { directory + "/config.json" }

    package init(environment: [String: String]) {
        let explicit = environment["DOCKER_CONFIG"] ?? ""
        directory = explicit.isEmpty ? (environment["HOME"] ?? "/root") + "/.docker" : explicit
    }

    func metadataDirectory(_ name: String) -> String { "\(directory)/contexts/meta/\(Digest.sha256(Array(name.utf8)))" }
    func tlsDirectory(_ name: String) -> String { "\(directory)/contexts/tls/\(Digest.sha256(Array(name.utf8)))" }
    private func tlsPath(_ name: String, _ file: String) -> String { "\(tlsDirectory(name))/docker/\(file)" }

    package func contains(_ name: String) -> Bool { LocalFile.isPlain(metadataDirectory(name) + "/meta.json") != nil }

    package func load(_ name: String) throws(SwarmError) -> DockerContext {
        guard contains(name) else {
            throw SwarmError(
                .notFound, "context \"\(name)\": context not found in \(directory). See `swarmctl context ls`")
        }
        var context = try Self.read(metadataDirectory(name) + "/meta.json")
        context.name = name
        for file in DockerContext.tlsFileNames where LocalFile.isPlain(tlsPath(name, file)) != nil {
            context.tlsFiles[file] = try TextFile.bytes(tlsPath(name, file))
        }
        return context
    }

    /// The contexts without their TLS files, and an error for each that cannot be read.
    package func list() -> (contexts: [DockerContext], errors: [SwarmError]) {
        var (contexts, errors) = ([DockerContext](), [SwarmError]())
        // A directory that `sudo` left behind hides contexts, and that must not look as if there were none.
        func entries(_ folder: String) -> [String] {
            guard LocalFile.isFolder(folder) == true else { return [] }
            do throws(SwarmError) { return try LocalFile.names(in: folder) } catch {
                errors.append(error)
                return []
            }
        }
        guard entries(directory + "/contexts").contains("meta") else { return (contexts, errors) }
        for entry in entries(directory + "/contexts/meta") {
            let folder: String = "\(directory)/contexts/meta/\(entry)"
            let path: String = folder + "/meta.json"
            guard entries(folder).contains("meta.json"), LocalFile.isPlain(path) == true else { continue }
            do { contexts.append(try Self.read(path)) } catch { errors.append(error) }
        }
        return (contexts, errors)
    }

    /// Writes the metadata last, so a new context never exists without its TLS files.
    package func save(_ context: DockerContext) throws(SwarmError) {
        if !context.tlsFiles.isEmpty { try PrivateFile.createDirectory(tlsDirectory(context.name) + "/docker") }
        for file in DockerContext.tlsFileNames {
            let path = tlsPath(context.name, file)
            if let bytes = context.tlsFiles[file] {
                try PrivateFile.write(bytes, to: path)
            } else {
                try Self.delete(path)
            }
        }
        try PrivateFile.createDirectory(metadataDirectory(context.name))
        try PrivateFile.write(Array(context.document.compact.utf8), to: metadataDirectory(context.name) + "/meta.json")
    }

    package func remove(_ name: String) throws(SwarmError) {
        try Self.delete(metadataDirectory(name))
        try Self.delete(tlsDirectory(name))
    }

    /// The daemon that a stored context names.
    package func host(of name: String) throws(SwarmError) -> EngineHost {
        let context = try load(name)
        guard !context.host.isEmpty else {
            throw SwarmError(.invalidArgument, "cannot find docker endpoint in context \"\(name)\"")
        }
        func path(_ file: String) -> String? { context.tlsFiles[file] == nil ? nil : tlsPath(name, file) }
        var security = EngineSecurity(
            authority: context.skipsVerification ? nil : path("ca.pem"), certificate: path("cert.pem"),
            key: path("key.pem"))
        security.usesSystemRoots = !context.skipsVerification
        let usesTLS = (context.skipsVerification || !context.tlsFiles.isEmpty) && !context.host.hasPrefix("unix:")
        var host: EngineHost = try EngineHost(context.host, security: usesTLS ? security : nil)
        if context.usesSudo { host.configureSSH { ($0.usesSudo, $0.preference) = (true, .onlySwarmd) } }
        return host
    }

    package func current() throws(SwarmError) -> Current? {
        let configuration = try readConfiguration()
        guard let name = configuration["currentContext"]?.text, !name.isEmpty else { return nil }
        return Current(
            name: name, isSelectedBySwarmctl: configuration["plugins"]?["swarmctl"]?["context"]?.text == name)
    }

    /// Also records the name under `plugins`, the one place where Docker's client preserves other programs' settings.
    package func setCurrent(_ name: String) throws(SwarmError) {
        let value: JSONValue? = name == DockerContext.defaultName ? nil : .string(name)
        let old = try readConfiguration()
        let plugins = (old["plugins"] ?? .null).setting(
            "swarmctl", to: value.map { .object([JSONMember("context", $0)]) })
        let new = old.setting("currentContext", to: value).setting(
            "plugins", to: plugins.members.isEmpty ? nil : plugins)
        guard new != old else { return }
        try PrivateFile.createDirectory(directory)
        try PrivateFile.write(Array((new.indented + "\n").utf8), to: configurationPath)
    }

    private func readConfiguration() throws(SwarmError) -> JSONValue {
        guard LocalFile.isPlain(configurationPath) == true else { return .object([]) }
        do throws(SwarmError) {
            let document = try LoginFile.document(at: configurationPath)
            guard case .object = document else { throw SwarmError(.invalidArgument, "it is not a JSON object") }
            return document
        } catch {
            throw SwarmError(.invalidArgument, "failed to read \(configurationPath): \(error.message)")
        }
    }

    private static func read(_ path: String) throws(SwarmError) -> DockerContext {
        do {
            return try DockerContext(document: try LoginFile.document(at: path))
        } catch {
            throw SwarmError(.invalidArgument, "failed to read the context in \(path): \(error.message)")
        }
    }

    static func delete(_ path: String) throws(SwarmError) {
        guard LocalFile.isPlain(path) != nil else { return }
        do {
            try FileManager.default.removeItem(atPath: path)
        } catch {
            throw SwarmError(.permissionDenied, "failed to remove \(path)", cause: "\(error)")
        }
    }
}
