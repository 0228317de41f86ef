import SwarmCore

/// A file's text as libyaml gets it.
///
/// libyaml refuses a few forms that YAML 1.2 or Docker's go-yaml allows: `"it\'s"`, `[a:, :80]`, `&php8.3`, a tab on an
/// empty line, and the control characters of text that was converted twice. The character at fault is replaced
/// wherever it occurs, and put back into the scalars.
struct YAMLSource {
    let file: UserText
    private(set) var bytes: [UInt8] = []
    private var replaced: Set<UInt32> = []

    /// A character's stand-in is this far above it, in a private range, so columns do not change.
    private static let offset: UInt32 = 0x10D000
    /// For libyaml, the name of an anchor holds only letters, digits, `-` and `_`, so these have longer stand-ins.
    private static let nameMarks = "./:?@%"
    private static func word(for code: UInt32) -> String.UTF8View { "_7f3a\(code)_".utf8 }

    /// YAML 1.1 ends a line at U+2028 and U+2029. In YAML 1.2, they are text.
    init(_ file: UserText, dropsTabs: Bool, breaksAtSeparators: Bool) throws(YAMLProblem) {
        self.file = file
        var previous: Unicode.Scalar = "\n"
        var lastVisible = previous
        var isInName = false
        var rest = (dropsTabs ? withoutStrayTabs() : file.text).unicodeScalars[...]
        while let scalar = rest.popFirst() {
            switch scalar {
            case "\\" where previous != "\\" && rest.first == "'": replace(scalar)
            case _
            where isInName && previous > "*" && Self.isOne(scalar, of: Self.nameMarks) && Self.isNamePart(rest.first):
                replaced.insert(scalar.value)
                bytes += Self.word(for: scalar.value)
            case ":", "?":
                let beginsText = Self.isOne(lastVisible, of: "[{,:") && rest.first ?? " " > " "
                let endsText = scalar == ":" && previous != "\"" && Self.isOne(rest.first, of: ",]}?")
                if beginsText || endsText { replace(scalar) } else { bytes.append(UInt8(scalar.value)) }
            case "\u{2028}", "\u{2029}":
                guard rest.first != "\n" else { continue }
                if breaksAtSeparators || rest.isEmpty { bytes.append(0x0a) } else { replace(scalar) }
            case "\u{85}": bytes.append(0x0a)
            case "\u{80}"..."\u{9f}": replace(scalar)
            // libyaml's time grows with the square of their number.
            case "%" where (bytes.last ?? 0x0a) == 0x0a && rest.starts(with: "TAG".unicodeScalars):
                let place = Position(file: file.name, line: 1 + bytes.count { $0 == 0x0a })
                throw YAMLProblem(position: place, message: "%TAG directives are not read: remove this line")
            default: if scalar.isASCII { bytes.append(UInt8(scalar.value)) } else { bytes += scalar.utf8 }
            }
            isInName =
                scalar == "&" || scalar == "*"
                ? Self.isOne(previous, of: " \t\n[{,") : isInName && Self.isNamePart(scalar)
            if scalar > " " { lastVisible = scalar }
            previous = previous == "\\" && scalar == "\\" ? " " : scalar
        }
    }

    private static func isOne(_ scalar: Unicode.Scalar?, of set: String) -> Bool {
        scalar.map(set.unicodeScalars.contains) ?? false
    }

    private static func isNamePart(_ scalar: Unicode.Scalar?) -> Bool {
        scalar.map { String($0).isAlphanumeric(or: "-_" + nameMarks) } ?? false
    }

    private mutating func standIn(for scalar: Unicode.Scalar) -> Unicode.Scalar {
        replaced.insert(scalar.value)
        return Unicode.Scalar(scalar.value + Self.offset) ?? scalar
    }

    private mutating func replace(_ scalar: Unicode.Scalar) { bytes += standIn(for: scalar).utf8 }

    /// A scalar without its stand-ins. Between double quotes, the backslash before `'` was an escape.
    func written(_ text: String, hasEscapes: Bool) -> String {
        guard !replaced.isEmpty else { return text }
        let scalars = text.unicodeScalars.compactMap { scalar -> Unicode.Scalar? in
            guard scalar.value > Self.offset, replaced.contains(scalar.value - Self.offset) else { return scalar }
            return Unicode.Scalar(scalar.value - Self.offset).flatMap { hasEscapes && $0 == "\\" ? nil : $0 }
        }
        let restored = replaced.reduce(Array(String(String.UnicodeScalarView(scalars)).utf8)) { text, code in
            text.contains(UInt8(ascii: "_")) && code < 0x80
                ? text.replacing(Self.word(for: code), with: [UInt8(code)]) : text
        }
        return String(decoding: restored, as: UTF8.self)
    }

    /// Drops the tabs of empty lines, before comments and after dashes, except where a block of text may hold them.
    private mutating func withoutStrayTabs() -> String {
        var lastIndent = 0
        var header: (indent: Int, awaitsLiteral: Bool)?
        return file.lines.map { line -> String in
            let indent = String(line.prefix { $0 == " " })
            let rest = line.dropFirst(indent.count)
            if let block = header, indent.count > block.indent {
                if !rest.isEmpty { header?.awaitsLiteral = false }
                guard block.awaitsLiteral, rest.first == "\t" else { return String(line) }
                return indent + String(standIn(for: "\t")) + rest.dropFirst()
            }
            let words = rest.split(whereSeparator: \.isWhitespace).prefix { $0.first != "#" }
            guard let last = words.last?.first else { return indent + rest.drop { $0 == " " || $0 == "\t" } }
            // A header on a line of its own belongs to the key above it.
            header = "|>".contains(last) ? (words.count > 1 ? indent.count : lastIndent, last == "|") : nil
            lastIndent = indent.count
            let dashes = rest.prefix { rest.first == "-" && " \t-".contains($0) }
            return indent + dashes.map { $0 == "\t" ? " " : $0 } + rest[dashes.endIndex...]
        }.joined(separator: "\n")
    }

    private static func endsWithTag(_ line: String, before column: Int) -> Bool {
        line.unicodeScalars.prefix(column - 1).split(separator: " ").last?.first == "!"
    }

    /// Adds the remedy to libyaml's complaint. It names the characters that a person cannot see.
    func syntaxProblem(_ complaint: String, at position: Position) -> YAMLProblem {
        let lines = bytes.split(separator: 0x0a, maxSplits: position.line, omittingEmptySubsequences: false)
            .prefix(position.line).enumerated().suffix(2).map { ($0 + 1, String(decoding: $1, as: UTF8.self)) }
        let (number, line) = lines.last ?? (1, "")
        // libyaml puts the end of the text below its last line.
        var place = position
        if number < position.line {
            place = Position(file: file.name, line: number, column: line.unicodeScalars.count + 1)
        }
        let found = line.unicodeScalars.dropFirst(place.column - 1).first
        let remedy =
            if file.isDamaged(line) {
                UserText.damage
            } else if let (number, _) = lines.first(where: { $1.unicodeScalars.contains("\u{a0}") }) {
                "line \(number) has a no-break space (U+00A0): replace it with a space"
            } else if found == "\t" {
                "a tab cannot indent: replace it with spaces"
            } else if Self.isOne(found, of: "}]"), Self.endsWithTag(line, before: place.column) {
                "a tag needs a space or a value after it, as in !reset null"
            } else if found == "\\" {
                "double the backslash, or use single quotes"
            } else {
                "check the indentation, brackets and quotes"
            }
        return YAMLProblem(position: place, message: complaint + "; " + remedy)
    }
}
