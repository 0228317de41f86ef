package import SwarmCore

/// The way from an image's name, through any indexes, to the manifest that runs on this node.
package struct ManifestPath: Sendable {
    package struct Document: Sendable {
        package let descriptor: BlobDescriptor
        package let bytes: [UInt8]
    }

    /// The innermost first, each with the digest of the entry that was chosen in it.
    package private(set) var indexes: [(document: Document, choice: String)] = []
    package let document: Document
    package let manifest: ImageManifest

    /// Looks for the path in one source of manifests.
    package struct Search {
        package static let documentsMax: Int = 16

        package var platform: ImagePlatform = .host
        /// The source may lack the other platforms' manifests, as an archive or a node does.
        package var isPartial: Bool = false
        /// The entry that this node has chosen from an index before. It stays, or the image would change under its
        /// digest.
        package var earlierChoice: @Sendable (String) async throws(SwarmError) -> String? = { _ in nil }
        private let name: String
        private let read: @Sendable (BlobDescriptor) async throws(SwarmError) -> [UInt8]

        package init(name: String, read: @escaping @Sendable (BlobDescriptor) async throws(SwarmError) -> [UInt8]) {
            (self.name, self.read) = (name, read)
        }

        package func run(from top: BlobDescriptor) async throws(SwarmError) -> ManifestPath {
            var remaining: Int = Self.documentsMax
            if let path = try await visit(top, &remaining) { return path }
            throw SwarmError(
                .failedPrecondition, "no matching manifest for \(platform) in the manifest list entries of \(name)")
        }

        private func visit(_ entry: BlobDescriptor, _ remaining: inout Int) async throws(SwarmError) -> ManifestPath? {
            guard remaining > 0 else {
                throw SwarmError(.invalidArgument, "\(name) has no image in its first \(Self.documentsMax) indexes")
            }
            remaining -= 1
            let document = Document(descriptor: entry, bytes: try await read(entry))
            switch try ManifestDocument(parsing: document.bytes, mediaType: entry.mediaType, name: name) {
            case .image(let manifest): return ManifestPath(document: document, manifest: manifest)
            case .index(let index):
                let earlier: String? = try await earlierChoice(entry.digest)
                var failure: SwarmError?
                let kept: BlobDescriptor? = index.manifests.first { $0.digest == earlier }
                for candidate in kept.map({ [$0] }) ?? platform.candidates(in: index) {
                    do throws(SwarmError) {
                        guard var path = try await visit(candidate, &remaining) else { continue }
                        path.indexes.append((document, candidate.digest))
                        return path
                    } catch {
                        guard isPartial else { throw error }
                        failure = failure ?? error
                    }
                }
                if let failure { throw failure }
                return nil
            }
        }
    }
}
