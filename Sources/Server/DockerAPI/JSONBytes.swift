import SwarmCore

/// JSON in the making: tokens, one after another.
struct JSONBytes {
    private(set) var bytes: [UInt8] = []
    /// The day of the last time that was written, and its words: the times of a list are near each other.
    private var day: (number: Int64, words: [UInt8]) = (-1, [])

    /// Forgets what was written, and keeps its room.
    mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }

    mutating func write(ascii byte: Unicode.Scalar) { bytes.append(UInt8(ascii: byte)) }
    mutating func write(raw text: some Sequence<UInt8>) { bytes.append(contentsOf: text) }
    mutating func writeNull() { bytes.append(contentsOf: "null".utf8) }
    mutating func write(_ flag: Bool) { bytes.append(contentsOf: (flag ? "true" : "false").utf8) }

    /// Makes place for the next member or element of the innermost container.
    mutating func separate() {
        guard let last = bytes.last, last != UInt8(ascii: "{"), last != UInt8(ascii: "[") else { return }
        bytes.append(UInt8(ascii: ","))
    }

    /// The next member's name, for which nothing has to be escaped.
    mutating func name(_ name: StaticString) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        name.withUTF8Buffer { unsafe bytes.append(contentsOf: $0) }
        bytes.append(UInt8(ascii: "\""))
        bytes.append(UInt8(ascii: ":"))
    }

    mutating func write(_ string: String) { JSONString.append(string, to: &bytes) }
    mutating func write(json value: JSONValue) { value.write(to: &bytes) }

    mutating func write(_ number: some BinaryInteger) {
        guard let natural = UInt64(exactly: number) else { return bytes.append(contentsOf: "\(number)".utf8) }
        writeDigits(natural)
    }

    private mutating func writeDigits(_ number: UInt64) {
        if number >= 10 { writeDigits(number / 10) }
        bytes.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: number % 10))
    }

    mutating func write(_ number: Double) throws {
        guard number.isFinite else {
            throw EncodingError.invalidValue(
                number, .init(codingPath: [], debugDescription: "JSON has no number for \(number)"))
        }
        let isWhole = number == number.rounded() && number.magnitude < 1e15
        bytes.append(contentsOf: (isWhole ? "\(Int64(number))" : "\(number)").utf8)
    }

    mutating func write(_ list: [String]) {
        bytes.append(UInt8(ascii: "["))
        for string in list {
            separate()
            write(string)
        }
        bytes.append(UInt8(ascii: "]"))
    }

    /// By name, as Go does.
    mutating func write(_ map: [String: String]) {
        bytes.append(UInt8(ascii: "{"))
        for (name, value) in map.isEmpty ? [] : map.sorted(by: { $0.key < $1.key }) {
            separate()
            write(name)
            bytes.append(UInt8(ascii: ":"))
            write(value)
        }
        bytes.append(UInt8(ascii: "}"))
    }

    /// The same as the time's description, which takes several times as long.
    mutating func write(_ time: Timestamp) {
        // Nothing of ours happened before 1970; Go's zero time did.
        guard time.nanoseconds >= 0 else { return write(time.description) }
        let (second, fraction) = time.nanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
        let (number, secondOfDay) = second.quotientAndRemainder(dividingBy: 86_400)
        if day.number != number { day = (number, Array(time.description.utf8.prefix(10))) }
        bytes.append(UInt8(ascii: "\""))
        bytes.append(contentsOf: day.words)
        write("T", secondOfDay / 3600)
        write(":", secondOfDay / 60 % 60)
        write(":", secondOfDay % 60)
        bytes.appendFraction(fraction, digits: 9)
        bytes.append(UInt8(ascii: "Z"))
        bytes.append(UInt8(ascii: "\""))
    }

    private mutating func write(_ mark: Unicode.Scalar, _ twoDigits: Int64) {
        bytes.append(UInt8(ascii: mark))
        bytes.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: twoDigits / 10))
        bytes.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: twoDigits % 10))
    }
}

extension JSONBytes {
    mutating func member(_ name: StaticString, _ value: String) {
        self.name(name)
        write(value)
    }
    mutating func member(_ name: StaticString, _ value: some BinaryInteger) {
        self.name(name)
        write(value)
    }
    mutating func member(_ name: StaticString, _ value: Timestamp) {
        self.name(name)
        write(value)
    }
    mutating func member(_ name: StaticString, _ list: [String]) {
        self.name(name)
        write(list)
    }
    mutating func member(_ name: StaticString, _ map: [String: String]) {
        self.name(name)
        write(map)
    }
}
