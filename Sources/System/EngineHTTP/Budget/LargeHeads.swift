import NIOCore
import Synchronization

/// The connections of a listener that are receiving a large head, or wait for the answer to one.
///
/// A head belongs to nobody until it is complete. So the oldest gives way, which a client that finishes never is.
final class LargeHeads: Sendable {
    static let minimumBytes: Int = 16 << 10
    static let maximumCount: Int = 128

    private let channels = Mutex<[any Channel]>([])

    func add(_ channel: any Channel) {
        let oldest: (any Channel)? = channels.withLock { channels in
            channels.append(channel)
            return channels.count > Self.maximumCount ? channels.removeFirst() : nil
        }
        oldest?.close(promise: nil)
    }

    func remove(_ channel: any Channel) { channels.withLock { $0.removeAll { $0 === channel } } }
}
