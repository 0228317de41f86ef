import BuildPlanning
import ContainerdRuntime
import LibCrypto
import RegistryClient
import SwarmCore
import SwarmModel

/// One build, from its context to an image in containerd.
struct BuildRun {
    let job: BuildJob
    let settings: Builder.Settings
    let images: BuildImageStore
    let workspace: Workspace
    let node: any BuildNode
    /// Nil for the node's network.
    let network: BuildNetwork?

    private var options: BuildOptions { job.options }
    private var store: BuildahStore { workspace.store }

    /// Names this build's entries in the cache.
    private var key: String {
        let name = options.names.first.flatMap { ImageReference($0)?.repository } ?? ""
        return String(SHA256.digest(of: Array("\(name) \(options.target ?? "")".utf8)).hex.prefix(24))
    }

    func run() async throws -> BuiltImage {
        let context = try await context()
        var bases: [String: BuildImageStore.Image] = [:]
        let known: String? = job.dockerfile
        let text = if let known { known } else { try await dockerfile(in: context, &bases) }
        // A builder image gets the arguments as variables, which are in the text already.
        let arguments = options.arguments.filter { options.builderImage == nil || $0.key == "SOURCE_DATE_EPOCH" }
        let plan = try BuildPlan(
            Dockerfile(text), arguments: arguments, target: options.target, architecture: settings.architecture)
        let documents = try await fetchImages(of: plan, into: &bases)
        let rights = BuildRights(usesHostNetwork: options.network == .host, forbidsHostPaths: node.forbidsHostPaths)
        let steps = try BuildSteps(plan, images: documents, rights: rights)
        for warning in steps.warnings { try await node.report(.warning(warning)) }
        if !job.hasFinalContext {
            if (try? context.locate(options.dockerfile + ".rego")) != nil {
                try await node.report(
                    .warning("\(options.dockerfile).rego has no effect: use the swarm's image policy"))
            }
            try await BlockingWork.run { [options] () throws(SwarmError) in try context.removeIgnored(options) }
            try await node.supply(BuildNeeds(steps), to: job)
            if options.remote == nil { (job.dockerfile, job.hasFinalContext) = (text, true) }
        }
        let environment = BuildEnvironment(
            job: job, node: node, workspace: workspace, context: context.tree, network: network,
            proxies: settings.proxies)
        var present = bases.values.sorted { $0.configuration.lexicographicallyPrecedes($1.configuration) }
        if let last = store.result(key), let image = try? await images.image(last) { present.append(image) }
        return try await images.withLease { [bases, present] lease in
            let (finished, announcer) = AsyncStream.makeStream(of: Layers.self, bufferingPolicy: .bufferingNewest(1))
            var builder = StageBuilder(environment, bases: bases, fixedTime: plan.fixedTime, finished: announcer)
            let first = LayerExport(
                workspace, images, lease: lease, folder: job.folder + "/image", present: present, names: options.names)
            async let early = first.following(finished)
            let result = try await builder.run(steps.stages)
            var export = try await early
            try StepCache(store: store).keep(builder.used.union(bases.values.map(BuildahStore.id)), for: key)
            var document = steps.stages[steps.stages.count - 1].configuration
            document.record(result.changes, diffIDs: result.layers.diffIDs)
            document.markBuilt(for: options.stack, adding: options.labels)
            let (id, manifest) = try await export.store(document.encoded, result.layers)
            try await images.name(id, manifest: manifest, as: options.names)
            let repository = options.names.first.flatMap { ImageReference($0)?.repository }
            let pinned: String = repository.map { "\($0)@\(manifest.digest)" } ?? id
            try store.setResult(key, pinned)
            try await node.admit(result: pinned, digest: manifest.digest)
            if options.movesTags { try await images.moveTags(options.names, to: id, manifest: manifest) }
            return BuiltImage(id: id, digest: manifest.digest)
        }
    }

    private func fetchImages(of plan: BuildPlan, into bases: inout [String: BuildImageStore.Image]) async throws
        -> [String: ImageDocument]
    {
        var documents = try bases.mapValues { try ImageDocument($0.configuration) }
        while let (name, line) = try plan.needs(documents).images.filter({ bases[$0.key] == nil }).min(by: <) {
            do {
                let image = try await base(name)
                (bases[name], documents[name]) = (image, try ImageDocument(image.configuration))
            } catch let error as SwarmError {
                throw SwarmError(error.code, "\(error) (Dockerfile line \(line))")
            }
        }
        return documents
    }

    private func context() async throws -> BuildContext {
        guard let remote = options.remote else {
            try job.makeContextFolder()
            return BuildContext(root: job.contextFolder)
        }
        let source = try GitSource(remote)
        try await node.report("Fetching \(source.reference) from \(source.shown)\n")
        let keepsGitFolder = ["1", "true"].contains(options.arguments["BUILDKIT_CONTEXT_KEEP_GIT_DIR"]?.lowercased())
        return try await GitCheckout(
            source: source, network: node.forbidsHostNetwork ? network : nil, proxies: settings.proxies,
            keepsGitFolder: keepsGitFolder
        ).run(into: job.contextFolder).context
    }

    private func base(_ name: String) async throws -> BuildImageStore.Image {
        let reference = try await node.baseImage(name, pulls: options.pulls)
        return try await images.image(reference, under: node.rule(forImage: reference))
    }

    private func dockerfile(in context: BuildContext, _ bases: inout [String: BuildImageStore.Image]) async throws
        -> String
    {
        guard let builder = options.builderImage else {
            for name in BuildOptions.dockerfileNames(options.dockerfile) {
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
}
