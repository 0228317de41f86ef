/// Writes a tar archive: each entry's header, content and padding, and then `end`.
package enum TarEncoder {
    package static let end = [UInt8](repeating: 0, count: 2 * TarBlock.size)

    /// A ustar header, preceded by a pax header if the name or the link's target is too long for it.
    package static func header(_ entry: TarEntry) -> [UInt8] {
        var entry = entry
        if entry.kind == .folder && !entry.name.hasSuffix("/") { entry.name += "/" }
        let records = [("path", entry.name), ("linkpath", entry.target)]
            .filter { $1.utf8.count > TarBlock.Field.name.range.count }.flatMap { record($0, $1).utf8 }
        let header = block(entry, type: entry.kind.rawValue)
        guard !records.isEmpty else { return header }
        let pax = TarEntry(name: "PaxHeader", kind: .file, sizeBytes: Int64(records.count))
        return block(pax, type: UInt8(ascii: "x")) + records + padding(after: pax.sizeBytes) + header
    }

    /// A whole entry for a file that is in memory.
    package static func file(_ name: String, mode: UInt32 = 0o644, content: [UInt8]) -> [UInt8] {
        let entry = TarEntry(name: name, kind: .file, mode: mode, sizeBytes: Int64(content.count))
        return header(entry) + content + padding(after: entry.sizeBytes)
    }

    /// The zeros that fill the last block of a file.
    package static func padding(after sizeBytes: Int64) -> [UInt8] {
        [UInt8](repeating: 0, count: Int(paddingBytes(after: sizeBytes)))
    }

    static func paddingBytes(after sizeBytes: Int64) -> Int64 { -sizeBytes & Int64(TarBlock.size - 1) }

    /// `LENGTH KEY=VALUE\n`, where the length includes its own digits.
    private static func record(_ key: String, _ value: String) -> String {
        let rest = " \(key)=\(value)\n"
        let estimate = rest.utf8.count + String(rest.utf8.count).count
        return "\(rest.utf8.count + String(estimate).count)\(rest)"
    }

    private static func block(_ entry: TarEntry, type: UInt8) -> [UInt8] {
        var block = TarBlock()
        block.set(.name, entry.name)
        block.set(.mode, Int64(entry.mode & 0o7777))
        block.set(.uid, entry.uid)
        block.set(.gid, entry.gid)
        block.set(.size, entry.sizeBytes)
        block.set(.modified, entry.modified)
        block.type = type
        block.set(.target, entry.target)
        block.set(.magic, "ustar")
        block.set(.version, "00")
        block.setChecksum()
        return block.bytes
    }
}
