import Synchronization

/// Manifests and configurations that registries have sent, for images that a lookup or a failed pull did not store.
final class DocumentCache: Sendable {
    static let maximumBytes: Int = 8 << 20

    private struct Key: Hashable { var repository: String, digest: String }

    private let state: Mutex<(documents: [Key: [UInt8]], bytes: Int)> = Mutex(([:], 0))

    func document(_ digest: String, of repository: String) -> [UInt8]? {
        state.withLock { $0.documents[Key(repository: repository, digest: digest)] }
    }

    /// A full cache starts afresh.
    func store(_ bytes: [UInt8], as digest: String, of repository: String) {
        // Tiny documents must not make the number of keys unbounded.
        let cost: Int = max(bytes.count, 1024)
        state.withLock { state in
            if state.bytes + cost > Self.maximumBytes { state = ([:], 0) }
            state.documents[Key(repository: repository, digest: digest)] = bytes
            state.bytes += cost
        }
    }
}
