import Archives
import ContainerdAPI
import RegistryClient
package import SwarmCore
import SwarmModel

/// A file of an archive, in the content store.
private struct StoredFile: Sendable {
    var digest: String
    var size: Int64
    /// `+gzip`, `+zstd` or nothing.
    var compression: String
}

/// All files of an archive of images.
private struct ArchiveContents: Sendable {
    private var files: [String: StoredFile] = [:]
    private var links: [String: String] = [:]
    private(set) var digests: [String: Int64] = [:]

    /// Links that lead to links.
    private static let linksMax = 16

    subscript(path: String) -> StoredFile? {
        var place = path
        for _ in 0..<Self.linksMax {
            if let file = files[place] { return file }
            guard let next = links[place] else { return nil }
            place = next
        }
        return nil
    }

    mutating func add(_ file: StoredFile, at path: String) {
        files[path] = file
        digests[file.digest] = file.size
    }

    mutating func addLink(_ path: String, to target: String) { links[path] = target }
}

/// One image of a docker-archive's `manifest.json`.
private struct ArchivedImage: Codable {
    var config: String
    var repoTags: [String]?
    /// Null for an image without layers.
    var layers: [String]?

    enum CodingKeys: String, CodingKey { case config = "Config", repoTags = "RepoTags", layers = "Layers" }
}

extension ImageService {
    /// Loads a docker-archive or an OCI archive: every file goes straight to the content store, where it stays if
    /// an image needs it.
    /// - Returns: the names that were loaded; for a nameless image its id.
    package func load(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws(SwarmError) -> [String] {
        try await withLease { lease throws(SwarmError) in
            let writer = ContentWriter(client: self.client, lease: lease)
            let contents = try await self.store(archive, writer)
            if let manifest = contents["manifest.json"] {
                return try await self.loadDockerArchive(contents, manifest, writer)
            }
            if let index = contents["index.json"] {
                return try await self.loadOCIArchive(contents, index, writer)
            }
            throw SwarmError(
                .invalidArgument,
                "the archive holds no images: it has neither a manifest.json (docker save) nor an index.json (OCI)"
            )
        }
    }

    private func store(
        _ archive: AsyncThrowingStream<[UInt8], any Error>, _ writer: ContentWriter
    ) async throws(SwarmError) -> ArchiveContents {
        let reader = TarReader(archive)
        var contents = ArchiveContents()
        do {
            while let entry = try await reader.next() {
                switch entry.kind {
                case .folder, .symbolicLink: continue
                case .hardLink: contents.addLink(entry.name, to: entry.target)
                case .file where entry.sizeBytes == 0 || Self.isNeedless(entry.name): continue
                case .file:
                    try Self.checkSize(of: entry)
                    if let original = ConvertedLayer.original(of: entry.name), contents[original] != nil {
                        // The layer as it was stored keeps the image's digest.
                        contents.addLink(entry.name, to: original)
                    } else {
                        contents.add(try await store(entry, reader, writer), at: entry.name)
                    }
                }
            }
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.unavailable, "the upload of the archive is incomplete", cause: "\(error)")
        }
        return contents
    }

    /// Refuses an oversized document by its header, before a small archive has been unpacked to gigabytes.
    private static func checkSize(of entry: TarEntry) throws(SwarmError) {
        guard entry.name.hasSuffix(".json"), !entry.name.contains("/") else { return }
        let isList = entry.name == "manifest.json" || entry.name == "index.json"
        let limit = isList ? ManifestDocument.bytesMax : configurationBytesMax
        guard entry.sizeBytes > limit else { return }
        throw SwarmError(
            .invalidArgument,
            "the archive's \(entry.name) is larger than \(limit >> 20) MiB, which is the most that is read: "
                + (isList ? "save fewer images in one archive" : "build the image with fewer or shorter labels"))
    }

    /// Files that old archives carry along and that say nothing.
    private static func isNeedless(_ path: String) -> Bool {
        ["VERSION", "json", "repositories", "oci-layout"].contains(path.split(separator: "/").last ?? "")
    }

