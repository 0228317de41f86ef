import ContainerdAPI
import HostSystem
package import Ports
import RegistryClient
import SwarmCore
import SwarmModel

extension ImageService {
    /// Sends an image to its registry, or without a tag all images of its repository.
    ///
    /// Plain layers are compressed first, so that the tag has one digest here and there. Of an index only this
    /// machine's image is here, and that is what its tag then names. Whoever stops reading stops the push.
    package nonisolated func push(
        _ reference: String, registryAuth: String?
    ) -> AsyncThrowingStream<ImageProgress, any Error> {
        do throws(SwarmError) {
            guard let parsed = ImageReference(reference), parsed.digest == nil else {
                throw SwarmError(.invalidArgument, "invalid reference format: \(reference)")
            }
            let login = try RegistryCredentials(header: registryAuth).flatMap { $0.fits(parsed.domain) ? $0 : nil }
            let repository = try Repository(parsed, for: .push, credentials: login, settings: settings)
            // Another user's push is another one: who may do it is for the registry to say.
            let user = ContentWriter.digest(of: Array((registryAuth ?? "").utf8))
            return flights.join("push \(reference) \(user)") { report throws(SwarmError) in
                try await self.push(parsed, to: repository, report)
            }
        } catch {
            return AsyncThrowingStream { $0.finish(throwing: error) }
        }
    }

    private nonisolated func push(
        _ reference: ImageReference, to repository: Repository, _ report: @escaping PullFlights.Report
    ) async throws(SwarmError) {
        await report(ImageProgress(status: "The push refers to repository [\(reference.repository)]"))
        let images = try await list().compactMap { image -> (tag: String, image: ResolvedImage)? in
            guard let name = ImageReference(image.name), name.repository == reference.repository,
                name.digest == nil, let tag = name.effectiveTag
            else { return nil }
            return (tag, image)
        }
        guard !images.isEmpty else {
            throw SwarmError(.notFound, "An image does not exist locally with the tag: \(reference.familiarName)")
        }
        let wanted = images.filter { reference.tag == nil || $0.tag == reference.tag }
        guard !wanted.isEmpty else {
            throw SwarmError(.notFound, "tag does not exist: \(reference.familiar)")
        }
        for (tag, image) in wanted {
            let push = ImagePush(service: self, repository: repository, image: image, report: report)
            let manifest = try await push.run(as: tag)
            try await putRecords(
                ["\(reference.repository)@\(manifest.digest)"], manifest, origin: .registry, puller: .user)
            // Of an index, only this machine's manifest was pushed.
            if let now = try? await resolve(image.name), now.id == image.id {
                try await LocalTags(self).yieldToRegistry(image.name, digest: now.targetDigest)
            }
        }
    }
}

/// The steps from an image of this node to a tag in a registry.
private struct ImagePush: Sendable {
    let service: ImageService
    let repository: Repository
    let image: ResolvedImage
    let report: PullFlights.Report

    private var content: ContentWriter { ContentWriter(client: service.client, lease: "") }

    /// - Returns: the manifest that the tag names in the registry.
    func run(as tag: String) async throws(SwarmError) -> BlobDescriptor {
        // A registry that cannot be reached fails before the work.
        try await repository.reach()
        try await repair(find().2)
        let (descriptor, bytes, manifest) = try await find()
        // Docker's names for layers on their way: of what they unpack to, the topmost first.
        let layers = zip(manifest.layers, image.diffIDs).map { ($0, String($1.dropFirst(7).prefix(12))) }
        for (_, id) in layers.reversed() { await report(ImageProgress(status: "Preparing", id: id)) }
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (layer, id) in layers { group.addTask { try await send(layer, id) } }
                try await group.waitForAll()
            }
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.unavailable, "the push of \(image.name) was cancelled", cause: "\(error)")
        }
        let configuration = manifest.config
        _ = try await repository.upload(configuration) { content.pieces(of: configuration) }
        try await repository.put(bytes, mediaType: descriptor.mediaType, as: tag)
        await report(ImageProgress(status: "\(tag): digest: \(descriptor.digest) size: \(descriptor.size)"))
        var result = ImageProgress(status: "")
        result.pushed = PushedImage(tag: tag, digest: descriptor.digest, sizeBytes: descriptor.size)
        await report(result)
        return descriptor
    }

    /// Gives the tag a manifest of one format with compressed layers. The image's ID stays, and so does a built image's
    /// digest.
    private func repair(_ manifest: ImageManifest) async throws(SwarmError) {
        do { try await rewrite(manifest, compresses: true) } catch {
            guard error.reason == .diskFull else { throw error }
            await report(ImageProgress(status: "Warning: the disk has no room to compress the layers"))
            if manifest.mixesFormats { try await rewrite(manifest, compresses: false) }
        }
    }

    private func rewrite(_ manifest: ImageManifest, compresses: Bool) async throws(SwarmError) {
        try await service.withLease { @Sendable lease throws(SwarmError) in
            let writer = ContentWriter(client: service.client, lease: lease)
            var layers = manifest.layers
            for (index, layer) in layers.enumerated() where compresses {
                layers[index] = try await service.keepingReserve("the push of \(image.name)") { () throws(SwarmError) in
                    try await LayerCompressor(writer: writer, report: report).compress(layer)
                }
            }
            guard manifest.mixesFormats || layers != manifest.layers else { return }
            if !manifest.mixesFormats, try await isDeployed() {
                return await report(ImageProgress(status: "Not compressed: a service may need this image's digest"))
            }
            let target = try await service.storeManifest(of: manifest.config, layers, writer)
            // The tag may have moved meanwhile, and must not move back.
            guard try await service.record(named: image.name)?.target.digest == image.targetDigest else { return }
            try await service.putRecords([image.name], target, origin: image.origin)
        }
    }

    private func isDeployed() async throws(SwarmError) -> Bool {
        let pinned = "\(repository.reference.repository)@\(image.targetDigest)"
        // An earlier push has given the registry this digest already.
        let origin: ImageOrigin? = try await service.record(named: pinned).map(ImageOrigin.init(of:))
        if origin == .registry { return true }
        guard SharedImageStore.isBuilt(image) || origin == .build else { return false }
        let names = try await service.list().filter { $0.targetDigest == image.targetDigest }.map(\.name)
        let reasons = try await SharedImageStore(service).objections(toRemoving: Set(names))
        return reasons[pinned] != nil || reasons[image.name] != nil
    }

    /// This machine's manifest, looked for in the index where there is one.
    private func find() async throws(SwarmError) -> (BlobDescriptor, [UInt8], ImageManifest) {
        guard let record = try await service.record(named: image.name) else {
            throw SwarmError(.notFound, "No such image: \(image.name)")
        }
        let top = BlobDescriptor(
            mediaType: record.target.mediaType, digest: record.target.digest, size: record.target.size)
        let path = try await content.path(from: top, name: image.name)
        return (path.document.descriptor, path.document.bytes, path.manifest)
    }

    private func send(_ layer: BlobDescriptor, _ id: String) async throws(SwarmError) {
        try await service.uploads.run(for: .admin) { () async throws(SwarmError) in
            let (content, report) = (content, report)
            let isNew = try await repository.upload(layer) {
                let meter = ProgressMeter("Pushing", id, total: layer.size, report: report)
                return content.pieces(of: layer) { await meter.advance($0) }
            }
            await report(ImageProgress(status: isNew ? "Pushed" : "Layer already exists", id: id))
        }
    }
}
