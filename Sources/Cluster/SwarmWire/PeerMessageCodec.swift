package import SwarmCore
import SwarmModel
package import SwarmNode

/// Messages between nodes as bytes. The ``WireVersion``, the kind, the named fields, then the kind's positional fields.
///
/// Decoding throws `unimplemented` for a well-formed message that only a newer release understands.
package enum PeerMessageCodec {
    package static let version = WireVersion.current

    package enum Kind: UInt8, Sendable, CaseIterable {
        case raft = 1, toManager = 2, toAgent = 3, request = 4, answer = 5, refused = 6, ask = 7
        case relayToLeader = 8, relayToAgent = 9, witness = 10
    }

    package static func encode(_ message: PeerMessage) throws(SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        writer.byte(Kind(of: message).rawValue)
        try writer.fields(message.fields)
        try encodeFields(of: message, &writer)
        return writer.bytes
    }

    private static func encodeFields(of message: PeerMessage, _ writer: inout WireWriter) throws(SwarmError) {
        switch message {
        case .withFields(let inner, _): try encodeFields(of: inner, &writer)
        case .raft(let message, let epoch):
            writer.number(epoch)
            try writer.raft(message)
        case .toManager(let message): try writer.agentMessage(message)
        case .toAgent(let message): try writer.dispatchMessage(message)
        case .relayToLeader(let message, let node):
            writer.text(node)
            try writer.agentMessage(message)
        case .relayToAgent(let message, let node):
            writer.text(node)
            try writer.dispatchMessage(message)
        case .request(let number, let request, let tokens, let leader):
            writer.number(number)
            writer.leaderClaim(leader)
            try writer.optional(tokens) { writer, tokens throws(SwarmError) in
                writer.text(tokens.worker)
                writer.text(tokens.manager)
            }
            try writer.controlRequest(request)
        case .ask(let number, let request, let leader):
            writer.number(number)
            writer.leaderClaim(leader)
            writer.attachmentRequest(request)
        case .answer(let number, let result):
            writer.number(number)
            writer.flag((try? result.get()) != nil)
            switch result {
            case .success(let response): writer.controlResponse(response)
            case .failure(let error): writer.error(error)
            }
        case .refused(let number): writer.number(number)
        case .witness(let message): writer.witnessMessage(message)
        }
    }

    /// What the bytes claim to be, without reading the rest.
    package static func kind(of bytes: [UInt8]) throws(SwarmError) -> Kind {
        var reader = WireReader(bytes, "a peer's message")
        return try reader.kind()
    }

    package static func decode(_ bytes: [UInt8]) throws(SwarmError) -> PeerMessage {
        var reader = WireReader(bytes, "a peer's message")
        let (kind, fields) = (try reader.kind(), try reader.fields())
        let message = try decodeFields(of: kind, &reader)
        try reader.end()
        return fields.values.isEmpty ? message : .withFields(message, fields)
    }

    /// The number under which the sender waits for an answer; nil unless the bytes are a request.
    package static func requestNumber(of bytes: [UInt8]) -> UInt64? {
        var reader = WireReader(bytes, "a peer's message")
        guard let kind = try? reader.kind(), kind == .request || kind == .ask, (try? reader.fields()) != nil else {
            return nil
        }
        return try? reader.number()
    }

    private static func decodeFields(
        of kind: Kind, _ reader: inout WireReader
    ) throws(SwarmError) -> PeerMessage {
        switch kind {
        case .raft:
            let epoch = try reader.number()
            return .raft(try reader.raft(), epoch: epoch)
        case .toManager: return .toManager(try reader.agentMessage())
        case .toAgent: return .toAgent(try reader.dispatchMessage())
        case .relayToLeader:
            let node = try reader.text()
            return .relayToLeader(try reader.agentMessage(), of: node)
        case .relayToAgent:
            let node = try reader.text()
            return .relayToAgent(try reader.dispatchMessage(), of: node)
        case .request:
            let number = try reader.number()
            let leader = try reader.leaderClaim()
            let tokens = try reader.optional { reader throws(SwarmError) in
                JoinTokens(worker: try reader.text(), manager: try reader.text())
            }
            return .request(number: number, try reader.controlRequest(), freshTokens: tokens, leader: leader)
        case .ask:
            let number = try reader.number()
            let leader = try reader.leaderClaim()
            return .ask(number: number, try reader.attachmentRequest(), leader: leader)
        case .answer:
            let number = try reader.number()
            return .answer(
                number: number,
                try reader.flag() ? .success(reader.controlResponse()) : .failure(reader.error()))
        case .refused: return .refused(number: try reader.number())
        case .witness: return .witness(try reader.witnessMessage())
        }
    }
}

