import ContainerdAPI
import Execution
import GRPCCore
import Glibc
import HostSystem
package import Logging
package import Ports
package import RegistryClient
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// An image of this node, ready to be run.
package struct ResolvedImage: Sendable, Equatable {
    /// `sha256:…` of the configuration.
    package var id: String
    /// `docker.io/library/busybox:latest`, `docker.io/library/busybox@sha256:…`, or the id of a nameless image.
    package var name: String
    /// The manifest or, for an image of several platforms, the index.
    package var targetDigest: String
    /// The snapshot of the top layer: the parent of every container's file system.
    package var topChainID: String
    package var configuration: ImageConfiguration
    package var diffIDs: [String]
    package var created: Timestamp
    package var architecture: String
    package var os: String
    /// What the unpacked layers take on the disk.
    package var sizeBytes: Int64
    /// How it was made, oldest step first.
    package var history: [HistoryStep] = []
    /// The image that it was committed on top of, which need not be here.
    package var parentID: String?
    var origin = ImageOrigin.local
    var puller: ImagePuller?

    package struct HistoryStep: Sendable, Equatable {
        package var created: Timestamp
        package var createdBy: String
        package var comment: String
        package var sizeBytes: Int64
    }
}

/// Images in containerd: names, blobs and unpacked snapshots.
package actor ImageService {
    nonisolated let client: ContainerdClient
    nonisolated let logger: Logger
    nonisolated let settings: RegistrySettings
    nonisolated let blobFiles: BlobFiles
    static let snapshotter = "overlayfs"

    nonisolated let flights = PullFlights()
    package nonisolated let pullTracker = PullTracker()
    nonisolated let tags = TagRefresher()
    nonisolated let taskPulls = TaskPulls()
    nonisolated let documents = DocumentCache()
    nonisolated let usage = ImageUsage()
    /// One download of a blob at a time for each owner, whichever images it belongs to.
    nonisolated let blobTurns = Turnstile(limit: 1)
    nonisolated let downloads = AsyncPool(
        PoolLimits(
            "downloads of layers on this node", places: 10, share: 3, reserved: 1, queue: 4096,
            wait: .seconds(24 * 3600), hold: .seconds(12 * 3600)))
    /// Only admins push.
    nonisolated let uploads = AsyncPool(
        PoolLimits(
            "uploads of layers on this node", places: 5, share: 5, reserved: 0, queue: 4096, wait: .seconds(24 * 3600),
            hold: .seconds(12 * 3600)))

    /// Resolved images by canonical name, so that starting a task of a known image asks nobody.
    private var resolved: [String: ResolvedImage] = [:]
    /// What manifests and configurations say, by the digest of the target, which fixes it for ever.
    private var described: [String: ResolvedImage] = [:]
    private var recovery: Task<Void, Never>?
    /// Counts changes of names, so that a lookup that overlaps a change is not cached.
    private var generation = 0
    /// Nil if nothing watches the disk.
    private var directory: String?
    /// Deletes what can be made again, and returns whether there was any.
    private(set) var freeSpace: (@Sendable () async -> Bool)?
    private(set) var peers: (any ImagePeers)?

    /// `root` is containerd's directory.
    package init(client: ContainerdClient, logger: Logger, settings: RegistrySettings = .init(), root: String? = nil) {
        (self.client, self.logger, self.settings) = (client, logger, settings)
        blobFiles = BlobFiles(client: client, root: root)
    }

    /// - Parameters:
    ///   - insecureRegistries: each `HOST`, `HOST:PORT` or an IPv4 network.
    ///   - certificateDirectories: where private registries' certificates lie, in Docker's `certs.d` layout.
    package static func settings(
        insecureRegistries: [String] = [], certificateDirectories: [String] = TrustStore.defaultDirectories
    ) throws(SwarmError) -> RegistrySettings {
        RegistrySettings(
            insecure: try InsecureRegistries(insecureRegistries),
            trust: TrustStore(directories: certificateDirectories))
    }

    func onFullDisk(_ freeSpace: @escaping @Sendable () async -> Bool) { self.freeSpace = freeSpace }
    func setPeers(_ peers: any ImagePeers) { self.peers = peers }
    func setDirectory(_ path: String) { directory = path }

    func keepingReserve<Value: Sendable>(
        _ subject: String, _ work: @escaping @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        guard let directory else { return try await work() }
        return try await ReserveGuard(directory).run(subject, work)
    }

    // MARK: Looking up

    /// Resolves an image for a container, and protects it from the collector.
    func use(_ reference: String, under rule: ImageRule? = nil) async throws(SwarmError) -> ResolvedImage {
        while true {
            let image = try await resolve(reference)
            // A loaded archive can give any content the name of a digest. A pull replaces such a record.
            if let digest = ImageReference(reference)?.digest, digest != image.targetDigest {
                throw SwarmError(.notFound, "No such image: \(reference): the local image has another digest")
            }
            if let rule, SharedImageStore.isBuilt(image) {
                let source = try await source(of: image, reference)
                try rule.check(reference, labels: image.configuration.labels, source: source)
            }
            if await usage.use(image.id) { return image }
        }
    }

    private func source(of image: ResolvedImage, _ reference: String) async throws(SwarmError) -> ImageRule.Source {
        guard let name = ImageReference(reference), Self.imageID(reference) == nil || name.canonical == image.name
        else { return .id }
        // A push marks only the digest.
        let pinned = try await record(named: "\(name.repository)@\(image.targetDigest)").map(ImageOrigin.init)
        return image.origin == .registry || pinned == .registry ? .registry : .localName
    }

    /// Finds an image by its name, its id, or a prefix of its id.
    /// - Throws: `.notFound("No such image: x:latest")`.
    package func resolve(_ reference: String) async throws(SwarmError) -> ResolvedImage {
        if let id = Self.imageID(reference), id.count == 71 { return try await find(id, reference) }
        guard let name = try? Self.canonicalName(reference) else {
            return try await find(Self.imageID(reference), reference)
        }
        if let image = resolved[name] { return image }
        let before = generation
        guard let record = try await record(named: name) else {
            return try await find(Self.imageID(reference), reference)
        }
        let image = try await describe(record)
        if generation == before { resolved[name] = image }
        return image
    }

    private func find(_ id: String?, _ reference: String) async throws(SwarmError) -> ResolvedImage {
        let matches = id == nil ? [] : try await list().filter { $0.id.hasPrefix(id ?? "") }
        guard Set(matches.map(\.id)).count <= 1 else {
            throw SwarmError(.invalidArgument, "image \(reference) is ambiguous: more than one ID has that prefix")
        }
        guard let match = matches.first else {
            let name = id?.count == 71 ? reference : (try? Self.familiarName(reference)) ?? reference
            throw SwarmError(.notFound, "No such image: \(name)")
        }
        return match
    }

    /// `sha256:` and digits for a reference that may be an id or the beginning of one.
    static func imageID(_ reference: String) -> String? {
        let digits = reference.hasPrefix("sha256:") ? reference.dropFirst(7) : reference[...]
        let isHexadecimal = digits.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
        guard (1...64).contains(digits.utf8.count), isHexadecimal else { return nil }
        return "sha256:" + digits
    }

    func record(named name: String) async throws(SwarmError) -> Containerd_Services_Images_V1_Image? {
        for attempt in 1...Self.lookUpsMax {
            do {
                return try await containerd("Images.Get") {
                    try await client.images.get(.with { $0.name = name }, options: ContainerdClient.quick).image
                }
            } catch where error.code == .notFound {
                return nil
            } catch where error.code == .unavailable && attempt < Self.lookUpsMax && !Task.isCancelled {
                // A refusal now and then arrives as a stream that was closed; looking again does no harm.
            }
        }
        return nil
    }

    /// How often a name is looked up when the connection to containerd fails.
    private static let lookUpsMax = 3

    /// One entry for each name.
    package func list() async throws(SwarmError) -> [ResolvedImage] {
        let records = try await containerd("Images.List") {
            try await client.images.list(.init(), options: ContainerdClient.quick).images
        }
        var images: [ResolvedImage] = []
        for record in records.sorted(by: { $0.name < $1.name }) {
            do throws(SwarmError) {
                images.append(try await describe(record))
            } catch {
                if error.isUnanswered { throw error }
                // One damaged image must not hide the others.
                logger.warning("cannot read an image", metadata: ["image": "\(record.name)", "error": "\(error)"])
            }
        }
        let present = Set(records.map(\.target.digest))
        described = described.filter { present.contains($0.key) }
        return images
    }

    func describe(_ record: Containerd_Services_Images_V1_Image) async throws(SwarmError) -> ResolvedImage {
        if var known = described[record.target.digest] {
            (known.name, known.origin, known.puller) = (record.name, ImageOrigin(of: record), record.puller)
            return known
        }
        let content = ContentWriter(client: client, lease: "")
        let manifest = try await manifest(of: record.target.digest, record.target.mediaType, record.name, content)
        let file: ImageFile = try Self.decode(try await content.read(manifest.config.digest), "configuration")
        let chain = Self.chainIDs(file.rootfs.diffIDs)
        var sizes: [Int64] = []
        for key in chain { sizes.append(try await snapshotSize(key)) }
        let image = ResolvedImage(
            id: manifest.config.digest, name: record.name, targetDigest: record.target.digest,
            topChainID: chain.last ?? "", configuration: file.config ?? ImageConfiguration(),
            diffIDs: file.rootfs.diffIDs, created: file.created.flatMap { Timestamp($0) } ?? .zero,
            architecture: file.architecture, os: file.os, sizeBytes: sizes.reduce(0, +),
            history: Self.history(file, sizes), parentID: file.parent, origin: ImageOrigin(of: record),
            puller: record.puller)
        described[record.target.digest] = image
        return image
    }

    /// The manifest for this machine; an index is looked into.
    func manifest(
        of digest: String, _ mediaType: String, _ name: String, _ content: ContentWriter
    ) async throws(SwarmError) -> ImageManifest {
        try await content.path(from: BlobDescriptor(mediaType: mediaType, digest: digest, size: 0), name: name).manifest
    }

    private func snapshotSize(_ key: String) async throws(SwarmError) -> Int64 {
        do {
            return try await containerd("Snapshots.Usage") {
                try await client.snapshots.usage(
                    .with {
                        $0.snapshotter = Self.snapshotter
                        $0.key = key
                    }, options: ContainerdClient.quick
                ).size
            }
        } catch where error.code == .notFound {
            return 0
        }
    }

    // MARK: Names

    /// Gives images their names; the last step of whatever made them.
    func putRecords(
        _ names: [String], _ target: BlobDescriptor, origin: ImageOrigin = .local, puller: ImagePuller? = nil
    ) async throws(SwarmError) {
        try await blobFiles.sync()
        let source: TagState.Source? = origin == .local ? .node : puller == .user ? .registry : nil
        let now: Timestamp = Timestamp(nanoseconds: Self.wallClock())
        let state: String? = source.flatMap { TagState($0, digest: target.digest, since: now).text }
        for name in names {
            defer { invalidate(name) }
            let image = Containerd_Services_Images_V1_Image.with {
                $0.name = name
                $0.labels = origin.labels
                $0.labels[ImagePuller.label] = puller?.rawValue
                $0.labels[TagState.label] = Self.isNameless(name) ? nil : state
                $0.target.mediaType = target.mediaType
                $0.target.digest = target.digest
                $0.target.size = target.size
            }
            do {
                try await containerd("Images.Create") {
                    _ = try await client.images.create(.with { $0.image = image }, options: ContainerdClient.quick)
                }
            } catch where error.code == .conflict {
                try await keepBuiltImage(losing: name, to: target)
                try await containerd("Images.Update") {
                    _ = try await client.images.update(
                        .with {
                            $0.image = image
                            $0.updateMask.paths = ["target", "labels"]
                        }, options: ContainerdClient.quick)
                }
            }
        }
    }

    private func invalidate(_ name: String) {
        resolved[name] = nil
        generation += 1
    }

    /// Keeps the image that a tag is about to leave, under its ID, if the tag is its only name. A built image keeps
    /// its digest instead, because services are pinned to that.
    func keepImage(losing tag: String, to newID: String) async throws(SwarmError) {
        guard let record = try await record(named: tag),
            let old = try await unlessMissing({ try await describe(record) }), old.id != newID
        else { return }
        let target = BlobDescriptor(
            mediaType: record.target.mediaType, digest: record.target.digest, size: record.target.size)
        if old.origin == .local, SharedImageStore.isBuilt(old), let repository = ImageReference(tag)?.repository {
            let pinned = "\(repository)@\(target.digest)"
            if try await self.record(named: pinned) == nil { try await putRecords([pinned], target) }
        } else if try await !list().contains(where: { $0.id == old.id && $0.name != tag }) {
            try await putRecords([old.id], target, origin: old.origin.isPeer ? .peer(tagOwner: nil) : .local)
        }
    }

    /// Like ``keepImage(losing:to:)``, but only for a built image.
    private func keepBuiltImage(losing name: String, to target: BlobDescriptor) async throws(SwarmError) {
        guard let record = try await record(named: name), record.target.digest != target.digest,
            let old = try await unlessMissing({ try await describe(record) }), old.id != name,
            SharedImageStore.isBuilt(old)
        else { return }
        try await keepImage(losing: name, to: "")
    }

    /// Removes a name unless it has moved to another image.
    func deleteRecord(_ name: String, ifImageIs id: String) async throws(SwarmError) {
        guard let record = try await record(named: name), try await describe(record).id == id else { return }
        try await deleteRecord(name)
    }

    /// Removes one name; blobs and snapshots that nothing else names go with it.
    func deleteRecord(_ name: String) async throws(SwarmError) {
        invalidate(name)
        defer { invalidate(name) }
        do {
            try await containerdOnce("Images.Delete") {
                _ = try await client.images.delete(
                    .with {
                        $0.name = name
                        $0.sync = true
                    }, options: ContainerdClient.slow)
            }
        } catch where error.code == .notFound {
            // Somebody else was faster.
        }
    }

    package func tag(_ reference: String, as target: String) async throws(SwarmError) {
        let image = try await resolve(reference)
        guard let parsed = ImageReference(target), parsed.digest == nil else {
            throw SwarmError(
                .invalidArgument,
                target.contains("@") ? "refusing to create a tag with a digest reference"
                    : "invalid reference format: \(target)")
        }
        guard let record = try await record(named: image.name) else {
            throw SwarmError(.notFound, "No such image: \(try Self.familiarName(reference))")
        }
        try await putRecords(
            [try Self.canonicalName(target)],
            BlobDescriptor(
                mediaType: record.target.mediaType, digest: record.target.digest, size: record.target.size))
    }

    // MARK: Leases

    /// Runs `body` under a lease, so that the collector leaves half-made images alone until they are named.
    ///
    /// Whatever happens, the lease is dropped at the end, and with it all that no image names.
    func withLease<Value: Sendable>(
        _ body: (String) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        await recover()
        let id = Self.leasePrefix + "\(UInt64.random(in: 0 ... .max))"
        let expiry = Timestamp(nanoseconds: Self.wallClock()) + .seconds(24 * 3600)
        do throws(SwarmError) {
            try await containerdOnce("Leases.Create") {
                _ = try await client.leases.create(
                    .with {
                        $0.id = id
                        $0.labels = ["containerd.io/gc.expire": expiry.description]
                    }, options: ContainerdClient.quick)
            }
            let value = try await body(id)
            await dropLease(id)
            return value
        } catch {
            await dropLease(id)
            throw Self.explain(error)
        }
    }

    private static let leasePrefix = "swarmd-"

    /// Drops the lease even when whoever waited for the image has gone.
    private func dropLease(_ id: String) async {
        await Task {
            // A lease that stays is collected when it expires.
            try? await containerdOnce("Leases.Delete") {
                _ = try await client.leases.delete(
                    .with {
                        $0.id = id
                        $0.sync = true
                    }, options: ContainerdClient.slow)
            }
        }.value
    }

    /// Clears away, once and before anything new begins, what a daemon that was killed in a pull left behind.
    private func recover() async {
        let task = recovery ?? Task { await clearUnfinished() }
        recovery = task
        await task.value
    }

    private nonisolated func clearUnfinished() async {
        do {
            try await containerd("Leases.List") {
                // These go first, because containerd's collector cannot name one whose files a power loss has emptied.
                let ingests = try await client.content.listStatuses(.init(), options: ContainerdClient.quick).statuses
                for ingest in ingests where ingest.ref.hasPrefix("ingest-") {
                    _ = try await client.content.abort(.with { $0.ref = ingest.ref }, options: ContainerdClient.quick)
                }
                let leases = try await client.leases.list(.init(), options: ContainerdClient.quick).leases
                for lease in leases where lease.id.hasPrefix(Self.leasePrefix) {
                    _ = try await client.leases.delete(.with { $0.id = lease.id }, options: ContainerdClient.slow)
                }
            }
            for digest in try await blobFiles.forgetLost() {
                logger.warning("a power loss has taken a part of an image", metadata: ["blob": "\(digest)"])
            }
        } catch {
            // Leases expire by themselves; the next daemon tries again.
            logger.warning("failed to clean up unfinished pulls", metadata: ["error": "\(error)"])
        }
    }

    /// What the operator must do about a disk that takes no more.
    static func explain(_ error: SwarmError) -> SwarmError {
        let text = error.description
        if error.reason == .diskFull, error.rpc != nil {
            return SwarmError(
                .resourceExhausted,
                "no space left on device: the disk of containerd's data directory is full: free some space, "
                    + "for example with image prune", cause: text, reason: .diskFull, underlying: error)
        }
        if error.rpc?.isNoArchive == true {
            return SwarmError(error.code, "a layer of the image is not a tar archive, or is cut off", underlying: error)
        }
        if error.rpc?.isDiskReadOnly == true {
            return SwarmError(
                .unavailable, "read-only file system: containerd's data directory cannot be written", cause: text,
                reason: .diskReadOnly)
        }
        return error
    }

    static func wallClock() -> Int64 { Posix.nanoseconds(on: CLOCK_REALTIME) }
}
