import BuildPlanning
import EngineHTTP
import GRPCCore
import HostSystem
import ImageBuilding
import SwarmCore
import SwarmModel
import Synchronization

/// Answers the calls of one connection. Its builds are unknown to all others.
final class ControlCalls: Sendable {
    /// The client's calls may come after their build has ended, so only the oldest builds are forgotten.
    static let buildsMax: Int = 256

    let backend: any BuildBackend
    let principal: Principal
    let memory: CallerMemory
    let sessions: Sessions
    /// All calls of a connection get the same refusal, so that it is recorded once.
    private let refusal = Mutex<Task<Void, any Error>?>(nil)
    private let builds: Mutex<[(reference: String, build: ClientBuild)]> = Mutex([])
    /// Compose asks for the builds of all services at once, which may be more than the node accepts from one caller.
    private let turns = AsyncPool(
        PoolLimits(
            "builds of this client", places: 5, share: 2, reserved: 0, queue: ControlCalls.buildsMax,
            wait: .seconds(Builder.maximumHours * 3600), hold: nil))

    init(backend: any BuildBackend, principal: Principal, memory: CallerMemory, sessions: Sessions) {
        (self.backend, self.principal, self.memory, self.sessions) = (backend, principal, memory, sessions)
    }

    func checkRightToBuild() async throws {
        guard !principal.has(.build) else { return }
        let task = refusal.withLock { [backend] task in
            let first = task ?? Task { try await backend.refuseBuild() }
            task = first
            return first
        }
        try await task.value
    }

    /// Without labels, buildx pushes by itself, and refuses lists of platforms and attestations.
    var workers: WireWorkers {
        let platform: WireWorkers.Platform = .with { ($0.os, $0.architecture) = ("linux", backend.architecture) }
        return .with { $0.workers = [.with { ($0.id, $0.platforms) = ("swarmd", [platform]) }] }
    }

    /// buildx silently drops a kind of cache that is not listed, and the user would get no warning. Without the
    /// sources, it gives up on a repository when it looks for a policy there.
    static let capabilities: WireCapabilities = .with { all in
        func list(_ ids: String...) -> [WireCapabilities.Capability] {
            ids.map { id in .with { ($0.id, $0.isEnabled) = (id, true) } }
        }
        all.gateway = list("solve.base", "return", "proto.refarray", "reference.output", "gateway.evaluate")
        all.solver = list(
            "exporter.multiple", "gc.freespacefilter", "cache.gha", "cache.s3", "constraints", "platform", "file.base",
            "meta.description",
            "meta.exportcache", "meta.ignorecache", "source.http", "source.git", "source.git.fullurl",
            "source.git.httpauth",
            "source.git.keepgitdir", "source.git.knownsshhosts", "source.git.mountsshsock", "source.git.subdir")
    }

    func build(_ reference: String) throws(SwarmError) -> ClientBuild {
        guard (1...128).contains(reference.utf8.count) else {
            throw SwarmError(.invalidArgument, "cannot build: the reference of a build must have 1 to 128 bytes")
        }
        return try builds.withLock { builds throws(SwarmError) in
            if let known = builds.first(where: { $0.reference == reference }) { return known.build }
            let build = try ClientBuild(within: memory)
            builds = builds.suffix(Self.buildsMax - 1) + [(reference, build)]
            return build
        }
    }

    func solve(_ solve: WireSolve) async throws -> WireSolved {
        let build: ClientBuild = try build(solve.reference)
        try await build.begin(.solve)
        do {
            try await build.hold(solve.heldBytes)
            let solved: WireSolved = try await run(build, solve)
            let name: Substring? = solved.results["image.name"]?.prefix { $0 != "," }
            await build.end(
                image: name.map(String.init) ?? solved.results["containerimage.digest"], failure: nil, at: backend.now()
            )
            return solved
        } catch {
            await build.end(image: nil, failure: ControlServer.message(of: error), at: backend.now())
            throw error
        }
    }

    private func run(_ build: ClientBuild, _ solve: WireSolve) async throws -> WireSolved {
        let direct: WireFrontendCall = .with {
            ($0.graph, $0.frontend, $0.options) = (solve.graph, solve.frontend, solve.options)
        }
        let usesBridge: Bool = solve.frontend.isEmpty && solve.graph.isEmpty
        guard let call = usesBridge ? try await build.frontendCall() : direct else { return WireSolved() }
        try await build.awaitWatcher()
        let report: @Sendable (BuildProgress) async throws -> Void = { [backend] in
            try await build.report($0, at: backend.now())
        }
        let order: Result<BuildOrder, SwarmError>
        do { order = .success(try await self.order(SolveTranslation(solve, call), session: solve.session)) } catch {
            order = .failure(error)
        }
        await build.start(with: try? order.get().inputs.bases)
        let turn: AsyncPool.Place = try await turns.wait(for: principal.poolOwner)
        defer { turn.release() }
        try await report(.step(title: "[internal] load the Dockerfile, base images and context"))
        let image: BuiltImage = try await backend.build(order, report: report)
        let names: [String] = try order.get().query.filter { $0.name == "t" }.map(\.value)
        for name in await staleBases(among: names, besides: build) {
            try await report(
                .warning(
                    "another image was just built from the previous \(name). Build again, or order the builds with "
                        + "additional_contexts: {\(name): \"service:NAME\"}"))
        }
        // Scripts look for these words in BuildKit's output.
        for title in ["writing image \(image.id)"] + names.map({ "naming to \($0)" }) {
            try await report(.step(title: title))
        }
        var solved = WireSolved()
        solved.results = ["containerimage.digest": image.id, "containerimage.config.digest": image.id]
        solved.results["image.name"] = names.isEmpty ? nil : names.joined(separator: ",")
        return solved
    }

    /// Compose starts all builds at once, whatever `depends_on` says.
    private func staleBases(among names: [String], besides own: ClientBuild) async -> [String] {
        var others: [BaseImages] = []
        for (_, build) in builds.withLock({ $0 }) where build !== own {
            if let bases = await build.bases { others.append(bases) }
        }
        return names.filter { name in others.contains { $0.reads(name) } }
    }

    /// Waits for the builds that this one starts from.
    private func order(_ translation: SolveTranslation, session id: String) async throws(SwarmError) -> BuildOrder {
        func folder(_ name: String?) async throws(SwarmError) -> SessionInputs.Folder? {
            guard let name else { return nil }
            return .init(
                name: name, session: try await sessions.session(translation.sessions[name] ?? id, of: principal))
        }
        var replacements = translation.images.mapValues { BaseImages.Replacement(image: $0, isBuilt: false) }
        for (name, reference) in translation.builds {
            replacements[name] = .init(image: try await build(reference).awaitImage(), isBuilt: true)
        }
        var policy: ClientPolicy?
        if let id = translation.policySession {
            policy = ClientPolicy(
                session: try await sessions.session(id, of: principal), architecture: backend.architecture)
        }
        let inputs = SessionInputs(
            session: try await sessions.session(id, of: principal),
            dockerfileFolder: try await folder(translation.folders.dockerfile),
            contextFolder: try await folder(translation.folders.context), upload: translation.upload,
            bases: BaseImages(replacing: replacements), policy: policy)
        return BuildOrder(query: translation.query, inputs: inputs)
    }
}
