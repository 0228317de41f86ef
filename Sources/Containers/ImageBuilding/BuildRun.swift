import BuildPlanning
import ContainerdRuntime
import Glibc
import LibCrypto
import RegistryClient
import SwarmCore
import SwarmModel

/// One build, from its context to an image in containerd.
struct BuildRun {
    /// buildah may read images from its own store only, whatever transport a Dockerfile names.
    private static let policy =
        #"{"default":[{"type":"reject"}],"transports":{"containers-storage":{"":[{"type":"insecureAcceptAnything"}]}}}"#

    let job: BuildJob
    let settings: Builder.Settings
    let images: BuildImageStore
    let store: BuildahStore
    let node: any BuildNode
    /// Nil for the node's network.
    let network: BuildNetwork?

    private var options: BuildOptions { job.options }
    private var folder: String { job.folder }

    /// Names this build's entries in the cache.
    private var key: String {
        let name = options.names.first.flatMap { ImageReference($0)?.repository } ?? ""
        return String(SHA256.digest(of: Array("\(name) \(options.target ?? "")".utf8)).hex.prefix(24))
    }

    func run() async throws -> BuiltImage {
        let context = try await context()
        var bases: [String: BuildImageStore.Image] = [:]
        let text = try await dockerfile(in: context, &bases)
        let plan = try BuildPlan(
            Dockerfile(text), arguments: options.arguments, target: options.target, architecture: settings.architecture)
        if node.forbidsHostPaths { try plan.checkConfined() }
        var inputs = BuildahFile.Inputs()
        inputs.digests = try await BlockingWork.run { [options] () throws(SwarmError) in
            try context.removeIgnored(options)
            var digests: [String: String] = [:]
            for path in plan.mountedPaths { digests[path] = try context.digest(of: path) }
            return digests
        }
        for name in plan.images {
            let image = if let known = bases[name] { known } else { try await base(name) }
            let document = try ImageDocument(image.configuration)
            for trigger in node.forbidsHostPaths ? document.triggers : [] {
                try BuildPlan.checkConfined(trigger: trigger)
            }
            bases[name] = image
            inputs.shells[name] = document.shell.isEmpty ? nil : document.shell
            inputs.images[name] = try await store.add(image, from: images, through: folder + "/base")
        }
        for stage in plan.mountedStages { inputs.stages[stage] = try await build(stage, of: plan, inputs, context) }
        return try await export(build(plan.target, of: plan, inputs, context), bases: Array(bases.values))
    }

    private func context() async throws -> BuildContext {
        guard let remote = options.remote else { return BuildContext(root: job.contextFolder) }
        let source = try GitSource(remote)
        try await node.report("Fetching \(source.reference) from \(source.shown)\n")
        return try await GitCheckout(
            source: source, network: node.forbidsHostNetwork ? network : nil, proxies: settings.proxies
        ).run(into: job.contextFolder)
    }

    private func base(_ name: String) async throws -> BuildImageStore.Image {
        try await images.image(node.baseImage(name, pulls: options.pulls))
    }

    private func dockerfile(in context: BuildContext, _ bases: inout [String: BuildImageStore.Image]) async throws
        -> String
    {
        guard let builder = options.builderImage else {
            for name in [options.dockerfile]
                + (options.dockerfile == "Dockerfile" ? ["dockerfile", "Containerfile"] : [])
            {
                if let text = try context.text(name, maximumBytes: Dockerfile.maximumBytes) { return text }
            }
            throw SwarmError(
                .invalidArgument,
                "Cannot locate specified Dockerfile: \(options.dockerfile). Add one, or name a builder image")
        }
        let image = try await base(builder)
        let document = try ImageDocument(image.configuration)
        bases[builder] = image
        var source = SourceToImage(builder: builder, labels: document.labels, user: document.user)
        source.ownScripts = try Set(["assemble", "run"].filter { try context.locate(".s2i/bin/" + $0) != nil })
        source.environmentFile = try context.text(".s2i/environment", maximumBytes: 64 << 10) ?? ""
        return try source.dockerfile(arguments: options.arguments)
    }

