import ContainerdAPI
import RegistryClient
package import SwarmCore
package import SwarmModel
import SwiftProtobuf

/// Reads and writes what this node knows for the pinning of tags.
package struct LocalTags: Sendable {
    private typealias Record = Containerd_Services_Images_V1_Image

    private let images: ImageService

    package init(_ images: ImageService) { self.images = images }

    package var prefersOfflineImages: Bool { images.settings.prefersOfflineImages }

    package func report(on tag: ImageReference, digests: [String]) async throws(SwarmError) -> TagReport {
        var report: TagReport = TagReport()
        if let record = try await images.record(named: tag.canonical) {
            report.state = TagState(of: record)
            if ImageOrigin(of: record) == .local { report.image = try await describe(record, in: tag) }
            // Earlier releases pinned the tags of builds, but none that they had loaded.
            if report.state == nil, let image = report.image, image.isBuilt, image.isShared {
                report.state = TagState(.node, digest: image.digest, since: image.namedAt)
            }
        }
        for digest in digests {
            guard let record = try await images.record(named: "\(tag.repository)@\(digest)"),
                record.target.digest == digest, let image = try await describe(record, in: tag)
            else { continue }
            report.versions.append(image)
        }
        return report
    }

    /// Gives the tag's image its digest as a name, so that it stays for tasks and rollbacks when the tag moves.
    ///
    /// - Returns: false unless the tag was made on this node, and has that digest.
    @discardableResult
    package func keep(_ digest: String, of tag: ImageReference) async throws(SwarmError) -> Bool {
        guard let record = try await images.record(named: tag.canonical), record.target.digest == digest,
            ImageOrigin(of: record) == .local
        else { return false }
        let name: String = "\(tag.repository)@\(digest)"
        guard try await images.record(named: name) == nil else { return false }
        let target = BlobDescriptor(mediaType: record.target.mediaType, digest: digest, size: record.target.size)
        try await images.putRecords([name], target, origin: .build)
        return true
    }

    /// Does nothing if the tag has been made again since the state was read.
    package func update(_ state: TagState, of tag: ImageReference) async throws(SwarmError) {
        guard let record = try await images.record(named: tag.canonical), record.target.digest == state.digest,
            (TagState(of: record)?.since ?? record.changedAt) == state.since
        else { return }
        try await write(state, to: record.name)
    }

    /// Notes that a user has pulled or pushed the tag's image.
    func yieldToRegistry(_ name: String, digest: String) async throws(SwarmError) {
        guard try await images.record(named: name)?.target.digest == digest else { return }
        let now: Timestamp = Timestamp(nanoseconds: ImageService.wallClock())
        try await write(TagState(.registry, digest: digest, since: now), to: name)
    }

    /// The image's digest in its registry, if that answers within the time that a starting task waits.
    package func registryDigest(of image: ImageReference, registryAuth: String?) async throws(SwarmError) -> String {
        try await images.tags.digest(of: image, registryAuth: registryAuth, in: images)
    }

    /// When the tag's image in its registry was built. That costs a pull.
    package func registryDate(of tag: ImageReference, registryAuth: String?) async throws(SwarmError) -> Timestamp? {
        try await images.source(tag, registryAuth: registryAuth).read { repository throws(SwarmError) in
            let source = RegistryContent(documents: RegistryDocuments(repository: repository, images: images))
            let path: ManifestPath = try await ContentWriter(client: images.client, lease: "")
                .path(from: repository.resolve(), name: source.imageName, in: source)
            let file: ImageFile = try ImageService.decode(
                try await source.readConfiguration(path.manifest.config), "configuration")
            return file.created.flatMap { Timestamp($0) }
        }
    }

    private func write(_ state: TagState, to name: String) async throws(SwarmError) {
        let request: Containerd_Services_Images_V1_UpdateImageRequest = .with {
            $0.image.name = name
            $0.image.labels[TagState.label] = state.text
            $0.updateMask.paths = ["labels." + TagState.label]
        }
        let client: ContainerdClient = images.client
        do {
            try await containerd("Images.Update") {
                _ = try await client.images.update(request, options: ContainerdClient.quick)
            }
        } catch {
            // Somebody may have removed the tag.
            guard error.code == .notFound else { throw error }
        }
    }

    private func describe(_ record: Record, in tag: ImageReference) async throws(SwarmError) -> TagReport.Image? {
        guard let image = try await unlessMissing({ try await images.describe(record) }) else { return nil }
        let pinned: ImageOrigin? = try await images.record(named: "\(tag.repository)@\(image.targetDigest)")
            .map(ImageOrigin.init)
        return TagReport.Image(
            digest: image.targetDigest, mediaType: record.target.mediaType, size: record.target.size,
            architecture: image.architecture, os: image.os, layers: image.diffIDs, configuration: image.configuration,
            namedAt: record.namedAt, isShared: SharedImageStore.isOffered(image, pinned: pinned),
            isCopy: image.origin.isPeer, isKept: pinned != nil)
    }
}
