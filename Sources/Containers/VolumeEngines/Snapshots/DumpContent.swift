/// Tells from a dump's bytes whether it holds anything. A compressor writes a valid stream for an empty input too.
package struct DumpContent: Sendable {
    /// No longer output counts as empty. A gzip header may have a file name.
    private static let maximumEmptyBytes = 1024

    private var head: [UInt8] = []

    package init() {}

    package mutating func append(_ bytes: [UInt8]) { head += bytes.prefix(Self.maximumEmptyBytes + 1 - head.count) }

    package var isEmpty: Bool {
        guard head.count <= Self.maximumEmptyBytes else { return false }
        return head.allSatisfy(" \t\r\n".utf8.contains) || isEmptyGzip || isEmptyZstd || isEmptyLZ4
            // An xz stream without blocks has only its header, index and footer, and a bzip2 stream only its ends.
            || head.starts(with: [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0]) && head.count <= 32
            || head.starts(with: "BZh".utf8) && head.dropFirst(4).starts(with: [0x17, 0x72, 0x45, 0x38, 0x50, 0x90])
                && head.count == 14
    }

    /// The trailer has the length 0, and there is no room for an earlier member before it.
    private var isEmptyGzip: Bool {
        guard head.starts(with: [0x1f, 0x8b, 8]), head.count >= 20, head.suffix(8).allSatisfy({ $0 == 0 }) else {
            return false
        }
        let flags = head[3]
        var rest = head.dropFirst(10)
        if flags & 4 != 0 { rest = rest.dropFirst(2 + Int(head[10]) + Int(head[11]) << 8) }
        for text: UInt8 in [8, 16] where flags & text != 0 { rest = rest.drop { $0 != 0 }.dropFirst() }
        return rest.count <= 20
    }

    /// The frame's only block has the length 0.
    private var isEmptyZstd: Bool {
        guard head.starts(with: [0x28, 0xb5, 0x2f, 0xfd]), head.count > 4 else { return false }
        let flags = Int(head[4])
        let sizeBytes = flags >> 6 == 0 ? flags >> 5 & 1 : 1 << (flags >> 6)
        let windowBytes = flags & 0x20 == 0 ? 1 : 0
        let blocks = head.dropFirst(5 + windowBytes + [0, 1, 2, 4][flags & 3] + sizeBytes).dropLast(flags & 4)
        return blocks.elementsEqual([1, 0, 0])
    }

    /// The end mark follows the frame's header. The legacy format has only its magic number.
    private var isEmptyLZ4: Bool {
        guard head.starts(with: [4, 0x22, 0x4d, 0x18]), head.count > 4 else { return head == [2, 0x21, 0x4c, 0x18] }
        let flags = Int(head[4])
        return head.dropFirst(7 + (flags & 8) + 4 * (flags & 1)).dropLast(flags & 4).elementsEqual([0, 0, 0, 0])
    }
}
