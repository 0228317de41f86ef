import ContainerdAPI
import Execution
import HostSystem
import Logging
package import Ports
import RegistryClient
package import SwarmCore
import SwarmModel

extension ImageService {
    /// The largest image configuration, in bytes.
    static let configurationBytesMax = 8 << 20

    /// Pulls an image, or joins the pull of it that is under way. Whoever stops reading stops waiting for it.
    package nonisolated func pull(
        _ reference: String, registryAuth: String?
    ) -> AsyncThrowingStream<ImageProgress, any Error> {
        pull(reference, registryAuth: registryAuth, by: .user)
    }

    nonisolated func pull(
        _ reference: String, registryAuth: String?, by puller: ImagePuller
    ) -> AsyncThrowingStream<ImageProgress, any Error> {
        do throws(SwarmError) {
            guard let parsed = ImageReference(reference) else {
                throw SwarmError(.invalidArgument, "invalid reference format: \(reference)")
            }
            let source = try source(parsed, registryAuth: registryAuth)
            return flights.join(try Self.canonicalName(reference)) { report throws(SwarmError) in
                try await self.pull(from: source, by: puller, report)
                if let registryAuth { await self.usage.remember(registryAuth, for: parsed.repository) }
            }
        } catch {
            return AsyncThrowingStream { $0.finish(throwing: error) }
        }
    }

    nonisolated func source(_ reference: ImageReference, registryAuth: String?) throws(SwarmError) -> ImageSource {
        ImageSource(reference, credentials: try RegistryCredentials(header: registryAuth), settings: settings)
    }

    /// Makes an image present for a task.
    package nonisolated func ensure(_ reference: String, registryAuth: String?) async throws(SwarmError) {
        guard let peers = await peers, let key = ImageKey(reference) else {
            return try await ensureFromRegistry(reference, registryAuth: registryAuth)
        }
        try await TaskImage(images: self, peers: peers, key: key, reference: reference, registryAuth: registryAuth)
            .ensure()
    }

    /// A digest or an ID that is present is used at once. A tag that is present is resolved again, with the local image
    /// as the fallback. An image that is absent is pulled.
    nonisolated func ensureFromRegistry(_ reference: String, registryAuth: String?) async throws(SwarmError) {
        do {
            let local = try await use(reference)
            guard let parsed = ImageReference(reference) else { return }
            if let registryAuth { await usage.remember(registryAuth, for: parsed.repository) }
            if parsed.digest == nil, local.name == parsed.canonical, !settings.prefersOfflineImages {
                await tags.refresh(local, as: parsed, registryAuth: registryAuth, in: self)
            }
            return
        } catch where error.code == .notFound {
            // Goes on below.
        }
        do {
            try await taskPulls.pull(reference, registryAuth: registryAuth, in: self)
        } catch let error as SwarmError where error.rpc != nil || error.reason == .diskReadOnly {
            // containerd's errors say nothing about the registry.
            throw error
        } catch let error as SwarmError {
            if error.code == .notFound {
                logger.info("image not found", metadata: ["image": "\(reference)", "error": "\(error)"])
            }
            throw TaskPulls.rejection(of: (try? Self.familiarName(reference)) ?? reference, after: error)
        } catch {
            throw SwarmError(.unknown, "cannot pull \(reference)", cause: "\(error)")
        }
        // A stream that is read by a cancelled task ends early and says nothing.
        if Task.isCancelled { throw SwarmError(.unavailable, "the pull of \(reference) was cancelled") }
    }

    /// What a registry says about an image, without fetching it. This node answers for a digest that it has built.
    package nonisolated func distribution(
        _ reference: String, registryAuth: String?, known: String? = nil
    ) async throws(SwarmError) -> DistributionInfo {
        guard let parsed = ImageReference(reference) else {
            throw SwarmError(.invalidArgument, "invalid reference format: \(reference)")
        }
        if parsed.digest != nil, let built = try await SharedImageStore(self).builtImage(reference) { return built }
        let start = ContinuousClock.now
        do {
            return try await source(parsed, registryAuth: registryAuth).read { repository throws(SwarmError) in
                try await distribution(in: repository, known: known)
            }
        } catch {
            // The service that is being created has waited for this registry, so its tasks need not wait again.
            if error.isRegistryOutage, error.refusal == nil, !Task.isCancelled {
                await tags.lookups.record(parsed.domain, answered: false, elapsed: .now - start)
            }
            throw error
        }
    }

    private nonisolated func distribution(
        in repository: Repository, known: String?
    ) async throws(SwarmError) -> DistributionInfo {
        let top = try await repository.resolve()
        let documents = RegistryDocuments(repository: repository, images: self, mayFetch: top.digest != known)
        var platforms: [ImagePlatform] = []
        do throws(SwarmError) { platforms = try await documents.platforms(of: top) } catch {
            var failure = error
            if known != nil { failure.message = "the tag has moved to \(top.digest), but: \(error.message)" }
            if documents.mayFetch { throw failure }
        }
        return DistributionInfo(
            mediaType: top.mediaType, digest: top.digest, sizeBytes: top.size,
            platforms: platforms.map { Platform(architecture: $0.architecture, os: $0.os) })
    }

