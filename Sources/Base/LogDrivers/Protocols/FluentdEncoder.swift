import Ports
import SwarmCore

/// Events in the message mode of Fluentd's forward protocol: the MessagePack array `[tag, time, record, options]`.
struct FluentdEncoder: MessageEncoder {
    private let envelope: LogEnvelope
    private let hasNanoseconds: Bool
    private let requestsAcknowledgement: Bool
    private let sharedFields: [String: String]
    private var packedSharedFields: [UInt8] = []

    init(envelope: LogEnvelope, hasNanoseconds: Bool, requestsAcknowledgement: Bool) {
        (self.envelope, self.hasNanoseconds) = (envelope, hasNanoseconds)
        self.requestsAcknowledgement = requestsAcknowledgement
        sharedFields = ["container_id": envelope.containerID, "container_name": "/" + envelope.name]
            .merging(envelope.attributes) { $1 }
        for (key, value) in sharedFields.sorted(by: <) {
            packedSharedFields.packString(key.utf8)
            packedSharedFields.packString(value.utf8)
        }
    }

    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage? {
        var fields = [("log", line.text), ("source", Array(line.stream.name.utf8))]
        if let fragment {
            fields += [
                ("partial_id", envelope.identifier(at: fragment.start, digits: 64)),
                ("partial_last", String(fragment.isLast)), ("partial_message", "true"),
                ("partial_ordinal", String(fragment.ordinal)),
            ].map { ($0, Array($1.utf8)) }
        }
        fields.removeAll { sharedFields[$0.0] != nil }

        var event: [UInt8] = [0x94]
        event.packString(envelope.tag.utf8)
        packTime(line.time, to: &event)
        event.packMapHeader(count: sharedFields.count + fields.count)
        event += packedSharedFields
        for (key, value) in fields {
            event.packString(key.utf8)
            event.packString(value)
        }
        event.packMapHeader(count: requestsAcknowledgement ? 1 : 0)
        guard requestsAcknowledgement else { return CollectorMessage(packets: [event]) }
        let chunk = Array(envelope.identifier(at: line.time.nanoseconds, digits: 24).utf8)
        event.packString("chunk".utf8)
        event.packString(chunk)
        return CollectorMessage(packets: [event], acknowledgement: chunk)
    }

    private func packTime(_ time: Timestamp, to event: inout [UInt8]) {
        if hasNanoseconds {
            // The extension type 0 with eight bytes.
            event += [0xD7, 0]
            event.appendBigEndian(time.seconds, bytes: 4)
            event.appendBigEndian(time.fraction, bytes: 4)
        } else {
            let isShort = Int32(exactly: time.seconds) != nil
            event.append(isShort ? 0xD2 : 0xD3)
            event.appendBigEndian(time.seconds, bytes: isShort ? 4 : 8)
        }
    }
}

extension [UInt8] {
    mutating func appendBigEndian(_ number: some FixedWidthInteger, bytes: Int) {
        for index in (0..<bytes).reversed() { append(UInt8(truncatingIfNeeded: number >> (8 * index))) }
    }

    fileprivate mutating func packString(_ text: some Collection<UInt8>) {
        let (marker, bytes): (UInt8, Int) =
            switch text.count {
            case ..<32: (0xA0 | UInt8(text.count), 0)
            case ..<256: (0xD9, 1)
            case ..<65_536: (0xDA, 2)
            default: (0xDB, 4)
            }
        append(marker)
        appendBigEndian(text.count, bytes: bytes)
        append(contentsOf: text)
    }

    fileprivate mutating func packMapHeader(count: Int) {
        guard count >= 16 else { return append(0x80 | UInt8(count)) }
        append(count < 65_536 ? 0xDE : 0xDF)
        appendBigEndian(count, bytes: count < 65_536 ? 2 : 4)
    }
}
