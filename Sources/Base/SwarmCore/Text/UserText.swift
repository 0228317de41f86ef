/// The text of a file that a person wrote, however their editor or shell saved it.
///
/// It reads UTF-8, UTF-16 and UTF-32, with or without a byte order mark, and lines that end with LF, CRLF or CR. It
/// never guesses a legacy encoding such as Latin-1: those bytes may stand in comments, and are an error in values.
/// Secrets and passphrases are bytes and do not pass through it.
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

    /// For a parser that knows which parts are values, and passes them to ``check(_:line:)``.
    package init(_ bytes: [UInt8], name: String, keepingLineEnds: Bool = false) {
        let (decoded, isValid): (String, Bool) = Self.unicode(bytes)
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

    /// Without a mark, the zero bytes of the first characters tell the encoding, as in RFC 4627, section 3.
    private static func unicode(_ bytes: [UInt8]) -> (text: String, isValid: Bool) {
        func byte(_ index: Int) -> UInt8 { index < bytes.count ? bytes[index] : 1 }
        switch (byte(0), byte(1), byte(2), byte(3)) {
        case (0xff, 0xfe, 0, 0), (1..., 0, 0, 0): return unicode(bytes, UTF32.self, isBigEndian: false)
        case (0, 0, 0xfe, 0xff), (0, 0, 0, 1...): return unicode(bytes, UTF32.self, isBigEndian: true)
        case (0xff, 0xfe, _, _), (1..., 0, 1..., 0): return unicode(bytes, UTF16.self, isBigEndian: false)
        case (0xfe, 0xff, _, _), (0, 1..., 0, 1...): return unicode(bytes, UTF16.self, isBigEndian: true)
        default:
            let valid: String? = String(validating: bytes, as: UTF8.self)
            return (valid ?? String(decoding: bytes, as: UTF8.self), valid != nil)
        }
    }

    private static func unicode<Encoding: Unicode.Encoding>(
        _ bytes: [UInt8], _ encoding: Encoding.Type, isBigEndian: Bool
    ) -> (text: String, isValid: Bool) {
        let width: Int = Encoding.CodeUnit.bitWidth / 8
        var units: [Encoding.CodeUnit] = stride(from: 0, through: bytes.count - width, by: width).map { start in
            let unit: Encoding.CodeUnit = bytes[start..<start + width].reduce(0) { $0 << 8 | Encoding.CodeUnit($1) }
            return isBigEndian ? unit : unit.byteSwapped
        }
        // NUL marks the incomplete unit at the end as damage.
        if !bytes.count.isMultiple(of: width) { units.append(0) }
        let valid: String? = String(validating: units, as: encoding)
        return (valid ?? String(decoding: units, as: encoding), valid != nil)
    }
}
