import NIOCore
import Synchronization

/// The connections of a listener that are receiving a large head, or wait for the answer to one.
///
/// A head belongs to nobody until it is complete. So the oldest gives way, which a client that finishes never is.
final class LargeHeads: Sendable {
    static let minimumBytes: Int = 16 << 10
    static let maximumCount: Int = 128
    static let maximumBytes = 24 << 20

    private let heads = Mutex<[(channel: any Channel, bytes: Int)]>([])

    /// Adds a connection, or notes that its head has grown.
    func update(_ channel: any Channel, bytes: Int) {
        let oldest = heads.withLock { heads in
            if let index = heads.firstIndex(where: { $0.channel === channel }) {
                heads[index].bytes = bytes
            } else {
                heads.append((channel, bytes))
            }
            var closing: [any Channel] = []
            while heads.count > Self.maximumCount || heads.reduce(0, { $0 + $1.bytes }) > Self.maximumBytes {
                closing.append(heads.removeFirst().channel)
            }
            return closing
        }
        for channel in oldest { channel.close(promise: nil) }
    }

    func remove(_ channel: any Channel) { heads.withLock { $0.removeAll { $0.channel === channel } } }
}
