import RegistryClient
import SwarmCore
import SwarmModel

/// Reads the manifests and configurations of one repository, and asks the registry only for those that this node lacks.
///
/// The caller resolves the image first, so the registry still decides who may have it.
struct RegistryDocuments: Sendable {
    let repository: Repository
    let images: ImageService
    /// Without it, a document that this node lacks is an error.
    var mayFetch: Bool = true

    private var name: String { repository.reference.repository }

    func manifest(_ blob: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        if let bytes = try await local(blob, limit: ManifestDocument.bytesMax) { return bytes }
        return cached(try await repository.manifest(blob), as: blob)
    }

    func configuration(_ blob: BlobDescriptor) async throws(SwarmError) -> [UInt8] {
        let limit: Int = ImageService.configurationBytesMax
        if let bytes = try await local(blob, limit: limit) { return bytes }
        return cached(try await repository.fetch(blob, limit: limit), as: blob)
    }

    func platforms(of top: BlobDescriptor) async throws(SwarmError) -> [ImagePlatform] {
        let image: String = repository.reference.familiar
        switch try ManifestDocument(parsing: try await manifest(top), mediaType: top.mediaType, name: image) {
        case .image(let manifest):
            let file: ImageFile = try ImageService.decode(try await configuration(manifest.config), "configuration")
            return [ImagePlatform(os: file.os, architecture: file.architecture, variant: file.variant)]
        case .index(let index):
            var entries: [BlobDescriptor] = index.manifests
            for _ in 0..<ManifestPath.Search.documentsMax {
                guard let next = entries.firstIndex(where: { $0.platform == nil && MediaType.isIndex($0.mediaType) })
                else { break }
                let bytes: [UInt8] = try await manifest(entries.remove(at: next))
                if case .index(let inner) = try ManifestDocument(parsing: bytes, mediaType: "", name: image) {
                    entries += inner.manifests
                }
            }
            return entries.compactMap(\.platform).filter { $0.os != "unknown" }
        }
    }

    private func cached(_ bytes: [UInt8], as blob: BlobDescriptor) -> [UInt8] {
        images.documents.store(bytes, as: blob.digest, of: name)
        return bytes
    }

    private func local(_ blob: BlobDescriptor, limit: Int) async throws(SwarmError) -> [UInt8]? {
        if let bytes = images.documents.document(blob.digest, of: name) { return bytes }
        if let bytes = try? await ContentWriter(client: images.client, lease: "").read(blob.digest, limit: limit),
            ContentWriter.digest(of: bytes) == blob.digest, await mayReuse(blob.digest)
        {
            return bytes
        }
        guard mayFetch else { throw SwarmError(.notFound, "this node does not have \(blob.digest)") }
        return nil
    }

    /// A built image belongs to its stack. A registry that merely names its digest must not make it anybody's.
    private func mayReuse(_ digest: String) async -> Bool {
        guard let all = try? await images.list() else { return false }
        let built: [ResolvedImage] = all.filter {
            SharedImageStore.isBuilt($0) && ($0.targetDigest == digest || $0.id == digest)
        }
        return built.isEmpty
            || built.contains { $0.origin == .registry && ImageReference($0.name)?.repository == name }
    }
}
