import ContainerdAPI
import GRPCCore
import RegistryClient
import SwarmCore
import SwiftProtobuf

/// The files of containerd's content store.
///
/// containerd 1.6 syncs a blob's bytes and its record, but not its name. After a power loss it then refuses a new copy
/// of a blob that it cannot read.
struct BlobFiles: Sendable {
    let client: ContainerdClient
    /// containerd's directory, as far as it is known.
    let root: String?

    private var directory: String? { root.map { $0 + "/io.containerd.content.v1.content/blobs/sha256" } }

    /// Makes the blobs that were stored so far survive a power loss.
    func sync() async throws(SwarmError) {
        guard let directory, LayerComparison.status(directory) != nil else { return }
        try await BlockingWork.run { () throws(SwarmError) in try DiskSync.directory(directory) }
    }

    func isReadable(_ digest: String) async throws(SwarmError) -> Bool {
        do {
            try await ContentWriter(client: client, lease: "").stream(digest, size: 1) { _ in }
            return true
        } catch  where error.code == .notFound {
            return false
        }
    }

    /// Deletes the records of blobs that have no file, and returns their digests.
    func forgetLost() async throws(SwarmError) -> [String] {
        let recorded: [String] = try await containerd("Content.List") {
            try await client.content.list(.init(), options: ContainerdClient.slow) { response in
                var digests: [String] = []
                for try await part in response.messages { digests += part.info.filter { $0.size > 0 }.map(\.digest) }
                return digests
            }
        }
        let present = Set((directory.flatMap { try? Directory.names(in: $0) } ?? []).map { "sha256:" + $0 })
        var lost: [String] = []
        for digest in recorded where !present.contains(digest) {
            guard try await !isReadable(digest) else { continue }
            do throws(SwarmError) {
                try await containerd("Content.Delete") {
                    _ = try await client.content.delete(.with { $0.digest = digest }, options: ContainerdClient.quick)
                }
                lost.append(digest)
            } catch  where error.code == .notFound {
                // containerd has collected it since the listing.
            }
        }
        return lost
    }
}

extension ImageService {
    /// Whether every blob of the image can be read.
    func hasBlobs(of target: BlobDescriptor, _ name: String) async throws(SwarmError) -> Bool {
        let content = ContentWriter(client: client, lease: "")
        let found = try await unlessMissing { try await manifest(of: target.digest, target.mediaType, name, content) }
        guard let found else { return false }
        for blob in [found.config] + found.layers where blob.size > 0 {
            guard try await blobFiles.isReadable(blob.digest) else { return false }
        }
        return true
    }
}
