package import Ports
import SwarmCore

/// Reads the records of both formats of ``LogRecordEncoder``.
package struct LogRecordParser: Sendable {
    private static let head = Array(#"{"log":""#.utf8)
    private static let standardOutput = Array(#","stream":"stdout""#.utf8)
    private static let standardError = Array(#","stream":"stderr""#.utf8)
    private static let tail = Array(#"Z"}"#.utf8)
    /// The length of `2006-01-02T15:04:05`.
    private static let secondBytes = 19

    /// Neighbouring records mostly share their second, so the last one is cached.
    private var secondText: [UInt8] = []
    private var second = Timestamp.zero

    package init() {}

    /// Parses a record without its newline. Nil if the record is corrupt.
    package mutating func parse(_ record: ArraySlice<UInt8>) -> LogLine? {
        record.starts(with: Self.head) ? parseJSON(record.dropFirst(Self.head.count)) : Self.parseText(record)
    }

    private mutating func parseJSON(_ members: ArraySlice<UInt8>) -> LogLine? {
        var rest = members
        var text: [UInt8] = []
        text.reserveCapacity(rest.count)
        guard JSONString.unescape(&rest, into: &text), rest.suffix(Self.tail.count).elementsEqual(Self.tail) else {
            return nil
        }
        let isOutput = rest.starts(with: Self.standardOutput)
        rest = rest.dropLast(Self.tail.count)
        guard isOutput || rest.starts(with: Self.standardError), let quote = rest.lastIndex(of: UInt8(ascii: "\"")),
            let time = time(rest[(quote + 1)...])
        else { return nil }
        let isPartial = text.last != UInt8(ascii: "\n")
        if !isPartial { text.removeLast() }
        return LogLine(time: time, stream: isOutput ? .stdout : .stderr, text: text, isPartial: isPartial)
    }

    private mutating func time(_ text: ArraySlice<UInt8>) -> Timestamp? {
        let (whole, digits) = (text.prefix(Self.secondBytes), text.dropFirst(Self.secondBytes + 1))
        guard whole.count == Self.secondBytes, digits.count <= 9, var fraction = Self.number(digits) else { return nil }
        if !whole.elementsEqual(secondText) {
            guard let parsed = Timestamp(String(decoding: whole, as: UTF8.self) + "Z") else { return nil }
            (secondText, second) = (Array(whole), parsed)
        }
        for _ in digits.count..<9 { fraction *= 10 }
        return Timestamp(nanoseconds: second.nanoseconds.saturatingAdd(fraction))
    }

    private static func parseText(_ record: ArraySlice<UInt8>) -> LogLine? {
        let space = UInt8(ascii: " ")
        guard let first = record.firstIndex(of: space), (1...19).contains(first - record.startIndex),
            record.endIndex - first >= 5, record[first + 2] == space, record[first + 4] == space,
            let time = number(record[..<first]),
            let stream = LogLine.Stream(rawValue: record[first + 1] &- UInt8(ascii: "0"))
        else { return nil }
        return LogLine(
            time: Timestamp(nanoseconds: time), stream: stream, text: Array(record[(first + 5)...]),
            isPartial: record[first + 3] == UInt8(ascii: "P"))
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> Int64? {
        var value: Int64 = 0
        for digit in digits {
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(digit) else { return nil }
            value = value &* 10 &+ Int64(digit - UInt8(ascii: "0"))
        }
        return value
    }
}
