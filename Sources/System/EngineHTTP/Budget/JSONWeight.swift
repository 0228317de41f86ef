import NIOCore
import NIOHTTP1

/// Estimates, in one pass, how much memory a JSON text takes once it is decoded.
///
/// `0,` becomes dozens of bytes, and `{},` a struct of hundreds. So a limit on the size alone bounds nothing.
package enum JSONWeight {
    static let maximumDepth: Int = 100
    /// The values of a text may weigh this much, plus ``allowancePerByte`` for each of its bytes.
    static let allowance: Int = 12 << 20
    static let allowancePerByte: Int = 6

    private static let valueBytes: Int = 64
    private static let keyBytes: Int = 32
    private static let objectBytes: Int = 96
    /// An object in a list may be a mount or a port.
    private static let elementBytes: Int = 384
    /// An object in an outermost list may be a whole specification.
    private static let specificationBytes: Int = 768
    /// A shorter one is as large in memory, and earns errors of its own. Each missing byte counts as if it were there.
    private static let specificationLength: Int = 256
    /// Each member of an object beyond the limit for labels counts this much more: a decoder hashes them repeatedly.
    private static let hashedBytes: Int = 384
    private static let unhashedMembers: Int = 1024

    /// Whether a text that a caller has stored is safe to decode.
    package static func isDecodable(_ bytes: some Sequence<UInt8>) -> Bool {
        (try? of(ByteBuffer(bytes: bytes))) != nil
    }

    /// The weight of the values. A malformed text weighs at least as much as the part that a decoder would read.
    /// - Throws: status 400 or 413 if the text must not be decoded.
    static func of(_ text: ByteBuffer) throws(APIError) -> Int {
        // Foundation would read UTF-16 and UTF-32, in which the scan cannot tell where strings end.
        guard !text.readableBytesView.prefix(4).contains(0) else {
            throw APIError(.badRequest, "invalid JSON: the body is not UTF-8 text")
        }
        let limit: Int = allowance + allowancePerByte * text.readableBytes
        let (weight, depth) = scan(text.readableBytesSpan, limit: limit)
        guard depth <= maximumDepth else {
            throw APIError(.badRequest, "invalid JSON: lists and objects are nested more than \(maximumDepth) deep")
        }
        guard weight <= limit else {
            throw APIError(
                .payloadTooLarge,
                "the request has too many JSON values: decoding its \(text.readableBytes) bytes would take more than "
                    + "the limit of \(limit >> 20) MiB. Send shorter lists")
        }
        return weight
    }

    /// Stops at the first excess.
    private static func scan(_ bytes: RawSpan, limit: Int) -> (weight: Int, depth: Int) {
        var (weight, depth, index): (Int, Int, Int) = (0, 0, 0)
        // One bit for each open container, set for a list. The innermost is the lowest.
        var lists: UInt128 = 0
        var members: [Int] = Array(repeating: 0, count: maximumDepth + 2)
        var specification: (start: Int, depth: Int)?
        var isInString: Bool = false
        let count: Int = bytes.byteCount
        while index < count, weight <= limit, depth <= maximumDepth {
            let byte: UInt8 = unsafe bytes.unsafeLoad(fromByteOffset: index, as: UInt8.self)
            index += 1
            if isInString {
                if byte == 0x5C { index += 1 } else if byte == 0x22 { isInString = false }  // \ and "
                continue
            }
            switch byte {
            case 0x22: isInString = true
            case 0x2C: weight += valueBytes  // ,
            case 0x3A:  // :
                members[depth] += 1
                weight += keyBytes + (members[depth] > unhashedMembers ? hashedBytes : 0)
            case 0x5B:  // [
                weight += valueBytes
                (depth, lists) = (depth + 1, lists << 1 | 1)
            case 0x7B:  // {
                weight += valueBytes + (lists & 1 == 0 ? objectBytes : depth <= 2 ? specificationBytes : elementBytes)
                if lists & 1 == 1, depth <= 2 { specification = (index, depth) }
                (depth, lists) = (depth + 1, lists << 1)
                members[depth] = 0
            case 0x5D, 0x7D:  // ] and }
                (depth, lists) = (max(0, depth - 1), lists >> 1)
                if let (start, outer) = specification, outer == depth {
                    weight += allowancePerByte * max(0, specificationLength - (index - start))
                    specification = nil
                }
            default: break
            }
        }
        return (weight, depth)
    }
}
