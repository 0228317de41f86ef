import SwarmCore

/// The two queues of a stream, on the node that serves it. A manager keeps none.
struct StreamState: Sendable {
    private struct Queue {
        var messages: [StreamMessage] = []
        var cost = 0
        /// The number of the first message.
        var start: UInt64 = 0

        var end: UInt64 { start + UInt64(messages.count) }
        var hasRoom: Bool { cost < StreamLimits.windowBytes }

        mutating func append(_ more: some Sequence<StreamMessage>) {
            for message in more {
                messages.append(message)
                cost += message.cost
            }
        }

        mutating func removeFirst(_ count: Int) {
            for message in messages.prefix(count) { cost -= message.cost }
            messages.removeFirst(count)
            start += UInt64(count)
        }
    }

    private var input = Queue()
    /// Messages stay here until the manager confirms them, because a reply may be lost.
    private var output = Queue()
    private var isInputClosed = false

    // MARK: The manager's calls

    /// Takes the messages that are new. Returns nil if the call has to wait for room.
    mutating func write(_ messages: [StreamMessage], at sequence: UInt64) -> StreamReply? {
        guard !isInputClosed else { return .inputClosed }
        guard sequence <= input.end else { return Self.outOfOrder }
        let new = messages.dropFirst(Int(clamping: input.end - sequence))
        guard new.isEmpty || input.hasRoom else { return nil }
        input.append(new)
        return .done
    }

    /// Discards the messages before `sequence`, and returns the next ones. Returns nil if there are none yet.
    mutating func read(from sequence: UInt64, limit: Int) -> StreamReply? {
        guard sequence >= output.start, sequence <= output.end else { return Self.outOfOrder }
        output.removeFirst(Int(sequence - output.start))
        return output.messages.isEmpty ? nil : .messages(StreamMessage.batch(of: output.messages[...], limit: limit))
    }

    private static var outOfOrder: StreamReply {
        .failure(SwarmError(.invalidArgument, "the stream's messages are out of order"))
    }

    // MARK: The node's handler

    mutating func receive() -> StreamMessage? {
        guard let first = input.messages.first else { return nil }
        input.removeFirst(1)
        return first
    }

    var canSend: Bool { output.hasRoom }

    mutating func send(_ messages: [StreamMessage]) { output.append(messages) }

    /// Discards the input, and tells the manager to send no more.
    mutating func closeInput() {
        isInputClosed = true
        input.removeFirst(input.messages.count)
    }
}
