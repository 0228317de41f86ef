/// The text of a file that a person wrote, however their editor or shell saved it.
///
/// It is UTF-8 unless a byte order mark says UTF-16 or UTF-32, and lines end with LF, CRLF or CR. No encoding is
/// guessed: other bytes may stand in comments, and are an error in values. Secrets and passphrases are bytes and do
/// not pass through it.
package struct UserText: Sendable {
    /// What is wrong with a damaged line, and the remedy.
    package static let damage = "this line is not UTF-8 text: save the file as UTF-8"

    private static let mark: [UInt8] = [0xef, 0xbb, 0xbf]
    private static let replacement: Unicode.Scalar = "\u{fffd}"

    /// The file, as errors name it.
    package let name: String
    /// Without byte order marks. U+FFFD stands for NUL and for bytes that are not text.
    package let text: String
    /// Whether every byte was text.
    package let isIntact: Bool
    /// Whether it begins with a zero byte, as UTF-16 and UTF-32 do without a mark. No part of such a file is usable.
    let lacksMark: Bool

    /// For a parser that knows which parts are values, and passes them to ``check(_:line:)``.
    package init(_ bytes: [UInt8], name: String, keepingLineEnds: Bool = false) {
        // The mark of UTF-32 begins like that of UTF-16.
        let wide = Self.marked(bytes, as: UTF32.self) ?? Self.marked(bytes, as: UTF16.self)
        let (decoded, isValid) = wide ?? Self.decoded(bytes, as: UTF8.self)
        var result: [UInt8] = []
        var rest: ArraySlice<UInt8> = Array(decoded.utf8)[...]
        var hasNUL = false
        result.reserveCapacity(rest.count)
        while let byte = rest.popFirst() {
            // Files that were joined have a mark at the start of a line.
            let isAtStart: Bool = result.isEmpty || (!keepingLineEnds && result.last == 0x0a)
            if byte == Self.mark[0], isAtStart, rest.starts(with: Self.mark.dropFirst()) {
                rest = rest.dropFirst(2)
            } else if byte == 0x0d, !keepingLineEnds {
                if rest.first != 0x0a { result.append(0x0a) }
            } else if byte == 0 {
                hasNUL = true
                result += Self.replacement.utf8
            } else {
                result.append(byte)
            }
        }
        (self.name, text, isIntact) = (name, String(decoding: result, as: UTF8.self), isValid && !hasNUL)
        lacksMark = wide == nil && bytes.prefix(2).contains(0)
    }

    /// For a reader that cannot tell which line is at fault, such as that of certificates.
    package func checked() throws(SwarmError) -> UserText {
        guard lacksMark else { return self }
        throw SwarmError(.invalidArgument, "\(place(1)): \(Self.damage)")
    }

    /// The text without a byte order mark, and with LF line ends unless they are kept.
    /// - Throws: `.invalidArgument` with the first line that is damaged outside a `#` comment.
    package static func decode(
        _ bytes: [UInt8], name: String, keepingLineEnds: Bool = false
    ) throws(SwarmError) -> String {
        let file = UserText(bytes, name: name, keepingLineEnds: keepingLineEnds)
        guard !file.isIntact else { return file.text }
        for (index, line) in file.lines.enumerated() {
            try file.check(line[..<(commentStart(in: line) ?? line.endIndex)], line: index + 1)
        }
        return file.text
    }

    /// Empty lines are included, so that an index gives the line's number.
    package var lines: [Substring] {
        text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
    }

    /// Whether a part of the text stands for bytes that could not be read.
    package func isDamaged(_ part: some StringProtocol) -> Bool {
        !isIntact && part.unicodeScalars.contains(Self.replacement)
    }

    /// The error does not quote the part, which may be a password.
    package func check(_ part: some StringProtocol, line: Int) throws(SwarmError) {
        if isDamaged(part) { throw SwarmError(.invalidArgument, "\(place(line)): \(Self.damage)") }
    }

    /// Lines count from 1.
    package func place(_ line: Int) -> String { "\(name), line \(line)" }

    /// The first `#` that begins a word outside double quotes.
    static func commentStart(in line: Substring) -> Substring.Index? {
        var (isQuoted, isAtWord) = (false, true)
        return line.firstIndex { character in
            if character == "#", isAtWord, !isQuoted { return true }
            if character == "\"" { isQuoted.toggle() }
            isAtWord = character.isWhitespace
            return false
        }
    }

    /// Returns nil unless the first unit is a byte order mark.
    private static func marked<Encoding: Unicode.Encoding>(
        _ bytes: [UInt8], as encoding: Encoding.Type
    ) -> (text: String, isValid: Bool)? {
        var units = unsafe bytes.withUnsafeBytes { unsafe Array($0.bindMemory(to: Encoding.CodeUnit.self)) }
        if units.first?.byteSwapped == 0xfeff { units = units.map(\.byteSwapped) }
        // NUL marks an incomplete unit at the end as damage.
        if !bytes.count.isMultiple(of: MemoryLayout<Encoding.CodeUnit>.size) { units.append(0) }
        return units.first == 0xfeff ? decoded(units, as: encoding) : nil
    }

    /// Foundation's decoder would refuse a whole file for one bad unit in a comment.
    private static func decoded<Encoding: Unicode.Encoding>(
        _ units: [Encoding.CodeUnit], as encoding: Encoding.Type
    ) -> (text: String, isValid: Bool) {
        String(validating: units, as: encoding).map { ($0, true) } ?? (String(decoding: units, as: encoding), false)
    }
}
