/// A substring search that tests 16 positions at a time for the pattern's first, middle and last bytes.
struct BytePattern: Sendable {
    private typealias Vector = SIMD16<UInt8>

    /// A byte matches if it equals either spelling.
    private let lower: [UInt8]
    private let upper: [UInt8]

    init(_ bytes: [UInt8], ignoresCase: Bool) {
        let letters: ClosedRange<UInt8> = UInt8(ascii: "a")...UInt8(ascii: "z")
        lower = bytes.map { ignoresCase && letters.contains($0 | 0x20) ? $0 | 0x20 : $0 }
        upper = lower.map { ignoresCase && letters.contains($0) ? $0 - 0x20 : $0 }
    }

    func firstIndex(in text: ArraySlice<UInt8>) -> Int? {
        guard !lower.isEmpty else { return text.indices.first }
        return unsafe text.withUnsafeBytes { unsafe firstOffset(in: $0) }.map { text.startIndex + $0 }
    }

    private func firstOffset(in text: UnsafeRawBufferPointer) -> Int? {
        guard let base = text.baseAddress else { return nil }
        let (middle, last) = (lower.count / 2, lower.count - 1)
        let spellings = { (index: Int) in (Vector(repeating: lower[index]), Vector(repeating: upper[index])) }
        let (firsts, middles, lasts) = (spellings(0), spellings(middle), spellings(last))
        let end = text.count - last
        var offset = 0
        while offset &+ Vector.scalarCount <= end {
            let place = unsafe base + offset
            let ends = unsafe Self.compare(place, firsts) .& Self.compare(place + last, lasts)
            let hits = unsafe ends .& Self.compare(place + middle, middles)
            let words = unsafe unsafeBitCast(hits, to: SIMD2<UInt64>.self)
            if words.x | words.y != 0 {
                for lane in 0..<Vector.scalarCount where hits[lane] {
                    if unsafe matches(at: place + lane) { return offset + lane }
                }
            }
            offset &+= Vector.scalarCount
        }
        return (offset..<max(end, offset)).first { unsafe matches(at: base + $0) }
    }

    @inline(__always)
    private static func compare(_ place: UnsafeRawPointer, _ wanted: (Vector, Vector)) -> SIMDMask<SIMD16<Int8>> {
        let bytes = unsafe place.loadUnaligned(as: Vector.self)
        return (bytes .== wanted.0) .| (bytes .== wanted.1)
    }

    private func matches(at place: UnsafeRawPointer) -> Bool {
        for index in lower.indices {
            let byte = unsafe place.load(fromByteOffset: index, as: UInt8.self)
            if byte != lower[index] && byte != upper[index] { return false }
        }
        return true
    }
}
