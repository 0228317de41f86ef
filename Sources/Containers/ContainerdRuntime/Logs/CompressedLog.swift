import Glibc
import LogDrivers

/// A rotated log file in gzip format that can be read from any offset.
///
/// The file is a series of gzip members, which `zcat` and log shippers read as one. Each member holds ``blockBytes``
/// of the log, and its header has an extra field with the member's own length.
struct CompressedLog: Sendable {
    /// The extra field, whose ID is `SL`. Its values are little-endian.
    struct Header {
        var memberBytes: Int
        /// The size of the whole file before compression.
        var fileBytes: Int
        /// The time of the file's first record.
        var birth: Int64
    }

    static let blockBytes = 256 * 1024
    private static let plainHeaderBytes = 10
    /// The length of all extra data, the field's ID, and the field's length.
    private static let fieldPrefix: [UInt8] = [28, 0, UInt8(ascii: "S"), UInt8(ascii: "L"), 24, 0]
    private static let headerBytes = 40

    /// The offsets of the members that have been found so far.
    private var offsets = [0]
    private var cached: (index: Int, bytes: [UInt8])?

    /// Returns up to `count` bytes, and none at the end of the file or in a corrupt member.
    mutating func read(_ descriptor: Int32, at offset: Int, count: Int) -> ArraySlice<UInt8> {
        let index = offset / Self.blockBytes
        if cached?.index != index { cached = (index, block(index, descriptor) ?? []) }
        return (cached?.bytes ?? []).dropFirst(offset % Self.blockBytes).prefix(count)
    }

    private mutating func block(_ index: Int, _ descriptor: Int32) -> [UInt8]? {
        while offsets.count <= index + 1 {
            guard let last = offsets.last, let header = Self.header(descriptor, at: last) else { return nil }
            offsets.append(last + header.memberBytes)
        }
        let member = FileBytes.read(descriptor, at: offsets[index], count: offsets[index + 1] - offsets[index])
        return Zlib.decompress(member, bytesMax: Self.blockBytes)
    }

    /// Nil for a file that another program has compressed.
    static func header(_ descriptor: Int32, at offset: Int = 0) -> Header? {
        let bytes = FileBytes.read(descriptor, at: offset, count: headerBytes)
        guard bytes.count == headerBytes, bytes[plainHeaderBytes...].starts(with: fieldPrefix) else { return nil }
        let values = stride(from: plainHeaderBytes + fieldPrefix.count, to: headerBytes, by: 8).map { start in
            bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | Int($1) }
        }
        guard (headerBytes...2 * blockBytes).contains(values[0]), values[1] >= 0 else { return nil }
        return Header(memberBytes: values[0], fileBytes: values[1], birth: Int64(values[2]))
    }

    /// Compresses `source` into `target` and syncs it. Returns false on failure, such as a full disk.
    static func write(from source: Int32, size: Int, birth: Int64, to target: Int32) -> Bool {
        for offset in stride(from: 0, to: size, by: blockBytes) {
            let block = FileBytes.read(source, at: offset, count: blockBytes)
            guard !block.isEmpty, var member = Zlib.compress(block, LogCompression(wrapper: .gzip, level: 1)) else {
                return false
            }
            let values = [member.count + headerBytes - plainHeaderBytes, size, Int(birth)]
            let field = values.flatMap { value in (0..<8).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) } }
            // The flag FEXTRA of RFC 1952.
            member[3] |= 4
            member.insert(contentsOf: fieldPrefix + field, at: plainHeaderBytes)
            guard FileBytes.write(member[...], to: target) else { return false }
        }
        return fdatasync(target) == 0
    }
}