    package nonisolated func logIn(_ server: String, _ login: RegistryIdentity) async throws(SwarmError) {
        var credentials = RegistryCredentials(username: login.username, password: login.password)
        credentials.identityToken = login.identityToken
        try await RegistryFront(settings: settings).logIn(server, credentials)
    }

    package nonisolated func search(
        _ term: String, limit: Int, registryAuth: String?
    ) async throws(SwarmError) -> [ImageFinding] {
        let credentials = try RegistryCredentials(header: registryAuth)
        return try await RegistryFront(settings: settings).search(term, limit: limit, credentials).map { found in
            ImageFinding(
                name: found.name, description: found.description ?? "", stars: found.stars ?? 0,
                isOfficial: found.isOfficial ?? false, isAutomated: found.isAutomated ?? false)
        }
    }

    // MARK: One pull

    private nonisolated func pull(
        from source: ImageSource, by puller: ImagePuller, _ report: @escaping PullFlights.Report
    ) async throws(SwarmError) {
        let start = source.reference.digest ?? source.reference.effectiveTag ?? ImageReference.defaultTag
        await report(ImageProgress(status: "Pulling from \(source.reference.path)", id: start))
        func attempt() async throws(SwarmError) {
            try await source.read { repository throws(SwarmError) in
                try await pull(from: repository, by: puller, report)
            }
        }
        do {
            try await attempt()
        } catch {
            guard error.reason == .diskFull, await freeSpace?() == true else { throw error }
            try await attempt()
        }
    }

    private nonisolated func pull(
        from repository: Repository, by puller: ImagePuller, _ report: @escaping PullFlights.Report
    ) async throws(SwarmError) {
        let reference = repository.reference
        let top = try await repository.resolve()
        let pinned = "\(reference.repository)@\(top.digest)"
        let names = reference.digest == nil ? [try Self.canonicalName(reference.familiar), pinned] : [pinned]
        let isCurrent = try await holds(names, top)
        if !isCurrent {
            try await withLease { lease throws(SwarmError) in
                let source = RegistryContent(documents: RegistryDocuments(repository: repository, images: self))
                let pull = ImagePull(service: self, source: source, lease: lease, report: report)
                let id = try await pull.run(top)
                await self.usage.use(id)
                if reference.digest == nil { try await self.keepImage(losing: names[0], to: id) }
                for name in names {
                    // A task does not take over what a user has pulled.
                    let old = try await self.record(named: name)
                    let isUsers = old?.target.digest == top.digest && old?.puller == .user
                    try await self.putRecords([name], top, origin: .registry, puller: isUsers ? .user : puller)
                }
            }
        } else if puller == .user {
            for name in names {
                guard let old = try await record(named: name), ImageOrigin(of: old) == .registry, old.puller != .user,
                    old.target.digest == top.digest
                else { continue }
                try await putRecords([name], top, origin: .registry, puller: .user)
            }
            if reference.digest == nil { try await LocalTags(self).yieldToRegistry(names[0], digest: top.digest) }
        }
        if puller == .user { try await LayerRepair(images: self).repair(pinned) }
        await report(ImageProgress(status: "Digest: \(top.digest)"))
        let name = reference.digest == nil ? reference.familiar : "\(reference.familiarName)@\(top.digest)"
        let status = isCurrent ? "Image is up to date for" : "Downloaded newer image for"
        await report(ImageProgress(status: "Status: \(status) \(name)"))
    }

    private func holds(_ names: [String], _ top: BlobDescriptor) async throws(SwarmError) -> Bool {
        for name in names {
            guard let record = try await record(named: name), record.target.digest == top.digest else { return false }
        }
        return try await hasBlobs(of: top, names[0])
    }
}

/// The steps from a manifest to unpacked layers, for one image under one lease.
struct ImagePull: Sendable {
    let service: ImageService
    let source: any ImageContentSource
    let lease: String
    let report: PullFlights.Report

    private var name: String { source.imageName }
    private var writer: ContentWriter { ContentWriter(client: service.client, lease: lease) }

    /// Returns the image's ID.
    func run(_ top: BlobDescriptor) async throws(SwarmError) -> String {
        let path = try await writer.path(from: top, name: name, in: source)
        try await image(path.manifest, path.document.bytes, path.document.descriptor)
        for (index, choice) in path.indexes {
            _ = try await writer.write(
                index.bytes, mediaType: index.descriptor.mediaType, labels: [ContentWriter.choiceLabel: choice])
        }
        return path.manifest.config.digest
    }

