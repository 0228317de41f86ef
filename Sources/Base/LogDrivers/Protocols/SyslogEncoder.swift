import Ports
import SwarmCore

/// Syslog messages in the traditional local format, RFC 3164 or RFC 5424.
struct SyslogEncoder: MessageEncoder {
    let envelope: LogEnvelope
    let host: CollectorEncoder.Host
    let format: Collector.SyslogFormat
    let facility: Int
    let hasLengthPrefix: Bool

    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage? {
        guard !line.text.isEmpty else { return nil }
        let header = "<\(facility * 8 + line.severity)>" + header(at: line.time)
        // A newline in a tag would begin another message.
        let message = header.utf8.map { $0 == 0x0A ? 0x20 : $0 } + line.text + [0x0A]
        return CollectorMessage(packets: [hasLengthPrefix ? Array("\(message.count) ".utf8) + message : message])
    }

    private func header(at time: Timestamp) -> String {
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
        case .rfc5424, .rfc5424micro:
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
