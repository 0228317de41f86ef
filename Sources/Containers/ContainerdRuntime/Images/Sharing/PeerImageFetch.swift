import Execution
import Logging
import RegistryClient
import SwarmCore

/// Fetches one image from other nodes, and names it. Concurrent fetches of an image share one transfer.
struct PeerImageFetch: Sendable {
    let images: ImageService
    let peers: any ImagePeers
    let key: ImageKey

    func run(from location: ImageLocation) async throws(SwarmError) {
        let flight: String = "fetch \(key.name) \(location.image?.digest ?? "")"
        do {
            for try await _ in images.flights.join(flight, { _ throws(SwarmError) in try await fetch(location) }) {}
        } catch {
            throw error as? SwarmError ?? SwarmError(.unknown, "cannot fetch \(key)", cause: "\(error)")
        }
        if Task.isCancelled { throw SwarmError(.unavailable, "the fetch of \(key) was cancelled") }
    }

    /// The second attempt keeps the layers of the first, and may have more nodes to choose from.
    private func fetch(_ location: ImageLocation) async throws(SwarmError) {
        try await images.withLease { lease throws(SwarmError) in
            do throws(SwarmError) { try await attempt(location, lease) } catch {
                if error.reason == .diskFull, await images.freeSpace?() != true { throw error }
                guard !Task.isCancelled, let wider = try? await peers.locate(key, thorough: true), wider.image != nil
                else { throw error }
                try await attempt(wider, lease)
            }
        }
    }

    private func attempt(_ location: ImageLocation, _ lease: String) async throws(SwarmError) {
        guard let image = location.image, key.matches(image) else {
            throw SwarmError(.notFound, "No such image: \(key): no node that answered has it")
        }
        let top: BlobDescriptor = BlobDescriptor(mediaType: image.mediaType, digest: image.digest, size: image.size)
        let source: PeerContent = PeerContent(
            peers: peers, key: key, target: image.digest, holders: location.holders, logger: images.logger)
        let id: String = try await ImagePull(service: images, source: source, lease: lease, report: { _ in }).run(top)
        guard key.kind != .id || id == key.name else {
            throw SwarmError(.failedPrecondition, "cannot fetch \(key): the other node sent the image \(id)")
        }
        await images.usage.use(id)
        if key.isTag {
            // The tag may have been built or loaded here during the transfer.
            let local: ResolvedImage? = try await unlessMissing { try await images.resolve(key.name) }
            if let local, local.origin.tagOwner == nil { return }
            try await images.keepImage(losing: key.name, to: id)
        }
        try await images.putRecords([key.name], top, origin: .peer(tagOwner: image.tagOwner))
        images.logger.info("fetched an image from other nodes", metadata: ["image": "\(key)"])
    }
}
