import ContainerdAPI
package import Execution
import Ports
import RegistryClient
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// The images that this node offers to other nodes, and its copies of theirs.
package struct SharedImageStore: Sendable {
    private let images: ImageService

    package init(_ images: ImageService) { self.images = images }

    package static var architecture: String { ImagePlatform.host.architecture }

    /// Lets tasks get their images from `peers`, and lets `peers` object to removals.
    package func connect(to peers: any ImagePeers) async { await images.setPeers(peers) }

    /// The offered images, or only those that may match the key.
    ///
    /// An image with a digest from a registry is not offered, so that the registry still decides who may have it.
    package func inventory(for key: ImageKey? = nil) async throws(SwarmError) -> ImageInventory {
        let newest = try await offered(for: key).prefix(ImageInventory.maximumImages)
        return ImageInventory(architecture: Self.architecture, images: Array(newest))
    }

    private func offered(for key: ImageKey?) async throws(SwarmError) -> [SharedImage] {
        let client: ContainerdClient = images.client
        let records: [Containerd_Services_Images_V1_Image] = try await containerd("Images.List") {
            try await client.images.list(.init(), options: ContainerdClient.quick).images
        }
        let origins: [String: ImageOrigin] = Dictionary(records.map { ($0.name, ImageOrigin(of: $0)) }) { $1 }
        var shared: [SharedImage] = []
        for record in records where Self.mayMatch(key, record) {
            let pinned: ImageOrigin? = ImageReference(record.name).flatMap {
                origins["\($0.repository)@\(record.target.digest)"]
            }
            guard pinned != .registry, origins[record.name] != .registry,
                let image = try await unlessMissing({ try await images.describe(record) }),
                Self.isOffered(image, pinned: pinned)
            else { continue }
            shared.append(
                SharedImage(
                    name: record.name, id: image.id, digest: record.target.digest, mediaType: record.target.mediaType,
                    size: record.target.size, architecture: image.architecture,
                    namedAt: record.namedAt, tagOwner: image.origin.tagOwner))
        }
        return shared.sorted { ($1.namedAt, $0.name) < ($0.namedAt, $1.name) }
    }

    /// What this node has of an image, whether it offers it or not.
    package func presence(of key: ImageKey) async throws(SwarmError) -> ImagePresence {
        let local: ResolvedImage? = try await unlessMissing { try await images.resolve(key.name) }
        var offered: ImageInventory = try await inventory()
        let repository: String? = ImageReference(key.name)?.repository
        var hasVersions: Bool = false
        for image in offered.images where !hasVersions && ImageReference(image.name)?.repository == repository {
            // Only a built image and one that a lookup has given out are pinned to a digest without a registry.
            let version: ResolvedImage? = key.isTag ? nil : try? await images.resolve(image.name)
            hasVersions = key.isTag || version.map { Self.isBuilt($0) || $0.origin == .build } == true
        }
        offered.images = offered.images.filter(key.matches)
        return ImagePresence(
            offered: offered, isPresent: local != nil, tagOwner: local?.origin.tagOwner,
            hasUnpushedVersions: hasVersions)
    }

    /// The sizes of the blobs of an offered image, by digest. Nil if this node does not offer it.
    package func blobs(of key: ImageKey, target: String) async throws(SwarmError) -> [String: Int64]? {
        guard let image = try await inventory(for: key).images.first(where: { key.matches($0) && $0.digest == target })
        else { return nil }
        let content: ContentWriter = ContentWriter(client: images.client, lease: "")
        let top: BlobDescriptor = BlobDescriptor(mediaType: image.mediaType, digest: target, size: image.size)
        let path: ManifestPath = try await content.path(from: top, name: image.name)
        let blobs: [BlobDescriptor] = path.indexes.map(\.document.descriptor) + [path.document.descriptor]
        let manifest: ImageManifest = path.manifest
        return Dictionary((blobs + [manifest.config] + manifest.layers).map { ($0.digest, $0.size) }) { $1 }
    }

    package func read(_ blob: String, offset: Int64, count: Int) async throws(SwarmError) -> [UInt8] {
        let bytes: ByteCollector = ByteCollector()
        try await ContentWriter(client: images.client, lease: "").stream(blob, from: offset, size: Int64(count)) {
            _ = await bytes.add($0)
        }
        guard await bytes.bytes.count == count else {
            throw SwarmError(.unknown, "\(blob) is damaged: it is shorter than its manifest says")
        }
        return await bytes.bytes
    }

    /// Fetches an image from other nodes, so that the swarm has another copy.
    package func copy(_ key: ImageKey) async throws(SwarmError) {
        guard let peers = await images.peers, let location = try await peers.locate(key, thorough: true) else {
            throw SwarmError(.unavailable, "this node is not in a swarm")
        }
        try await PeerImageFetch(images: images, peers: peers, key: key).run(from: location)
    }

    /// Describes a digest that was built on this node and not pushed.
    func builtImage(_ reference: String) async throws(SwarmError) -> DistributionInfo? {
        guard let key = ImageKey(reference), let image = try? await images.resolve(reference), Self.isBuilt(image),
            image.origin.tagOwner == nil, let shared = try await inventory(for: key).images.first(where: key.matches)
        else { return nil }
        return DistributionInfo(
            mediaType: shared.mediaType, digest: shared.digest, sizeBytes: shared.size,
            platforms: [Platform(architecture: image.architecture, os: image.os)])
    }

    /// For each of these names that the swarm needs on this node, the reason.
    func objections(toRemoving names: Set<String>) async throws(SwarmError) -> [String: String] {
        guard let peers = await images.peers else { return [:] }
        let offered: [SharedImage] = try await self.offered(for: nil)
        let removed: [SharedImage] = offered.filter { names.contains($0.name) }
        guard !removed.isEmpty else { return [:] }
        let ids: Set<String> = Set(removed.map(\.id))
        let remaining: [SharedImage] = offered.filter { ids.contains($0.id) && !names.contains($0.name) }
        return await peers.objections(to: ImageRemovalQuery(removed: removed, remaining: remaining))
    }

    static func isBuilt(_ image: ResolvedImage) -> Bool { isBuilt(image.configuration) }
    static func isBuilt(_ image: ImageConfiguration) -> Bool { image.labels?[ImageRule.builtLabel] == "true" }

    /// `pinned` is the origin of the image's digest in its repository, if the node has that name.
    static func isOffered(_ image: ResolvedImage, pinned: ImageOrigin?) -> Bool {
        image.origin != .registry && pinned != .registry && (pinned != .local || isBuilt(image))
    }

    private static func mayMatch(_ key: ImageKey?, _ record: Containerd_Services_Images_V1_Image) -> Bool {
        switch key?.kind {
        case .tag: record.name == key?.name
        case .digest(_, let digest): record.target.digest == digest
        case .id, nil: true
        }
    }
}
