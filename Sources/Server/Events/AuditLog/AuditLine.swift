import SwarmCore

/// A record as one line of JSON.
///
/// Every manager writes a line for every change, so lines are written without an encoder. The time and the position
/// come first, where they can be read without decoding the rest.
package struct AuditLine {
    /// Longer text is cut, and ends with an ellipsis.
    package static let textBytesMax = 256
    package static let reasonBytesMax = 1024
    package static let fieldsMax = 16

    var time: Timestamp
    var position: AuditPosition
    /// With the newline.
    var bytes: ArraySlice<UInt8>

    private static let newline = UInt8(ascii: "\n")
    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")

    // MARK: Writing

    package static func append(_ record: AuditRecord, to output: inout [UInt8]) {
        output.put(#"{"Time":""#)
        output.put(record.time.descriptionWithFixedFraction)
        output.put(#"","ID":""#)
        output.put(record.position.stream)
        output.put(":")
        output.put(String(record.position.sequence))
        output.put("\"")
        if record.position.after != record.position.sequence - 1 { output.put(#","After":\#(record.position.after)"#) }
        output.member(#","Actor":""#, record.actor)
        output.member(#","TokenID":""#, record.tokenID)
        output.member(#","Role":""#, record.role)
        output.member(#","Client":""#, record.client)
        output.member(#","Node":""#, record.node)
        output.member(#","NodeID":""#, record.nodeID)
        output.member(#","Action":""#, record.action)
        output.member(#","Kind":""#, record.object.kind)
        output.member(#","Name":""#, record.object.name)
        output.member(#","ObjectID":""#, record.object.id)
        output.member(#","Stack":""#, record.object.stack)
        output.member(#","Detail":""#, record.object.detail)
        if !record.fields.isEmpty {
            let isCut = record.fields.count > fieldsMax
            let fields = isCut ? record.fields.prefix(fieldsMax - 1) + ["…"] : record.fields[...]
            output.put(#","Fields":["#)
            for (index, field) in fields.enumerated() {
                output.member(index == 0 ? "\"" : ",\"", field.isEmpty ? "." : field)
            }
            output.put("]")
        }
        output.member(#","Result":""#, record.result.rawValue)
        if record.status != 0 { output.put(#","Status":\#(record.status)"#) }
        output.member(#","Reason":""#, record.reason, limit: reasonBytesMax)
        if record.count != 1 { output.put(#","Count":\#(record.count)"#) }
        output.put("}\n")
    }

    /// Appends the content of a JSON string, in at most `limit` bytes. Whatever a terminal or a log shipper could
    /// take for a command or the end of a line is escaped.
    static func escape(_ text: String, limit: Int, to output: inout [UInt8]) {
        let isPlain = text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F && $0 != quote && $0 != backslash }
        if isPlain, text.utf8.count <= limit { return output.append(contentsOf: text.utf8) }
        let (start, ellipsis) = (output.count, "…".utf8)
        var cut = start
        for scalar in text.unicodeScalars {
            switch scalar.value {
            case UInt32(quote), UInt32(backslash): output += [backslash, UInt8(scalar.value)]
            case UInt32(newline): output += #"\n"#.utf8
            case ..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069:
                output += (#"\u"# + Identifier.hexadecimal(UInt64(scalar.value)).suffix(4)).utf8
            default: output += scalar.utf8
            }
            if output.count - start + ellipsis.count <= limit { cut = output.count }
            guard output.count - start <= limit else { return output.replaceSubrange(cut..., with: ellipsis) }
        }
    }

    // MARK: Reading

    /// The complete lines that begin as a record does. What a crash has torn is left out.
    static func lines(in bytes: [UInt8]) -> [AuditLine] {
        var (lines, rest, scanner) = ([AuditLine](), bytes[...], Scanner())
        while let end = rest.firstIndex(of: newline) {
            if let line = scanner.read(rest[...end]) { lines.append(line) }
            rest = rest[(end + 1)...]
        }
        return lines
    }

    static func isStreamName(_ name: some Collection<UInt8>) -> Bool {
        (1...64).contains(name.count)
            && name.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != quote && $0 != backslash && $0 != UInt8(ascii: ":") }
    }

    /// Orders records by time, and those of one moment by position.
    static func precedes(_ left: AuditLine, _ right: AuditLine) -> Bool {
        (left.time, left.position.stream, left.position.sequence)
            < (right.time, right.position.stream, right.position.sequence)
    }

    /// Reads the start of lines. It remembers the last date and stream, which most lines share.
    private struct Scanner {
        private var rest: ArraySlice<UInt8> = []
        private var day: (text: ArraySlice<UInt8>, start: Timestamp)?
        private var stream: (text: ArraySlice<UInt8>, name: String)?

        mutating func read(_ line: ArraySlice<UInt8>) -> AuditLine? {
            rest = line
            guard line.dropLast().last == UInt8(ascii: "}"), skip(#"{"Time":""#), let time = readTime(),
                skip(#"Z","ID":""#), let stream = readStream(), skip(":"), let sequence = readNumber(), skip("\"")
            else { return nil }
            let after = skip(#","After":"#) ? readNumber() : nil
            let position = AuditPosition(stream: stream, sequence: sequence, after: after)
            return AuditLine(time: time, position: position, bytes: line)
        }

        private mutating func readTime() -> Timestamp? {
            let date = rest.prefix(10)
            rest = rest.dropFirst(10)
            if day?.text != date {
                day = Timestamp(String(decoding: date, as: UTF8.self) + "T00:00:00Z").map { (date, $0) }
            }
            guard let day, skip("T"), let hour = readNumber(), hour < 24, skip(":"), let minute = readNumber(),
                minute < 60, skip(":"), let second = readNumber(), second < 60, skip("."),
                let fraction = readNumber(), fraction < 1_000_000_000
            else { return nil }
            return day.start + .nanoseconds(Int64(((hour * 60 + minute) * 60 + second) * 1_000_000_000 + fraction))
        }

        private mutating func readStream() -> String? {
            let text = rest.prefix { $0 != UInt8(ascii: ":") }
            rest = rest.dropFirst(text.count)
            if stream?.text != text {
                stream = isStreamName(text) ? (text, String(decoding: text, as: UTF8.self)) : nil
            }
            return stream?.name
        }

        private mutating func readNumber() -> UInt64? {
            var number: UInt64?
            while let byte = rest.first, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) {
                guard number ?? 0 < UInt64.max / 10 else { return nil }
                number = (number ?? 0) * 10 + UInt64(byte - UInt8(ascii: "0"))
                rest = rest.dropFirst()
            }
            return number
        }

        private mutating func skip(_ text: String) -> Bool {
            guard rest.starts(with: text.utf8) else { return false }
            rest = rest.dropFirst(text.utf8.count)
            return true
        }
    }
}

/// Swift 6.3 miscompiles these as local functions that capture the output: callers then do not see what was appended.
extension [UInt8] {
    fileprivate mutating func put(_ text: String) { append(contentsOf: text.utf8) }

    /// Appends `start`, the text and a closing quotation mark, unless the text is empty.
    fileprivate mutating func member(_ start: String, _ text: String, limit: Int = AuditLine.textBytesMax) {
        guard !text.isEmpty else { return }
        put(start)
        AuditLine.escape(text, limit: limit, to: &self)
        put("\"")
    }
}
