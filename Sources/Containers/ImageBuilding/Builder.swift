package import BuildPlanning
package import ContainerdRuntime
package import HostSystem
import LibCrypto
package import SwarmCore
import SwarmModel

/// Queues a node's builds, and keeps their caches within a limit.
///
/// Each stack has a cache of its own, so that no stack can read or poison another's. Builds that share one take turns.
package actor Builder {
    package static let maximumHours = 2

    package struct Settings: Sendable {
        var directory: String
        var controlGroup: String
        var architecture: String
        var cacheBytes: Int64
        var room: BuildRoom
        /// For git and `ADD`, and not for `RUN`.
        var proxies: [String: String]

        package init(
            directory: String, controlGroup: String, architecture: String, cacheBytes: Int64,
            environment: [String: String], disk: DiskBudget
        ) {
            room = BuildRoom(directory: directory, reclaimer: disk.reclaimer)
            (self.directory, self.controlGroup, self.cacheBytes) = (directory, controlGroup, cacheBytes)
            self.architecture = Platform.normalized(architecture: architecture)
            proxies = environment.filter { ["http_proxy", "https_proxy", "no_proxy"].contains($0.key.lowercased()) }
        }
    }

    private let settings: Settings
    private let cacheTurns = Turnstile(limit: 1)
    private let accepted = AsyncPool(
        PoolLimits("running and waiting builds on this node", places: 36, share: 16, reserved: 4, hold: nil))
    /// A build's time limit includes its wait.
    private let running = AsyncPool(
        PoolLimits(
            "builds on this node", places: 5, share: 2, reserved: 1, adminShare: 4, queue: 16,
            wait: .seconds(Builder.maximumHours * 3600), hold: nil))
    private let version = BuildahVersion()
    /// By cache: the builds that use it or wait for it.
    private var users: [String: Int] = [:]
    private var cleanup: Task<Void, Never>?
    private var isTrimming = false
    /// The caches that have had no build since their old steps were removed.
    private var trimmed: Set<String> = []
    /// By cache: the wait for its sync.
    private var syncs: [String: Task<Void, Never>] = [:]

    package init(_ settings: Settings) { self.settings = settings }

    /// Lets the disk's budget free the caches.
    package nonisolated func offerCaches() {
        settings.room.reclaimer.add(.oldBuildSteps, in: settings.directory) { await self.removeOldSteps(until: $0) }
        settings.room.reclaimer.add(.buildCaches, in: settings.directory) { isEnough in
            for cache in BuildCache.surplus(of: await self.usage(), above: 0) where !isEnough() {
                _ = await self.remove(cache.name)
            }
        }
    }

    private nonisolated var caches: String { settings.directory + "/cache" }

    package func accept(_ options: BuildOptions, for owner: PoolOwner) async throws(SwarmError) -> BuildJob {
        try await version.check()
        let place: AsyncPool.Place
        do { place = try accepted.take(for: owner) } catch {
            throw SwarmError(.unavailable, "cannot build: \(error.message)")
        }
        let job = BuildJob(options, settings, owner: owner, place: place)
        await removeLeftovers()
        try Files.makeFolder(job.folder)
        return job
    }

    /// An earlier daemon may have left the files of its builds.
    private func removeLeftovers() async {
        cleanup =
            cleanup
            ?? Task { [directory = settings.directory] in
                try? await BlockingWork.run {
                    for name in Files.names(in: directory) where name == "jobs" || name.hasPrefix("removed-") {
                        Files.remove(directory + "/" + name)
                    }
                }
            }
        await cleanup?.value
    }

    package func run(_ job: BuildJob, images: BuildImageStore, on node: any BuildNode) async throws -> BuiltImage {
        try await settings.room.run(job, images: images, on: node) { try await self.runInTurn(job, images, node) }
    }

    private func runInTurn(_ job: BuildJob, _ images: BuildImageStore, _ node: any BuildNode) async throws -> BuiltImage
    {
        let cache = job.options.stack.map { String(SHA256.digest(of: Array($0.utf8)).hex.prefix(24)) } ?? "default"
        let mustWait = users[cache] != nil
        users[cache, default: 0] += 1
        defer {
            users[cache] = users[cache].flatMap { $0 > 1 ? $0 - 1 : nil }
            trimmed.remove(cache)
            Task { await trim() }
            scheduleSync(of: cache, in: images.boot)
        }
        if mustWait { try await node.report("Waiting for another build that uses the same cache\n") }
        let (store, reserve) = (BuildahStore(folder: caches + "/" + cache), ReserveGuard(caches, images.directory))
        let tell: @Sendable (PoolWait) async -> Void = { try? await node.report("The build is \($0)\n") }
        return try await withThrowingTaskGroup(of: BuiltImage?.self) { group in
            group.addTask {
                try await self.cacheTurns.pass(cache) { () throws(SwarmError) in
                    try await self.running.run(for: job.owner, telling: tell) { () throws(SwarmError) in
                        try await reserve.run("the build") { () throws(SwarmError) in
                            try await self.build(job, in: store, images, node)
                        }
                    }
                }
            }
            group.addTask {
                try await Task.sleep(for: .seconds(Self.maximumHours * 3600))
                return nil
            }
            defer { group.cancelAll() }
            guard let image = try await group.next() ?? nil else {
                throw SwarmError(.deadlineExceeded, "the build was stopped after \(Self.maximumHours) hours")
            }
            return image
        }
    }

    private nonisolated func build(
        _ job: BuildJob, in store: BuildahStore, _ images: BuildImageStore, _ node: any BuildNode
    ) async throws(SwarmError) -> BuiltImage {
        let result: Result<BuiltImage, SwarmError>
        let workspace = Workspace(store: store, job: job, images: images)
        var isOpen = false
        let kills: Int64 = NodeMemory.kills
        do {
            var network: BuildNetwork?
            if job.options.network != .host {
                let opened = try await node.openNetwork(id: job.id, isConnected: job.options.network != .none)
                network = BuildNetwork(namespace: opened.namespace, resolverFile: job.folder + "/resolv.conf")
                try Files.write(opened.resolvConf.utf8, to: job.folder + "/resolv.conf", mode: 0o644)
            }
            try await prepare(store, in: images.boot, node)
            try await store.open()
            isOpen = true
            let run = BuildRun(
                job: job, settings: settings, images: images, workspace: workspace, node: node, network: network)
            result = .success(try await run.run())
        } catch {
            var failure = error as? SwarmError ?? SwarmError(.unknown, "the build ended early", cause: "\(error)")
            // One large write can pass the whole reserve between two looks.
            if FreeSpace(at: caches)?.isNearlyFull == true { failure.reason = .diskFull }
            if NodeMemory.kills > kills {
                try? await node.report(.warning("the kernel has killed a process of this node for lack of memory"))
            }
            result = .failure(failure)
        }
        // A cancelled build may have killed buildah at any point, so the next one has to clean up.
        if await Task(operation: { await workspace.close() }).value, isOpen, !Task.isCancelled { store.close() }
        await node.closeNetwork(id: job.id)
        return try result.get()
    }

    private nonisolated func prepare(_ store: BuildahStore, in boot: String, _ node: any BuildNode) async throws {
        let sync = CacheSync(store: store)
        if sync.isSuspect(in: boot) {
            try await node.report("Discarding the build cache, because the node went down before it was on the disk\n")
            try await BlockingWork.run { self.delete(store) }
        }
        try await BlockingWork.run { () throws(SwarmError) in try sync.willWrite(in: boot) }
    }

    private func scheduleSync(of cache: String, in boot: String) {
        syncs[cache]?.cancel()
        syncs[cache] = Task {
            guard (try? await Task.sleep(for: CacheSync.delay)) != nil, !Task.isCancelled else { return }
            syncs[cache] = nil
            await withIdleStore(cache) { store in
                // After a failure, the cache stays marked.
                try? await BlockingWork.run { () throws(SwarmError) in try CacheSync(store: store).sync(in: boot) }
            }
        }
    }

    /// Removes those of the caches that no build uses, and returns them.
    package func remove(_ chosen: [BuildCache]) async -> [BuildCache] {
        var removed: [BuildCache] = []
        for cache in chosen where await remove(cache.name) { removed.append(cache) }
        return removed
    }

    /// Drops old builds first, and then whole caches.
    private func trim() async {
        guard !isTrimming else { return }
        isTrimming = true
        defer { isTrimming = false }
        let all = await usage()
        guard all.reduce(0, { $0.saturatingAdd($1.bytes) }) > settings.cacheBytes else { return }
        // If this fails, the cache goes as a whole.
        await removeOldSteps { false }
        _ = await remove(BuildCache.surplus(of: usage(), above: settings.cacheBytes))
    }

    private func removeOldSteps(until isEnough: @Sendable () -> Bool) async {
        await removeLeftovers()
        for cache in Files.names(in: caches) where !isEnough() && trimmed.insert(cache).inserted {
            await withIdleStore(cache) { try? await StepCache(store: $0).removeOldBuilds() }
        }
    }

    package func usage() async -> [BuildCache] {
        let found = try? await BlockingWork.run { [caches, users] in
            Files.names(in: caches).map { name in
                let store = BuildahStore(folder: caches + "/" + name)
                return BuildCache(
                    name: name, bytes: store.sizeBytes, lastUse: store.lastUse, isInUse: users[name] != nil)
            }
        }
        return found ?? []
    }

    private func remove(_ cache: String) async -> Bool {
        await withIdleStore(cache) { store in try? await BlockingWork.run { self.delete(store) } }
    }

    private nonisolated func delete(_ store: BuildahStore) {
        // Moved first, so that a crash leaves no half of a store.
        let removed = settings.directory + "/removed-" + store.folder.dropFirst(caches.count + 1)
        Files.remove(removed)
        Files.move(store.folder, to: removed)
        Files.remove(removed)
    }

    /// Returns false if a build is using the store or waiting for it.
    @discardableResult
    private func withIdleStore(_ cache: String, _ body: @Sendable (BuildahStore) async -> Void) async -> Bool {
        guard users[cache] == nil else { return false }
        let store = BuildahStore(folder: caches + "/" + cache)
        return (try? await cacheTurns.pass(cache) { @Sendable in await body(store) }) != nil
    }
}
