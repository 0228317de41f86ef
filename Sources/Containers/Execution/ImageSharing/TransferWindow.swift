/// Sizes the reads of a transfer by the delay that they cause.
///
/// Reads share a connection with Raft and heartbeats, which wait behind them. The size shrinks when reads take longer
/// than the fastest one did, because that time was spent in a queue.
package struct TransferWindow: Sendable {
    package static let readsInFlight: Int = 4
    package static let minimumBytes: Int = 16 << 10
    package static let maximumBytes: Int = 512 << 10
    private static let targetDelay: Duration = .milliseconds(100)

    package private(set) var readBytes: Int = Self.minimumBytes
    private var fastest: Duration?

    package init() {}

    package mutating func record(bytes: Int, elapsed: Duration) {
        let delay: Duration = elapsed - min(elapsed, fastest ?? elapsed)
        fastest = elapsed - delay
        if delay > Self.targetDelay {
            readBytes = max(Self.minimumBytes, min(readBytes, bytes / 2))
        } else if delay < Self.targetDelay / 2, bytes >= readBytes {
            readBytes = min(Self.maximumBytes, readBytes * 2)
        }
    }
}
