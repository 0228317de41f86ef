/// The encodings that editors and shells save text in.
enum TextEncoding {
    private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

    /// Converts UTF-16 that has a byte order mark to UTF-8, and removes leading marks. Returns nil for invalid UTF-16.
    static func utf8(_ bytes: [UInt8]) -> [UInt8]? {
        var text = bytes[...]
        let isLittleEndian = bytes.starts(with: [0xff, 0xfe])
        if isLittleEndian || bytes.starts(with: [0xfe, 0xff]) {
            guard bytes.count.isMultiple(of: 2) else { return nil }
            let units = stride(from: 0, to: bytes.count, by: 2).map { index in
                let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
                return isLittleEndian ? second << 8 | first : first << 8 | second
            }
            guard let decoded = String(validating: units, as: UTF16.self) else { return nil }
            text = ArraySlice(decoded.utf8)
        }
        while text.starts(with: byteOrderMark) { text = text.dropFirst(byteOrderMark.count) }
        return Array(text)
    }

    /// Replaces the Unicode line ends of YAML 1.1 with line feeds.
    ///
    /// NEL always ends a line. The line and paragraph separators are also legal inside quotes, so they are only
    /// dropped at the end of a line unless `includingSeparators` is set.
    static func withLineFeeds(_ bytes: [UInt8], includingSeparators: Bool) -> [UInt8] {
        guard bytes.contains(0x85) || bytes.contains(0xe2) else { return bytes }
        var result: [UInt8] = []
        var rest = bytes[...]
        while let byte = rest.popFirst() {
            if byte == 0xc2, rest.first == 0x85 {
                rest = rest.dropFirst()
                result.append(0x0a)
            } else if byte == 0xe2, rest.starts(with: [0x80, 0xa8]) || rest.starts(with: [0x80, 0xa9]) {
                let next = rest.dropFirst(2).first
                if next.map(YAMLReader.isBreak) != true {
                    result += includingSeparators || next == nil ? [0x0a] : [byte] + rest.prefix(2)
                }
                rest = rest.dropFirst(2)
            } else {
                result.append(byte)
            }
        }
        return result
    }
}
