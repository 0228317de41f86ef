import BuildPlanning
import ContainerdRuntime
import SwarmCore

/// Builds the stages in order. Each step that changes files is one layer, from the cache if possible.
struct StageBuilder {
    struct Result: Sendable {
        var layers: Layers = Layers()
        /// Since the image at the bottom.
        var changes: [ImageDocument.Change] = []
        /// These wait for the next layer, which saves one for each `WORKDIR`.
        var folders: [BuildStep.WorkingFolder] = []
    }

    private let build: BuildEnvironment
    private let cache: StepCache
    private let bases: [String: BuildImageStore.Image]
    private let fixedTime: UInt32?
    /// Gets the new layers of the target, except those of its last step.
    private let finished: AsyncStream<Layers>.Continuation
    private var madeCount: Int = 0
    private var stages: [Int: Result] = [:]
    /// The images in buildah's store that this build consists of.
    private(set) var used: Set<String> = []

    init(
        _ build: BuildEnvironment, bases: [String: BuildImageStore.Image], fixedTime: UInt32?,
        finished: AsyncStream<Layers>.Continuation
    ) {
        (self.build, self.bases, self.fixedTime, self.finished) = (build, bases, fixedTime, finished)
        cache = StepCache(store: build.workspace.store)
    }

    /// Returns the last stage.
    mutating func run(_ all: [BuildSteps.Stage]) async throws -> Result {
        defer { finished.finish() }
        // The target and the stages that it is built on.
        let lineage = all.reversed().reduce(into: [BuildPlan.Source]()) { found, stage in
            if found.isEmpty || found.last == .stage(stage.index) { found += [.stage(stage.index), stage.base] }
        }
        var result = Result()
        for (place, stage) in all.enumerated() {
            result = start(stage.base)
            for (number, step) in stage.steps.enumerated() {
                let title =
                    (all.count > 1 ? "[\(place + 1)/\(all.count)] " : "")
                    + "STEP \(number + 1)/\(stage.steps.count): \(step.text.prefix(500))"
                try await build.node.report(.step(title: title))
                guard number > 0 else { continue }
                let before = madeCount
                do { try await add(step, to: &result, isLast: number == stage.steps.count - 1) } catch {
                    if error is CancellationError { throw error }
                    throw SwarmError(.unknown, "the build failed at \(title): \(error) (Dockerfile line \(step.line))")
                }
                let hasMore = place < all.count - 1 || stage.steps[(number + 1)...].contains { $0.action != nil }
                if madeCount > before, hasMore, lineage.contains(.stage(stage.index)) { finished.yield(result.layers) }
            }
            stages[stage.index] = result
        }
        return result
    }

    private func start(_ source: BuildPlan.Source) -> Result {
        switch source {
        case .scratch: Result()
        case .stage(let index): stages[index] ?? Result()
        case .image(let name): Result(layers: Layers(diffIDs: bases[name]?.diffIDs ?? [], base: bases[name]))
        }
    }

    private mutating func add(_ step: BuildStep, to result: inout Result, isLast: Bool) async throws {
        let before = result.layers.diffIDs.count
        switch step.action {
        case .run(let run): try await add(run, to: &result)
        case .copy(let copy): try await add(copy, to: &result)
        case .makeFolder(let folder): result.folders.append(folder)
        case nil: break
        }
        if isLast, !result.folders.isEmpty, case let key = try cacheKey(result, "folders"),
            try await !reuse(key, &result)
        {
            try await makeLayer(key, &result) { _ in }
        }
        let fixed = fixedTime.map { Timestamp(nanoseconds: Int64($0) * 1_000_000_000).description }
        let hasLayer = result.layers.diffIDs.count > before
        result.changes.append(.init(step.text, time: fixed ?? result.layers.created, hasLayer: hasLayer))
    }

    private mutating func add(_ run: RunStep, to result: inout Result) async throws {
        let mounts = RunMounts(step: run, build: build, sources: run.mounts.map { $0.from.map { start($0).layers } })
        let key = try cacheKey(result, run, await mounts.inputs())
        if try await reuse(key, &result) { return }
        let execution = RunExecution(step: run, build: build, mounts: mounts, limits: RunLimits(build.job))
        try await makeLayer(key, &result, flags: execution.containerFlags, execution.run)
    }

    private mutating func add(_ copy: CopyStep, to result: inout Result) async throws {
        var execution = CopyExecution(step: copy, build: build, layers: copy.from.map { start($0).layers })
        let shortcut = try execution.knownInputs.map { try cacheKey(result, copy, ["known"] + $0) }
        if let shortcut, try await reuse(shortcut, &result) { return }
        let key = try cacheKey(result, copy, await execution.inputs())
        if try await !reuse(key, &result) { try await makeLayer(key, &result, execution.copy) }
        if let shortcut, let id = result.layers.id { try cache.remember(id, for: shortcut) }
    }

    private func cacheKey(_ result: Result, _ step: some Encodable, _ inputs: [String] = []) throws -> String {
        try StepCache.key(result.layers.diffIDs, result.folders, fixedTime, step, inputs)
    }

    private mutating func reuse(_ key: String, _ result: inout Result) async throws -> Bool {
        guard build.options.usesCache, let id = cache.image(for: key) else { return false }
        try await take(id, into: &result)
        try await build.node.report(.layer(id: id, isCached: true))
        return true
    }

    private mutating func makeLayer(
        _ key: String, _ result: inout Result, flags: [String] = [],
        _ change: (Workspace.Container) async throws -> Void
    ) async throws {
        let container = try await build.workspace.container(on: result.layers, flags: flags)
        try await BlockingWork.onFiles { [folders = result.folders, tree = container.tree] in
            // As in BuildKit, the folder is root's if its user does not exist yet.
            for folder in folders {
                try tree.makeFolders(tree.resolve(folder.path), owner: try? tree.owner(folder.owner))
            }
        }
        try await change(container)
        let id = try await build.workspace.commit(container, key: key, time: fixedTime)
        try cache.remember(id, for: key)
        madeCount += 1
        try await take(id, into: &result)
        try await build.node.report(.layer(id: id, isCached: false))
    }

    private mutating func take(_ id: String, into result: inout Result) async throws {
        let image = try await build.workspace.store.configuration(of: id)
        guard image.diffIDs.starts(with: result.layers.diffIDs) else {
            throw SwarmError(.internal, "buildah changed earlier layers: run `swarmctl builder prune`")
        }
        (result.layers.id, result.layers.diffIDs, result.layers.created) = (id, image.diffIDs, image.created)
        result.folders = []
        used.insert(id)
    }
}
