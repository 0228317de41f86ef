package import SwarmCore
import SwarmModel

/// Formats an entry as one line of logfmt or JSON.
///
/// Values may hold users' text. No value can end the line, add a field or control a terminal.
package struct LogEncoder: Sendable {
    package enum Format: String, Sendable, CaseIterable {
        case logfmt, json
    }

    /// The limit for one value after escaping. It keeps every line below journald's limit of 48 KiB.
    package static let maximumValueBytes = 2048
    private static let reservedKeys: Set<String> = ["time", "level", "msg"]

    private let format: Format
    private let hasPriorityPrefix: Bool

    /// With `hasPriorityPrefix`, a line begins with its syslog priority, as in `<4>`. journald reads and removes it.
    package init(_ format: Format, hasPriorityPrefix: Bool = false) {
        (self.format, self.hasPriorityPrefix) = (format, hasPriorityPrefix)
    }

    /// The line, with its line feed.
    package func encode(_ entry: LogEntry, at time: Timestamp) -> String {
        var pairs: [(key: String, value: String)] = [
            ("time", time.descriptionWithFixedFraction), ("level", entry.level.rawValue), ("msg", entry.message),
        ]
        pairs += entry.fields.sorted { $0.key < $1.key }.map { (Self.safeKey($0.key), $0.value) }
        let texts: [String] = pairs.map { key, value in
            let text = Self.escaped(Redaction.text(value))
            if format == .json { return "\"\(key)\":\"\(text)\"" }
            let isBare =
                !text.isEmpty && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !"=\\".utf8.contains($0) }
            return isBare ? "\(key)=\(text)" : "\(key)=\"\(text)\""
        }
        let prefix = hasPriorityPrefix ? "<\(entry.level.syslogPriority)>" : ""
        return prefix + (format == .json ? "{\(texts.joined(separator: ","))}" : texts.joined(separator: " ")) + "\n"
    }

    private static func safeKey(_ key: String) -> String {
        let name = String(key.map { $0.isASCII && ($0.isLetter || $0.isNumber || ".-".contains($0)) ? $0 : "_" })
        return name.isEmpty || reservedKeys.contains(name) ? "_" + name : name
    }

    /// JSON's escapes, which logfmt parsers also read.
    private static func escaped(_ text: String) -> String {
        var result: [UInt8] = []
        for scalar in text.unicodeScalars {
            let count: Int = result.count
            switch scalar.value {
            // Also control characters, Unicode's line separators, and the characters that change the direction of text.
            case 0x22, 0x5C, 0..<0x20, 0x7F...0x9F, 0x061C, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069:
                JSONString.appendEscape(of: UInt16(scalar.value), to: &result)
            default: UTF8.encode(scalar) { result.append($0) }
            }
            if result.count > maximumValueBytes { return String(decoding: result[..<count], as: UTF8.self) + "..." }
        }
        return String(decoding: result, as: UTF8.self)
    }
}
