/// One piece of a request or a response.
package struct StreamMessage: Sendable, Equatable {
    package enum Kind: UInt8, Sendable {
        /// JSON that describes the request or the response.
        case head = 1
        case data = 2
        /// The body, or the input of a hijacked connection, is complete.
        case end = 3
        /// The response is cut short. The bytes are the reason.
        case failure = 4
        /// Data of a write that the next message continues.
        case partialData = 5
    }

    package var kind: Kind
    package var bytes: [UInt8]

    package init(_ kind: Kind, _ bytes: [UInt8] = []) { (self.kind, self.bytes) = (kind, bytes) }

    /// What the message counts for in a queue. The constant bounds the number of small messages.
    var cost: Int { bytes.count + 64 }

    /// Splits data into messages.
    static func data(_ bytes: [UInt8]) -> [StreamMessage] {
        stride(from: 0, to: bytes.count, by: StreamLimits.messageBytes).map { start in
            let end = min(bytes.count, start + StreamLimits.messageBytes)
            return StreamMessage(end == bytes.count ? .data : .partialData, Array(bytes[start..<end]))
        }
    }

    /// The first messages that fit into `limit` bytes, and at least one.
    static func batch(of messages: ArraySlice<StreamMessage>, limit: Int) -> [StreamMessage] {
        var (batch, cost) = ([StreamMessage](), 0)
        for message in messages {
            cost += message.cost
            guard batch.isEmpty || cost <= limit else { break }
            batch.append(message)
        }
        return batch
    }
}
