import BuildPlanning
import FoundationEssentials
import SwarmClient
import SwarmCore

/// `swarmctl build` and `swarmctl builder prune`.
enum BuildVerb {
    static let command = Command(
        "build", "Build an image on the node", usage: "[OPTIONS] FOLDER|GIT-URL", arguments: .exactly(1),
        flags: [
            Flag("add-host", .list(), "Add a name to the build's /etc/hosts (NAME:ADDRESS)"),
            Flag("build-arg", .list(), "Set a build argument (NAME=VALUE, or NAME to take it from the environment)"),
            Flag("builder-image", .string, "Build with this source-to-image builder instead of a Dockerfile"),
            Flag("file", short: "f", .string, "Path of the Dockerfile, or \"-\" to read it from stdin").offering(
                .files),
            Flag("label", .list(), "Set a label on the image"),
            Flag("memory", short: "m", .string, "Memory limit of RUN steps"),
            Flag("network", .string, "Network of RUN steps: a network's name, \"default\", \"host\" or \"none\""),
            Flag("no-cache", .bool, "Do not use the layer cache"),
            Flag("pull", .bool, "Pull the base images even if the node has them"),
            Flag("quiet", short: "q", .bool, "Print only the image's ID, and the output of a build that fails"),
            Flag("secret", .list(), "Secret for RUN --mount=type=secret (id=ID[,src=FILE|,env=VARIABLE])"),
            Flag("stack", .string, "Use this stack's cache and policies"),
            Flag("tag", short: "t", .list(), "Name of the image (NAME[:TAG])"),
            Flag("target", .string, "Stage to build"),
        ]
    ) { invocation in
        let (console, isQuiet) = (invocation.console, invocation.isOn("quiet"))
        let image = try await request(invocation).run(invocation.client, isQuiet: isQuiet, console) {
            console.write(bytes: Array($0.utf8))
            console.flush()
        }
        console.print(isQuiet ? image.id : "Digest: \(image.digest)")
    }

    static let builder = Command(
        "builder", "Manage the node's build cache",
        children: [
            Command(
                "prune", "Empty the build cache",
                flags: [
                    Flag("all", short: "a", .bool, "All idle caches, which is the default"),
                    Flag("force", short: "f", .bool, "Ignored"),
                ]
            ) {
                invocation in
                let answer = try JSONValue(parsing: await invocation.client.bytes(.post, "/build/prune"))
                invocation.console.print("Total reclaimed space: \(Size.human(answer["SpaceReclaimed"]?.integer ?? 0))")
            }
        ])

    private static func request(_ invocation: Invocation) throws -> BuildClient {
        var build = BuildClient(context: invocation.arguments[0], options: BuildOptions())
        func pairs(_ flag: String, missing: (String) -> String?) -> [String: String] {
            invocation.list(flag).reduce(into: [:]) { pairs, text in
                let name = String(text.prefix { $0 != "=" })
                pairs[name] = name == text ? missing(name) : String(text.dropFirst(name.count + 1))
            }
        }
        build.options.arguments = pairs("build-arg") { invocation.environment[$0] }
        build.options.labels = pairs("label") { _ in "" }
        (build.options.names, build.options.extraHosts) = (invocation.list("tag"), invocation.list("add-host"))
        (build.options.stack, build.options.target) = (invocation.flag("stack"), invocation.flag("target"))
        (build.options.usesCache, build.options.pulls) = (!invocation.isOn("no-cache"), invocation.isOn("pull"))
        build.options.builderImage = invocation.flag("builder-image")
        build.options.network = try BuildOptions.network(named: invocation.flag("network") ?? "")
        build.options.memoryBytes = try invocation.flag("memory").map(ByteCount.flag.parse)
        for text in invocation.list("secret") {
            let secret = try SecretFlag(text, environment: invocation.environment)
            guard secret.source != .file("/dev/stdin") || invocation.flag("file") != "-" else {
                throw CommandFailure("the Dockerfile and build secret \(secret.id) cannot both come from stdin")
            }
            try secret.add(to: &build, environment: invocation.environment)
        }
        guard let file = invocation.flag("file") else { return build }
        guard build.options.builderImage == nil else {
            throw CommandFailure("give --file or --builder-image, not both")
        }
        if file == "-" {
            build.dockerfileText = try TextFile.read("/dev/stdin", keepingLineEnds: true)
        } else {
            // As in Docker, the path is relative to the working directory, or to the root of a repository.
            let isAsGiven = file.hasPrefix("/") || GitSource.isRemote(build.context)
            build.options.dockerfile = isAsGiven ? file : FileManager.default.currentDirectoryPath + "/" + file
        }
        return build
    }
}

extension BuildClient {
    private static let maximumKeptBytes = 64 << 10

    /// A quiet build keeps the end of its output, and shows it only if it fails.
    func run(
        _ client: EngineClient, isQuiet: Bool, _ console: Console, show: (String) -> Void
    ) async throws -> (id: String, digest: String) {
        let secrets =
            mayHoldSecrets ? try contextSecrets(architecture: await Self.architecture(of: client)) : ContextSecrets()
        for warning in warnings + secrets.notices { console.complain(warning) }
        var build = self
        build.omitted = secrets.omitted
        var kept: [UInt8] = []
        do {
            return try await build.run(client) { text in
                if isQuiet { kept = (kept + text.utf8).suffix(Self.maximumKeptBytes) } else { show(text) }
            }
        } catch {
            console.writeError(bytes: kept)
            throw error
        }
    }
}
