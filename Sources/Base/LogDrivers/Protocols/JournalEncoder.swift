import Ports
import SwarmCore

/// Entries in the native protocol of systemd's journal.
struct JournalEncoder: MessageEncoder {
    private let envelope: LogEnvelope
    private var sharedFields: [UInt8] = []

    init(envelope: LogEnvelope) {
        self.envelope = envelope
        var fields = [
            "CONTAINER_ID": String(envelope.containerID.prefix(12)), "CONTAINER_ID_FULL": envelope.containerID,
            "CONTAINER_NAME": envelope.name, "CONTAINER_TAG": envelope.tag, "IMAGE_NAME": envelope.imageName,
            "SYSLOG_IDENTIFIER": envelope.tag,
        ]
        for (key, value) in envelope.attributes.sorted(by: <) { fields[Self.fieldName(key)] = value }
        for (name, value) in fields.sorted(by: <) where !name.isEmpty {
            Self.append(name, value.utf8, to: &sharedFields)
        }
    }

    func encode(_ line: LogLine, fragment: FragmentCounter.Fragment?) -> CollectorMessage? {
        var entry: [UInt8] = []
        Self.append("PRIORITY", String(line.severity).utf8, to: &entry)
        Self.append("MESSAGE", line.text, to: &entry)
        // The journal's own time is that of arrival, which is later for a replayed line.
        Self.append("SYSLOG_TIMESTAMP", line.time.description.utf8, to: &entry)
        if let fragment {
            Self.append("CONTAINER_PARTIAL_ID", envelope.identifier(at: fragment.start, digits: 64).utf8, to: &entry)
            Self.append("CONTAINER_PARTIAL_ORDINAL", String(fragment.ordinal).utf8, to: &entry)
            Self.append("CONTAINER_PARTIAL_LAST", String(fragment.isLast).utf8, to: &entry)
            if !fragment.isLast { Self.append("CONTAINER_PARTIAL_MESSAGE", "true".utf8, to: &entry) }
        }
        return CollectorMessage(packets: [entry + sharedFields])
    }

    /// Field names have capital letters, digits and underscores, and do not begin with an underscore.
    private static func fieldName(_ key: String) -> String {
        let name = key.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0.uppercased() : "_" }.joined()
        return String(name.drop { $0 == "_" })
    }

    private static func append(_ name: String, _ value: some Collection<UInt8>, to entry: inout [UInt8]) {
        entry += name.utf8
        if value.contains(0x0A) {
            entry.append(0x0A)
            for shift in stride(from: 0, to: 64, by: 8) {
                entry.append(UInt8(truncatingIfNeeded: value.count >> shift))
            }
        } else {
            entry.append(UInt8(ascii: "="))
        }
        entry += value
        entry.append(0x0A)
    }
}