extension PeerMessageCodec.Kind {
    package init(of message: PeerMessage) {
        switch message {
        case .raft: self = .raft
        case .toManager: self = .toManager
        case .toAgent: self = .toAgent
        case .relayToLeader: self = .relayToLeader
        case .relayToAgent: self = .relayToAgent
        case .request: self = .request
        case .ask: self = .ask
        case .answer: self = .answer
        case .refused: self = .refused
        case .witness: self = .witness
        case .withFields(let inner, _): self.init(of: inner)
        }
    }
}

/// A failure as bytes, for answers that are not a ``PeerMessage``.
package enum ErrorCodec {
    package static func encode(_ error: SwarmError) -> [UInt8] {
        var writer = WireWriter()
        writer.error(error)
        return writer.bytes
    }

    package static func decode(_ bytes: [UInt8]) throws(SwarmError) -> SwarmError {
        var reader = WireReader(bytes, "a peer's refusal")
        // A newer release may append fields.
        return try reader.error()
    }
}

extension WireWriter {
    fileprivate mutating func fields(_ fields: PeerFields) throws(SwarmError) {
        guard !fields.values.isEmpty else { return count(0) }
        try list(fields.values.sorted { $0.key < $1.key }) { writer, field throws(SwarmError) in
            writer.text(field.key)
            writer.blob(field.value.bytes)
        }
    }

    mutating func error(_ error: SwarmError) {
        text(error.code.rawValue)
        text(error.message)
        flag(error.cause != nil)
        if let cause = error.cause { text(cause) }
    }

    mutating func controlResponse(_ response: ControlResponse) {
        switch response {
        case .done: byte(0)
        case .created(let id, let warnings):
            byte(1)
            text(id)
            texts(warnings)
        }
    }
}

extension WireReader {
    fileprivate mutating func kind() throws(SwarmError) -> PeerMessageCodec.Kind {
        try readWireVersion()
        let code = try byte()
        guard let kind = PeerMessageCodec.Kind(rawValue: code) else {
            throw unknown("kind \(code)")
        }
        return kind
    }

    fileprivate mutating func fields() throws(SwarmError) -> PeerFields {
        let fields = try list(each: 3, max: PeerFields.maximumCount) { reader throws(SwarmError) in
            let name = try reader.text()
            guard let value = PackedValue(bytes: try reader.blob()) else {
                throw reader.damaged("a field is malformed")
            }
            return (name, value)
        }
        return fields.isEmpty ? PeerFields() : PeerFields(Dictionary(fields) { _, last in last })
    }

    mutating func error() throws(SwarmError) -> SwarmError {
        // A newer version may have codes that this one does not know.
        let code = SwarmError.Code(rawValue: try text()) ?? .unknown
        let message = try text()
        return SwarmError(
            code, message, cause: try optional { reader throws(SwarmError) in try reader.text() })
    }

    mutating func controlResponse() throws(SwarmError) -> ControlResponse {
        switch try byte() {
        case 0: return .done
        case 1:
            let id = try text()
            return .created(id, warnings: try texts())
        case let other: throw unknown("response \(other)")
        }
    }
}
