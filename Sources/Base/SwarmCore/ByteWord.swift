/// Eight bytes that are tested at once, which makes searches in text faster.
package struct ByteWord {
    private static let lowBits: UInt64 = 0x0101_0101_0101_0101
    private static let highBits: UInt64 = 0x8080_8080_8080_8080

    private var bits: UInt64 = 0

    // In each of these masks, the lowest set bit is in the first byte that matches. Higher bits mean nothing.
    var nonASCII: UInt64 { bits & Self.highBits }
    func below(_ limit: UInt8) -> UInt64 { (bits &- Self.lowBits &* UInt64(limit)) & ~bits & Self.highBits }
    func equal(to character: Unicode.Scalar) -> UInt64 {
        ByteWord(bits: bits ^ (Self.lowBits &* UInt64(character.value))).below(1)
    }

    /// The index of the first such ASCII character, or the end index.
    package static func firstIndex(of character: Unicode.Scalar, in text: ArraySlice<UInt8>) -> Int {
        text.startIndex + firstIndex(in: text.span, from: 0) { $0.equal(to: character) }
    }

    /// The index of the first byte from `start` on that `mask` marks, or the end index.
    @inline(__always)
    static func firstIndex(in bytes: Span<UInt8>, from start: Int, where mask: (ByteWord) -> UInt64) -> Int {
        var offset: Int = start
        while offset < bytes.count {
            var word: ByteWord = ByteWord()
            if bytes.count - offset >= 8 {
                word.bits = unsafe bytes.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian
            } else {
                for index in offset..<bytes.count { word.bits |= UInt64(bytes[index]) &<< (8 &* (index - offset)) }
            }
            let found: UInt64 = mask(word)
            if found != 0 { return min(offset + found.trailingZeroBitCount / 8, bytes.count) }
            offset += 8
        }
        return bytes.count
    }
}
