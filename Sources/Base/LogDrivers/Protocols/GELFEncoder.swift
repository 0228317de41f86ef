import Ports
import SwarmCore

/// Messages in GELF 1.1: ended by a zero byte on TCP, compressed and chunked on UDP.
struct GELFEncoder: MessageEncoder {
    private static let datagramBytesMax = 1420
    private static let chunkHeaderBytes = 12
    private static let chunksMax = 128

    private let host: CollectorEncoder.Host
    private let usesDatagrams: Bool
    private let compression: LogCompression?
    private let head: [UInt8]
    private let tail: [UInt8]
    /// Keeps the message IDs of two containers apart when they write in the same nanosecond.
    private let salt: Int64

    init(envelope: LogEnvelope, host: CollectorEncoder.Host, usesDatagrams: Bool, compression: LogCompression?) {
        (self.host, self.usesDatagrams, self.compression) = (host, usesDatagrams, compression)
        var fields = [
            "_container_id": envelope.containerID, "_container_name": envelope.name, "_image_id": envelope.imageID,
            "_image_name": envelope.imageName, "_command": envelope.command, "_tag": envelope.tag,
            "_created": envelope.createdAt.description,
        ]
        for (key, value) in envelope.attributes { fields[key.hasPrefix("_") ? key : "_" + key] = value }
        let host: String = JSONString.quoted(envelope.hostname, style: .log)
        head = Array(#"{"version":"1.1","host":\#(host),"short_message":""#.utf8)
        tail = Array(",\(JSONString.members(fields, style: .log))}".utf8)
        salt = Int64(envelope.containerID.prefix(15), radix: 16) ?? 0
    }

    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage? {
        guard !line.text.isEmpty else { return nil }
        var message = head
        JSONString.escape(line.text.span, style: .log, to: &message)
        message += #"","timestamp":\#(line.time.seconds)"#.utf8
        message.appendFraction(line.time.fraction / 1_000_000, digits: 3)
        message += #","level":\#(line.severity)"#.utf8
        message += tail
        guard usesDatagrams else { return CollectorMessage(packets: [message + [0]]) }
        // Receivers recognize the compression by its first bytes, so they also accept a message without.
        let payload = compression.flatMap { host.compress(message, $0) } ?? message
        return CollectorMessage(packets: Self.datagrams(payload, id: line.time.nanoseconds ^ salt))
    }

    private static func datagrams(_ payload: [UInt8], id: Int64) -> [[UInt8]] {
        guard payload.count > datagramBytesMax else { return [payload] }
        let size = datagramBytesMax - chunkHeaderBytes
        let count = (payload.count + size - 1) / size
        guard count <= chunksMax else { return [] }
        var header: [UInt8] = [0x1E, 0x0F]
        header.appendBigEndian(id, bytes: 8)
        return (0..<count).map { index in
            let numbers = [UInt8(index), UInt8(count)]
            return header + numbers + payload.dropFirst(index * size).prefix(size)
        }
    }
}
