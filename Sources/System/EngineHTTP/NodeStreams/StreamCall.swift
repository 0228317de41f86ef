import NIOCore
import SwarmCore

/// One step of a stream, sent by the manager. Messages are numbered, so a repeated call changes nothing.
struct StreamCall: Sendable, Equatable {
    enum Operation: UInt8, Sendable {
        case open = 1
        /// Delivers `messages`, the first of which has the number `sequence`.
        case write = 2
        /// Confirms the node's messages before `sequence`, and waits for the next ones.
        case read = 3
        case renew = 4
        case close = 5
    }

    var operation: Operation
    var stream: String
    /// The node that the receiving manager passes the call to; empty if the call is for its receiver.
    var relayTo = ""
    var sequence: UInt64 = 0
    var messages: [StreamMessage] = []

    var encoded: [UInt8] {
        var buffer = ByteBuffer(integer: operation.rawValue)
        buffer.writeField(Array(stream.utf8))
        buffer.writeField(Array(relayTo.utf8))
        buffer.writeInteger(sequence)
        buffer.writeMessages(messages)
        return buffer.allBytes
    }
}

extension StreamCall {
    init(decoding bytes: [UInt8]) throws(SwarmError) {
        var buffer = ByteBuffer(bytes: bytes)
        guard let operation = buffer.readInteger(as: UInt8.self).flatMap(Operation.init(rawValue:)),
            let stream = buffer.readText(), let relayTo = buffer.readText(),
            let sequence = buffer.readInteger(as: UInt64.self), let messages = buffer.readMessages()
        else { throw SwarmError(.invalidArgument, "the stream call is malformed") }
        self.init(operation: operation, stream: stream, relayTo: relayTo, sequence: sequence, messages: messages)
    }
}

/// The answer to a ``StreamCall``. An error is a value here, to tell the node's errors from those of a relay.
enum StreamReply: Sendable, Equatable {
    case done
    /// The node had no room or no messages for a whole tick. The manager repeats the call.
    case again
    /// The node needs no more input.
    case inputClosed
    case messages([StreamMessage])
    case failure(SwarmError)

    var encoded: [UInt8] {
        switch self {
        case .done: return [1]
        case .again: return [2]
        case .inputClosed: return [3]
        case .messages(let messages):
            var buffer = ByteBuffer(integer: UInt8(4))
            buffer.writeMessages(messages)
            return buffer.allBytes
        case .failure(let error):
            var buffer = ByteBuffer(integer: UInt8(5))
            buffer.writeField(Array(error.code.rawValue.utf8))
            buffer.writeField(Array(error.description.utf8))
            return buffer.allBytes
        }
    }

    init(decoding bytes: [UInt8]) throws(SwarmError) {
        let malformed = SwarmError(.invalidArgument, "the reply to a stream call is malformed")
        var buffer = ByteBuffer(bytes: bytes)
        switch buffer.readInteger(as: UInt8.self) {
        case 1: self = .done
        case 2: self = .again
        case 3: self = .inputClosed
        case 4:
            guard let messages = buffer.readMessages(), !messages.isEmpty else { throw malformed }
            self = .messages(messages)
        case 5:
            guard let code = buffer.readText(), let message = buffer.readText() else { throw malformed }
            self = .failure(SwarmError(SwarmError.Code(rawValue: code) ?? .unknown, message))
        default: throw malformed
        }
    }
}

extension ByteBuffer {
    var allBytes: [UInt8] { getBytes(at: readerIndex, length: readableBytes) ?? [] }

    fileprivate mutating func writeField(_ bytes: [UInt8]) {
        writeInteger(UInt32(bytes.count))
        writeBytes(bytes)
    }

    private mutating func readField() -> [UInt8]? {
        guard let count = readInteger(as: UInt32.self) else { return nil }
        return readBytes(length: Int(count))
    }

    fileprivate mutating func readText() -> String? { readField().map { String(decoding: $0, as: UTF8.self) } }

    fileprivate mutating func writeMessages(_ messages: [StreamMessage]) {
        writeInteger(UInt32(messages.count))
        for message in messages {
            writeInteger(message.kind.rawValue)
            writeField(message.bytes)
        }
    }

    /// Returns nil for more than a window, so that a peer cannot make its receiver hold more.
    fileprivate mutating func readMessages() -> [StreamMessage]? {
        guard let count = readInteger(as: UInt32.self) else { return nil }
        var (messages, cost) = ([StreamMessage](), 0)
        for _ in 0..<count {
            guard let kind = readInteger(as: UInt8.self).flatMap(StreamMessage.Kind.init(rawValue:)),
                let bytes = readField()
            else { return nil }
            let message = StreamMessage(kind, bytes)
            cost += message.cost
            guard cost <= StreamLimits.windowBytes else { return nil }
            messages.append(message)
        }
        return messages
    }
}
