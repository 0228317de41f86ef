/// A header block in the ustar layout (IEEE 1003.1-2017, pax).
struct TarBlock {
    static let size = 512

    struct Field {
        let range: Range<Int>

        static let name = Field(range: 0..<100)
        static let mode = Field(range: 100..<108)
        static let uid = Field(range: 108..<116)
        static let gid = Field(range: 116..<124)
        static let size = Field(range: 124..<136)
        static let modified = Field(range: 136..<148)
        static let checksum = Field(range: 148..<156)
        static let target = Field(range: 157..<257)
        static let magic = Field(range: 257..<262)
        static let version = Field(range: 263..<265)
        static let prefix = Field(range: 345..<500)
    }

    var bytes = [UInt8](repeating: 0, count: size)

    var type: UInt8 {
        get { bytes[156] }
        set { bytes[156] = newValue }
    }

    /// Ends with Docker's message, which scripts may match on.
    static var invalid: SwarmError {
        SwarmError(.invalidArgument, "the archive is not a tar file: archive/tar: invalid tar header")
    }

    /// The sum of all bytes, with the checksum field counted as spaces.
    var expectedChecksum: Int64 {
        bytes.indices.reduce(0) { $0 + (Field.checksum.range.contains($1) ? 0x20 : Int64(bytes[$1])) }
    }

    func text(_ field: Field) -> String { String(decoding: bytes[field.range].prefix { $0 != 0 }, as: UTF8.self) }

    /// Reads octal digits, or GNU's signed base 256 if the first bit is set.
    func number(_ field: Field) throws(SwarmError) -> Int64 {
        let raw = bytes[field.range]
        if let first = raw.first, first & 0x80 != 0 {
            var value = Int64(Int8(bitPattern: first << 1) >> 1)
            for byte in raw.dropFirst() {
                guard value.magnitude < 1 << 55 else { throw Self.invalid }
                value = value << 8 | Int64(byte)
            }
            return value
        }
        func isFiller(_ byte: UInt8) -> Bool { byte == 0 || byte == 0x20 }
        var value: Int64 = 0
        for digit in raw.drop(while: isFiller).prefix(while: { !isFiller($0) }) {
            guard (0x30...0x37).contains(digit) else { throw Self.invalid }
            value = value << 3 | Int64(digit - 0x30)
        }
        return value
    }

    /// Truncates a text that does not fit.
    mutating func set(_ field: Field, _ text: String) {
        for (index, byte) in zip(field.range, text.utf8) { bytes[index] = byte }
    }

    /// Writes octal digits, or GNU's base 256 if they do not fit. A negative value is written as 0.
    mutating func set(_ field: Field, _ value: Int64) {
        let digits = String(max(0, value), radix: 8)
        let zeros = field.range.count - 1 - digits.utf8.count
        guard zeros < 0 else { return set(field, String(repeating: "0", count: zeros) + digits) }
        for (place, index) in field.range.reversed().enumerated() {
            bytes[index] = UInt8(truncatingIfNeeded: value >> (8 * place))
        }
        bytes[field.range.lowerBound] = 0x80
    }

    mutating func setChecksum() {
        let digits = String(expectedChecksum, radix: 8)
        set(.checksum, String(repeating: "0", count: 6 - digits.utf8.count) + digits + "\0 ")
    }
}
