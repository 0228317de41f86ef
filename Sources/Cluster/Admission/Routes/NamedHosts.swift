/// Finds the words of a setting that stand where a host's name does. `celery worker` does not call a host `worker`.
enum NamedHosts {
    /// A host's name follows a word with such an ending, as in `DB_HOST=db` or `server web;`.
    private static let keyEndings: [String] = [
        "host", "hosts", "hostname", "server", "servers", "addr", "address", "endpoint", "url", "uri", "upstream",
        "proxy", "broker", "brokers", "backend", "target", "targets",
    ]
    private static let taskPrefix: String = "tasks."

    /// The names are in lower case.
    static func all(in text: [UInt8]) -> Set<String> {
        var found: Set<String> = []
        var previous: String = ""
        for bytes in text.split(whereSeparator: { !isNameByte($0) }) {
            let word: String = String(decoding: bytes, as: UTF8.self).lowercased()
            defer { previous = word }
            let before: [UInt8] = Array(text[..<bytes.startIndex].suffix(2))
            let after: [UInt8] = Array(text[bytes.endIndex...].prefix(2))
            let isInURL: Bool = before.elementsEqual("//".utf8) || before.last == UInt8(ascii: "@")
            let hasPort: Bool = after.count == 2 && after[0] == UInt8(ascii: ":") && isDigit(after[1])
            guard isInURL || hasPort || previous == "-h" || keyEndings.contains(where: { previous.hasSuffix($0) })
            else {
                continue
            }
            found.insert(word.hasPrefix(taskPrefix) ? String(word.dropFirst(taskPrefix.count)) : word)
        }
        return found
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }

    /// A letter, a digit, `-`, `.` or `_`.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        (0x61...0x7a).contains(byte | 0x20) || isDigit(byte) || byte == 0x2d || byte == 0x2e || byte == 0x5f
    }
}
