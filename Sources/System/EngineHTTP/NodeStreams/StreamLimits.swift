/// The bounds of the streams between managers and nodes.
package struct StreamLimits: Sendable {
    /// The most bytes of data in one message.
    static let messageBytes = 16 << 10
    /// A sender waits while this much is queued in one direction of a stream.
    static let windowBytes = 256 << 10

    /// Streams that one manager has open.
    package var perManager = 256
    /// How many of those are kept for urgent streams, so that viewers cannot lock out an operator.
    package var reserved = 64
    /// How many of those one stack gets. Through three managers it cannot fill a node.
    package var share = 160
    /// Streams that one node serves.
    package var perNode = 512
    /// A waiting call returns after at most this time, and a manager renews each of its streams this often.
    package var tick: Duration = .seconds(5)
    /// A node drops a stream after this many ticks without a call.
    package var leaseTicks = 6
    /// How long a manager looks for another path after a call has failed.
    package var retryPeriod: Duration = .seconds(3)

    package init() {}

    /// For a call to the next hop. A relay gets twice as long.
    var callTimeout: Duration { tick + .seconds(5) }

    /// The bytes in one call. They shrink as streams are opened, because Raft's messages queue behind all of them.
    static func batchBytes(openStreams: Int) -> Int { min(windowBytes / 2, (1 << 20) / max(1, openStreams)) }
}
