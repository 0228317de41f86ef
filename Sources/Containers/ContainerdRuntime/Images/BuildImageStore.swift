import ContainerdAPI
package import RegistryClient
package import SwarmCore
package import SwarmModel

/// What a build needs from containerd: the blobs of base images, and a place for its result.
package struct BuildImageStore: Sendable {
    package struct Image: Sendable {
        package var configuration: [UInt8]
        package var layers: [BlobDescriptor]
        package var diffIDs: [String]
    }

    /// A layer of a built image. `pieces` is nil if containerd has it already.
    package struct Layer: Sendable {
        package let descriptor: BlobDescriptor
        var pieces: AsyncThrowingStream<[UInt8], any Error>?

        package init(_ descriptor: BlobDescriptor, pieces: AsyncThrowingStream<[UInt8], any Error>?) {
            (self.descriptor, self.pieces) = (descriptor, pieces)
        }
    }

    private let service: ImageService
    private var content: ContentWriter { ContentWriter(client: service.client, lease: "") }

    package init(_ runtime: ContainerdRuntimeService) {
        (service, directory, boot) = (runtime.images, runtime.imageDirectory, runtime.boot)
    }

    /// Where containerd keeps the images.
    package let directory: String
    /// Changes with each boot of the node.
    package let boot: String

    /// Reads a local image, and counts that as a use, so that the collector leaves it alone.
    package func image(_ reference: String, under rule: ImageRule? = nil) async throws(SwarmError) -> Image {
        let image = try await service.use(reference, under: rule)
        guard let target = try await service.record(named: image.name)?.target else {
            throw SwarmError(.notFound, "No such image: \(reference)")
        }
        let manifest = try await service.manifest(of: target.digest, target.mediaType, image.name, content)
        return Image(
            configuration: try await content.read(manifest.config.digest, limit: ImageService.configurationBytesMax),
            layers: manifest.layers, diffIDs: image.diffIDs)
    }

    package func read(
        _ blob: BlobDescriptor, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError) {
        try await content.stream(blob.digest, to: deliver)
    }

    /// What is stored with the lease stays until `body` ends, even without a name.
    package func withLease<Value: Sendable>(_ body: @Sendable (String) async throws -> Value) async throws -> Value {
        try await service.withLease { @Sendable lease throws(SwarmError) in
            do { return try await body(lease) } catch {
                throw error as? SwarmError ?? SwarmError(.unknown, "the build ended early", cause: "\(error)")
            }
        }
    }

    /// Stores and unpacks an image without naming it.
    @discardableResult
    package func store(
        configuration: [UInt8], diffIDs: [String], layers: [Layer], lease: String
    ) async throws(SwarmError) -> (id: String, manifest: BlobDescriptor) {
        // An image that cannot be read could be neither listed nor removed.
        let _: ImageFile = try ImageService.decode(configuration, "configuration")
        let writer = ContentWriter(client: service.client, lease: lease)
        let descriptors = layers.map(\.descriptor)
        // First, because its labels keep the layers that are here already.
        let (id, target) = try await service.storeManifest(configuration, diffIDs, descriptors, writer)
        for layer in layers {
            _ = try await writer.write(total: layer.descriptor.size, expected: layer.descriptor.digest, labels: [:]) {
                guard let pieces = layer.pieces else {
                    throw SwarmError(.unavailable, "an image was removed during the build that needs it: build again")
                }
                for try await piece in pieces { try await $0.write(piece) }
            }
        }
        try await service.unpack(descriptors, diffIDs: diffIDs, lease: lease)
        return (id, target)
    }

    /// Names a stored image `REPOSITORY@DIGEST` for each name. Without names, its ID is its name.
    package func name(_ id: String, manifest target: BlobDescriptor, as names: [String]) async throws(SwarmError) {
        let references = names.compactMap { ImageReference($0) }
        let pinned = references.map { "\($0.repository)@\(target.digest)" }
        try await service.putRecords(pinned.isEmpty ? [id] : pinned, target, origin: .build)
        _ = await service.usage.use(id)
    }

    package func moveTags(_ names: [String], to id: String, manifest target: BlobDescriptor) async throws(SwarmError) {
        for name in names {
            let tag = try ImageService.canonicalName(name)
            try await service.keepImage(losing: tag, to: id)
            try await service.putRecords([tag], target)
        }
    }
}
