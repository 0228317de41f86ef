import SwarmCore

extension YAMLReader {
    /// Refuses keys and values with bytes that are not text. Comments may have them.
    static func checkValues(of value: Value, in file: UserText) throws(YAMLProblem) {
        func check(_ text: String, at position: Position) throws(YAMLProblem) {
            guard file.isDamaged(text) else { return }
            // A value may have several lines.
            let index: Int? = file.lines.dropFirst(position.line - 1).firstIndex { file.isDamaged($0) }
            let place = Position(file: file.name, line: index.map { $0 + 1 } ?? position.line)
            throw YAMLProblem(position: place, message: UserText.damage)
        }
        switch value.content {
        case .string(let text): try check(text, at: value.position)
        case .list(let items): for item in items { try checkValues(of: item, in: file) }
        case .map(let entries):
            for entry in entries {
                try check(entry.key, at: entry.keyPosition)
                try checkValues(of: entry.value, in: file)
            }
        case .null, .bool, .integer, .float: break
        }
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
