import Ports
import SwarmCore

/// Syslog messages in the traditional local format, RFC 3164 or RFC 5424, which the format `swarm` extends.
struct SyslogEncoder: MessageEncoder {
    let envelope: LogEnvelope
    let host: CollectorEncoder.Host
    let format: Collector.SyslogFormat
    let facility: Int
    let hasLengthPrefix: Bool
    /// The envelope's, which are the same for each line.
    let swarmFields: String

    /// Collectors turn a message that begins with one of these into fields, which could replace the task's names.
    private static let cookies: [[UInt8]] = [Array("@cee:".utf8), Array("CEF:".utf8)]
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage? {
        guard !line.text.isEmpty else { return nil }
        let header = "<\(facility * 8 + line.severity)>" + header(at: line.time)
        var message: [UInt8] = Array(header.utf8)
        if format == .swarm {
            // A collector may skip spaces and a byte order mark first.
            let start = line.text.drop { $0 <= 0x20 || $0 >= 0x80 }
            if Self.cookies.contains(where: { start.starts(with: $0) }) { message.append(UInt8(ascii: "\\")) }
        } else {
            // A newline in a tag would begin another message.
            message = message.map { $0 == 0x0A ? 0x20 : $0 }
        }
        message += line.text
        if format != .swarm || !hasLengthPrefix { message.append(0x0A) }
        return CollectorMessage(packets: [hasLengthPrefix ? Array("\(message.count) ".utf8) + message : message])
    }

    private func header(at time: Timestamp) -> String {
        if format == .swarm {
            return "1 " + String(decoding: time.descriptionWithFixedFraction.utf8.prefix(26), as: UTF8.self) + "Z"
                + swarmFields
        }
        let offset = host.secondsEastOfUTC(time.seconds)
        // 2006-01-02T15:04:05.000000000Z
        let local = Array((time + .seconds(offset)).descriptionWithFixedFraction.utf8)
        func text(_ range: Range<Int>) -> String { String(decoding: local[range], as: UTF8.self) }
        let (tag, process) = (envelope.tag, host.processID)
        switch format {
        case .unix, .rfc3164:
            let month = Self.months[(Int(text(5..<7)) ?? 1) - 1]
            let day = local[8] == UInt8(ascii: "0") ? " " + text(9..<10) : text(8..<10)
            let hostname = format == .unix ? "" : envelope.hostname + " "
            return "\(month) \(day) \(text(11..<19)) \(hostname)\(tag)[\(process)]: "
        case .rfc5424, .rfc5424micro, .swarm:
            let stamp = text(0..<(format == .rfc5424 ? 19 : 26)) + Self.zone(offset)
            return "1 \(stamp) \(envelope.hostname) \(tag) \(process) \(tag) - "
        }
    }

    private static func zone(_ offset: Int) -> String {
        guard offset != 0 else { return "Z" }
        let minutes = abs(offset) / 60
        return (offset < 0 ? "-" : "+") + "\(minutes / 600)\(minutes / 60 % 10):\(minutes % 60 / 10)\(minutes % 10)"
    }
}
