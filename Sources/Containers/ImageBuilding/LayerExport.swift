import BuildPlanning
import ContainerdRuntime
import RegistryClient
import SwarmCore

/// Copies a build's layers from buildah's store into containerd, each of them once.
struct LayerExport: Sendable {
    private let workspace: Workspace
    private let images: BuildImageStore
    private let lease: String
    private let folder: String
    private let compresses: Bool
    /// The layers that containerd has, by diff ID.
    private var known: [String: BlobDescriptor]

    /// `present` are images in containerd that may have some of the layers. The first one counts.
    init(
        _ workspace: Workspace, _ images: BuildImageStore, lease: String, folder: String,
        present: [BuildImageStore.Image], names: [String]
    ) {
        // A name with a registry or an account is likely to be pushed, and its digest should not change then.
        compresses = names.contains { $0.contains("/") }
        (self.workspace, self.images, self.lease, self.folder) = (workspace, images, lease, folder)
        known = Dictionary(present.flatMap { zip($0.diffIDs, $0.layers) }) { first, _ in first }
    }

    /// Exports layers while later steps run.
    func following(_ finished: AsyncStream<Layers>) async throws -> LayerExport {
        var export = self
        for await layers in finished {
            _ = try await export.store(BuildahStore.bareConfiguration(layers.diffIDs), layers)
        }
        return export
    }

    mutating func store(_ configuration: [UInt8], _ layers: Layers) async throws -> (
        id: String, manifest: BlobDescriptor
    ) {
        defer { Files.remove(folder) }
        let blobs = try await workspace.sharedStore.layers(
            of: layers.id ?? "", diffIDs: layers.diffIDs, known: known, through: folder, compresses: compresses)
        let image = try await images.store(
            configuration: configuration, diffIDs: layers.diffIDs, layers: blobs, lease: lease)
        known.merge(zip(layers.diffIDs, blobs.map(\.descriptor))) { first, _ in first }
        return image
    }
}
