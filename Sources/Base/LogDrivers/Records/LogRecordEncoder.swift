package import Ports
package import SwarmCore

/// Writes the records of a log file. Each record is one line of the file.
package struct LogRecordEncoder: Sendable {
    package enum Format: Sendable {
        /// Docker's `json-file`: `{"log":"text\n","stream":"stdout","attrs":{…},"time":"…"}`.
        case json(attributes: [String: String])
        /// `<nanoseconds> <stream> <F|P> <text>`, which keeps every byte of the text.
        case text
    }

    private static let head = Array(#"{"log":""#.utf8)
    private static let tail = Array("Z\"}\n".utf8)

    private let isJSON: Bool
    private let attributes: String
    /// Everything between the text and the fraction of the time. It is rebuilt when `middleKey` changes.
    private var middle: [UInt8] = []
    private var middleKey: (second: Int64, stream: LogLine.Stream, isPartial: Bool) = (.min, .system, false)

    package init(_ format: Format) {
        switch format {
        case .text: (isJSON, attributes) = (false, "")
        case .json(let pairs):
            (isJSON, attributes) = (
                true, pairs.isEmpty ? "" : #","attrs":{\#(JSONString.members(pairs, style: .log))}"#
            )
        }
    }

    /// `text` has no newline. `isPartial` means that none followed it.
    package mutating func append(
        _ text: ArraySlice<UInt8>, stream: LogLine.Stream, time: Timestamp, isPartial: Bool, to output: inout [UInt8]
    ) {
        let key = (second: isJSON ? time.seconds : 0, stream: stream, isPartial: isPartial)
        if key != middleKey {
            (middleKey, middle) = (key, makeMiddle(stream: stream, time: time, isPartial: isPartial))
        }
        guard isJSON else {
            output.appendDecimal(max(time.nanoseconds, 0))
            output.append(contentsOf: middle)
            output.append(contentsOf: text)
            return output.append(UInt8(ascii: "\n"))
        }
        output.append(contentsOf: Self.head)
        JSONString.escape(text.span, style: .logFile, to: &output)
        output.append(contentsOf: middle)
        output.appendFraction(time.fraction, digits: 9)
        output.append(contentsOf: Self.tail)
    }

    private func makeMiddle(stream: LogLine.Stream, time: Timestamp, isPartial: Bool) -> [UInt8] {
        guard isJSON else { return Array(" \(stream.rawValue) \(isPartial ? "P" : "F") ".utf8) }
        let (newline, second) = (isPartial ? "" : #"\n"#, time.description.prefix(19))
        return Array(#"\#(newline)","stream":"\#(stream.name)"\#(attributes),"time":"\#(second)"#.utf8)
    }
}

extension LogLine.Stream {
    var name: String { self == .stderr ? "stderr" : "stdout" }
}

extension JSONString.Style {
    /// Docker's escapes in GELF messages and in what describes a log.
    package static let log = Self(escapesMarkup: true, escapesSeparators: true)
    /// In the text of a `json-file` record, Docker writes a tab as `\u0009`.
    static let logFile = Self(lettered: "\n\r", escapesMarkup: true, escapesSeparators: true)
}