    private func store(
        _ entry: TarEntry, _ reader: TarReader, _ writer: ContentWriter
    ) async throws(SwarmError) -> StoredFile {
        let sniffer = PrefixSniffer()
        let written = try await writer.write(
            total: entry.sizeBytes, expected: nil, labels: [:]
        ) { sink in
            try await reader.read(entry) { try await sink.write($0) }
            await sniffer.keep(await sink.prefix)
        }
        // In an OCI layout the name is a promise.
        let parts = entry.name.split(separator: "/")
        if parts.count == 3, parts[0] == "blobs", parts[1] == "sha256", "sha256:\(parts[2])" != written.digest {
            throw SwarmError(
                .invalidArgument, "the archive is damaged: \(entry.name) has the digest \(written.digest)")
        }
        return StoredFile(
            digest: written.digest, size: entry.sizeBytes, compression: Compression.suffix(await sniffer.prefix))
    }

    // MARK: docker-archive

    private func loadDockerArchive(
        _ contents: ArchiveContents, _ file: StoredFile, _ writer: ContentWriter
    ) async throws(SwarmError) -> [String] {
        let images: [ArchivedImage] = try Self.decode(
            try await writer.read(file.digest, limit: ManifestDocument.bytesMax), "manifest.json")
        var loaded: [String] = []
        for image in images {
            guard let config = contents[Self.plain(image.config)] else { throw Self.lacks(image.config) }
            let bytes = try await writer.read(config.digest, limit: Self.configurationBytesMax)
            let decoded: ImageFile = try Self.decode(bytes, "configuration")
            var layers: [BlobDescriptor] = []
            for path in image.layers ?? [] {
                guard let layer = contents[Self.plain(path)] else { throw Self.lacks(path) }
                let suffix = layer.compression.replacing("+", with: ".")
                layers.append(
                    BlobDescriptor(
                        mediaType: MediaType.dockerLayer + suffix, digest: layer.digest, size: layer.size))
            }
            let names = try (image.repoTags ?? []).map { (name) throws(SwarmError) in
                try Self.canonicalName(name)
            }
            let target = try await storeManifest(bytes, decoded.rootfs.diffIDs, layers, writer)
            try await unpack(layers, diffIDs: decoded.rootfs.diffIDs, lease: writer.lease)
            try await LayerRepair(images: self).repair(layers, diffIDs: decoded.rootfs.diffIDs, lease: writer.lease)
            try await putRecords(names.isEmpty ? [target.id] : names, target.descriptor)
            loaded += names.isEmpty ? [target.id] : names.map { ImageReference($0)?.familiar ?? $0 }
        }
        return loaded
    }

    private static func plain(_ path: String) -> String {
        path.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    }

    private static func lacks(_ what: String) -> SwarmError {
        SwarmError(.invalidArgument, "the archive is incomplete: it lacks \(what)")
    }

    // MARK: OCI archive

    private func loadOCIArchive(
        _ contents: ArchiveContents, _ file: StoredFile, _ writer: ContentWriter
    ) async throws(SwarmError) -> [String] {
        let bytes = try await writer.read(file.digest, limit: ManifestDocument.bytesMax)
        guard
            case .index(let index) = try ManifestDocument(parsing: bytes, mediaType: "", name: "the archive")
        else {
            throw SwarmError(.invalidArgument, "the archive's index.json is not an image index")
        }
        var loaded: [String] = []
        let best = Dictionary(ImagePlatform.host.candidates(in: index).map { ($0.annotations, $0) }) { first, _ in first
        }
        // Of the platforms under one name, only the best.
        for entry in index.manifests
        where entry.platform == nil
            || best[entry.annotations]?.platform == entry.platform
        {
            let id = try await loadImage(entry, contents, writer)
            let given =
                entry.annotations?["io.containerd.image.name"]
                ?? entry.annotations?["org.opencontainers.image.ref.name"]
            guard let given, let name = try? Self.canonicalName(given) else {
                try await putRecords([id], entry)
                loaded.append(id)
                continue
            }
            try await putRecords([name], entry)
            loaded.append(ImageReference(name)?.familiar ?? name)
        }
        guard !loaded.isEmpty else {
            throw SwarmError(.notFound, "the archive holds no image for \(ImagePlatform.host)")
        }
        return loaded
    }

