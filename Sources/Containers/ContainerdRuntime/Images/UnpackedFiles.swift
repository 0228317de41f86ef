import ContainerdAPI
import RegistryClient
import SwarmCore

/// containerd keeps each layer twice, as a blob and unpacked. The second can be made again from the first.
struct UnpackedFiles: Sendable {
    let images: ImageService

    /// Layers that a container or another image has stay unpacked.
    func drop(of image: ResolvedImage) async throws(SwarmError) {
        guard !image.diffIDs.isEmpty, try await images.snapshotExists(image.topChainID) else { return }
        try await images.withLease { lease throws(SwarmError) in
            // An empty value deletes the label, and the lease's end has containerd collect what it held.
            try await ContentWriter(client: images.client, lease: lease)
                .relabel(image.id, ImageService.snapshotLabels(image.diffIDs).mapValues { _ in "" })
        }
    }

    /// Unpacks the image again, and keeps the new files while `body` runs.
    func restore<Value: Sendable>(
        of image: ResolvedImage, _ body: @Sendable () async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        guard let target = try await images.record(named: image.name)?.target, target.digest == image.targetDigest
        else { throw SwarmError(.notFound, "No such image: \(image.name)") }
        func attempt() async throws(SwarmError) -> Value {
            try await images.withLease { lease throws(SwarmError) in
                let content = ContentWriter(client: images.client, lease: lease)
                let layers = try await images.manifest(of: target.digest, target.mediaType, image.name, content).layers
                try await content.relabel(image.id, ImageService.snapshotLabels(image.diffIDs))
                try await images.keepingReserve("unpacking the image") { () throws(SwarmError) in
                    try await images.unpack(layers, diffIDs: image.diffIDs, lease: lease)
                }
                return try await body()
            }
        }
        do { return try await attempt() } catch {
            guard error.reason == .diskFull, await images.freeSpace?() == true else { throw error }
            return try await attempt()
        }
    }
}