    private func image(
        _ manifest: ImageManifest, _ bytes: [UInt8], _ descriptor: BlobDescriptor
    ) async throws(SwarmError) {
        let configuration = try await source.readConfiguration(manifest.config)
        let file: ImageFile = try ImageService.decode(configuration, "configuration")
        let diffIDs = file.rootfs.diffIDs
        guard diffIDs.count == manifest.layers.count, diffIDs.allSatisfy(ManifestDocument.isDigest) else {
            throw SwarmError(
                .invalidArgument, "\(name) names \(diffIDs.count) layers but has \(manifest.layers.count)")
        }
        let platform = ImagePlatform(os: file.os, architecture: file.architecture, variant: file.variant)
        guard ImagePlatform.host.runs(platform) else {
            throw SwarmError(
                .failedPrecondition, "\(name) is an image for \(platform); this node is \(ImagePlatform.host)")
        }
        _ = try await writer.write(
            configuration, mediaType: manifest.config.mediaType, labels: ImageService.snapshotLabels(diffIDs))
        try await service.keepingReserve("the pull of \(name)") { () throws(SwarmError) in
            try await layers(manifest.layers, diffIDs)
        }
        _ = try await writer.write(
            bytes, mediaType: descriptor.mediaType, labels: ImageService.manifestLabels(manifest))
    }

    /// Downloads in parallel; each layer is unpacked as soon as it and those below it are there.
    private func layers(_ layers: [BlobDescriptor], _ diffIDs: [String]) async throws(SwarmError) {
        for layer in layers { await report(ImageProgress(status: "Pulling fs layer", id: layer.shortID)) }
        await service.pullTracker.begin(lease, image: name, layers: layers)
        do {
            try await withThrowingTaskGroup(of: Int.self) { group in
                for (index, layer) in layers.enumerated() {
                    group.addTask {
                        try await download(layer)
                        return index
                    }
                }
                var present: Set<Int> = []
                var next = 0
                while let index = try await group.next() {
                    present.insert(index)
                    while present.contains(next) {
                        try await unpack(layers[next], at: next, diffIDs)
                        next += 1
                    }
                }
            }
        } catch {
            await service.pullTracker.end(lease)
            throw error as? SwarmError
                ?? SwarmError(.unavailable, "the pull of \(name) was cancelled", cause: "\(error)")
        }
        await service.pullTracker.end(lease)
    }

    private func track(_ step: ImageProgress) async {
        await service.pullTracker.record(step, of: lease)
        await report(step)
    }

    private func unpack(_ layer: BlobDescriptor, at index: Int, _ diffIDs: [String]) async throws(SwarmError) {
        await report(ImageProgress(status: "Extracting", id: layer.shortID, current: layer.size, total: layer.size))
        try await service.unpack(layer, at: index, diffIDs, lease)
        await track(ImageProgress(status: PullTracker.extractedStatus, id: layer.shortID))
    }

    private func download(_ layer: BlobDescriptor) async throws(SwarmError) {
        let tell: @Sendable (PoolWait) async -> Void = { _ in
            await service.pullTracker.noteWait(of: lease)
            await report(ImageProgress(status: "Waiting for other downloads", id: layer.shortID))
        }
        try await service.blobTurns.pass(PullOwner.key(layer.digest)) { () async throws(SwarmError) in
            try await service.downloads.run(for: PullOwner.current, telling: tell) { () async throws(SwarmError) in
                await service.pullTracker.record(
                    ImageProgress(status: "Downloading", id: layer.shortID, current: 0), of: lease)
                let written = try await source.store(layer, with: writer) { await track($0) }
                await track(
                    ImageProgress(
                        status: written.existed ? "Already exists" : "Download complete", id: layer.shortID))
            }
        }
    }
}

/// Reports how far a transfer has come, not more often than anyone can read.
actor ProgressMeter {
    private let status: String
    private let id: String
    private let total: Int64
    private let report: PullFlights.Report
    private var moved: Int64 = 0
    private var last = ContinuousClock.now - interval

    private static let interval = Duration.milliseconds(100)

    init(_ status: String, _ id: String, total: Int64, report: @escaping PullFlights.Report) {
        (self.status, self.id, self.total, self.report) = (status, id, total, report)
    }

    func advance(_ count: Int) async {
        moved += Int64(count)
        let now = ContinuousClock.now
        // Each tenth is reported too, so that a stall after a fast start shows where it happened.
        let passesTenth = moved % max(total / 10, 1) < count
        guard now - last >= Self.interval || passesTenth else { return }
        last = now
        await report(ImageProgress(status: status, id: id, current: moved, total: total))
    }
}

extension BlobDescriptor {
    /// The first twelve digits, as people see it.
    var shortID: String { String(digest.dropFirst("sha256:".count).prefix(12)) }
}