    /// Binds the blobs of one image together and unpacks it.
    /// - Returns: its id.
    private func loadImage(
        _ top: BlobDescriptor, _ contents: ArchiveContents, _ writer: ContentWriter
    ) async throws(SwarmError) -> String {
        let name = top.annotations?["org.opencontainers.image.ref.name"] ?? top.digest
        guard contents.digests[top.digest] != nil else { throw Self.lacks(top.digest) }
        let path: ManifestPath
        do { path = try await writer.path(from: top, name: name) } catch {
            throw error.code == .notFound ? Self.lacks("the manifest for \(ImagePlatform.host)") : error
        }
        let (manifest, chosen) = (path.manifest, path.document.descriptor.digest)
        guard contents.digests[chosen] != nil else { throw Self.lacks(chosen) }
        try await writer.relabel(chosen, Self.manifestLabels(manifest))
        for (index, choice) in path.indexes {
            try await writer.relabel(index.descriptor.digest, [ContentWriter.choiceLabel: choice])
        }
        for blob in [manifest.config] + manifest.layers where contents.digests[blob.digest] != blob.size {
            throw Self.lacks("\(blob.digest) of \(blob.size) bytes")
        }
        let file: ImageFile = try Self.decode(
            try await writer.read(manifest.config.digest, limit: Self.configurationBytesMax), "configuration")
        try await writer.relabel(manifest.config.digest, Self.snapshotLabels(file.rootfs.diffIDs))
        try await unpack(manifest.layers, diffIDs: file.rootfs.diffIDs, lease: writer.lease)
        try await LayerRepair(images: self).repair(manifest.layers, diffIDs: file.rootfs.diffIDs, lease: writer.lease)
        return manifest.config.digest
    }

    // MARK: Saving

    /// Writes images as an archive that is a docker-archive and an OCI archive at once.
    package func save(
        _ references: [String], to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError) {
        let content = ContentWriter(client: client, lease: "")
        var blobs: [String: Int64] = [:]
        var converted: [String: ConvertedLayer] = [:]
        var archived: [ArchivedImage] = []
        var index = ImageIndex(mediaType: MediaType.ociIndex, manifests: [])
        for reference in references {
            let image = try await resolve(reference)
            guard let record = try await record(named: image.name) else { throw Self.lacks(image.name) }
            var target = BlobDescriptor(
                mediaType: record.target.mediaType, digest: record.target.digest, size: record.target.size)
            let path = try await content.path(from: target, name: image.name)
            let manifest = path.manifest
            target = path.document.descriptor
            let tag = ImageReference(image.name).flatMap { $0.digest == nil ? $0 : nil }
            if let tag {
                target.annotations = [
                    "io.containerd.image.name": image.name,
                    "org.opencontainers.image.ref.name": tag.effectiveTag ?? "",
                ]
            }
            index.manifests.append(target)
            let conversions: [ConvertedLayer?] = try await ConvertedLayer.plan(manifest.layers, content)
            for case let layer? in conversions { converted[layer.path] = layer }
            archived.append(
                ArchivedImage(
                    config: Self.place(manifest.config), repoTags: tag.map { [$0.familiar] },
                    layers: zip(conversions, manifest.layers).map { $0?.path ?? Self.place($1) }))
            for blob in [target, manifest.config] + manifest.layers { blobs[blob.digest] = blob.size }
        }
        do {
            for (digest, size) in blobs.sorted(by: { $0.key < $1.key }) {
                let entry = TarEntry(name: "blobs/sha256/\(digest.dropFirst(7))", kind: .file, sizeBytes: size)
                try await deliver(TarEncoder.header(entry))
                try await content.stream(digest, to: deliver)
                try await deliver(TarEncoder.padding(after: size))
            }
            for (_, layer) in converted.sorted(by: { $0.key < $1.key }) {
                try await layer.send(from: content, to: deliver)
            }
            let files = [
                ("index.json", try Self.encode(index)), ("manifest.json", try Self.encode(archived)),
                ("oci-layout", Array("{\"imageLayoutVersion\":\"1.0.0\"}".utf8)),
            ]
            for (name, bytes) in files { try await deliver(TarEncoder.file(name, content: bytes)) }
            try await deliver(TarEncoder.end)
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.unavailable, "the archive could not be sent", cause: "\(error)")
        }
    }

    private static func place(_ blob: BlobDescriptor) -> String { "blobs/sha256/\(blob.digest.dropFirst(7))" }
}