    /// Returns the stage's ID in buildah's store.
    private func build(
        _ stage: Int, of plan: BuildPlan, _ inputs: BuildahFile.Inputs, _ context: BuildContext
    ) async throws -> String {
        let file = try BuildahFile(plan, stage: stage, inputs)
        try Files.write(file.text.utf8, to: folder + "/Dockerfile")
        try Files.write(Self.policy.utf8, to: folder + "/policy.json")
        try Files.write([], to: folder + "/ignore")
        let tag = BuildProgress.cachePrefix + "\(key)-\(stage)"
        var arguments = ["bud", "--tag", tag] + flags
        for (path, content) in file.heredocs {
            try Files.makeFolder(folder + "/heredocs/" + path.prefix { $0 != "/" })
            try Files.write(content.utf8, to: folder + "/heredocs/" + path, mode: 0o644)
        }
        if !file.heredocs.isEmpty {
            arguments += ["--build-context", "\(BuildahFile.heredocContext)=\(folder)/heredocs"]
        }
        var buildah = store.command(arguments + [context.root])
        buildah.network = network
        buildah.environment.merge(settings.proxies) { $1 }
        var progress = BuildProgress(names: Dictionary(inputs.images.map { ($1, $0) }) { min($0, $1) })
        let succeeded = try await buildah.run { lines in
            if case let text = progress.show(lines), !text.isEmpty { try await node.report(text) }
        }
        guard succeeded, let id = Files.contents(folder + "/id") else { throw SwarmError(.unknown, progress.failure) }
        return String(decoding: id, as: UTF8.self).hex
    }

    private var flags: [String] {
        var limit = rlimit()
        unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        let files = min(limit.rlim_max, 1 << 20)
        var flags = [
            "--layers", "--force-rm", "--format=docker", "--pull=never", "--identity-label=false",
            "--file=\(folder)/Dockerfile", "--iidfile=\(folder)/id", "--signature-policy=\(folder)/policy.json",
            // The context is filtered already, and the process is in the build's network namespace already.
            "--ignorefile=\(folder)/ignore", "--network=host", "--http-proxy=false",
            "--cgroup-parent=\(job.controlGroup)", "--runtime=runc", "--runtime-flag=root=\(folder)/runc",
            // What Docker's build steps have, and buildah's lack.
            "--ulimit=nofile=\(files):\(files)", "--cap-add=NET_RAW,MKNOD,AUDIT_WRITE",
        ]
        if !options.usesCache { flags.append("--no-cache") }
        if let bytes = options.memoryBytes { flags.append("--memory=\(bytes)") }
        if let bytes = options.sharedMemoryBytes { flags.append("--shm-size=\(bytes)") }
        if let seconds = options.arguments["SOURCE_DATE_EPOCH"].flatMap({ UInt32($0) }) {
            flags.append("--timestamp=\(seconds)")
        }
        flags += options.extraHosts.map { "--add-host=\($0)" }
        guard options.builderImage == nil else { return flags }
        return flags + options.arguments.sorted { $0.key < $1.key }.map { "--build-arg=\($0.key)=\($0.value)" }
    }

    /// Copies only the layers that neither a base image nor the previous build has put into containerd.
    private func export(_ id: String, bases: [BuildImageStore.Image]) async throws -> BuiltImage {
        var document = try await store.configuration(of: id)
        document.finish(adding: options.labels)
        var sources = bases.sorted { $0.configuration.lexicographicallyPrecedes($1.configuration) }
        if let last = store.result(key), let image = try? await images.image(last) { sources.append(image) }
        let known = Dictionary(sources.flatMap { zip($0.diffIDs, $0.layers) }) { first, _ in first }
        let layers = try await store.layers(of: id, diffIDs: document.diffIDs, known: known, through: folder + "/image")
        let image = try await images.add(
            configuration: document.encoded(), diffIDs: document.diffIDs, layers: layers, names: options.names,
            movesTags: options.movesTags)
        let repository = options.names.first.flatMap { ImageReference($0)?.repository }
        try store.setResult(key, repository.map { "\($0)@\(image.digest)" } ?? image.id)
        return BuiltImage(id: image.id, digest: image.digest)
    }
}
