/// The `NAME=value` lines of the daemon's settings file.
///
/// Quotes work as in systemd's `EnvironmentFile`. In addition, a line may begin with `export` and end with a comment,
/// and a backslash outside quotes stays. A value is never refused for its form, because the daemon must start after an
/// upgrade: a doubtful one gets a warning.
package struct SettingsFile: Sendable {
    package struct Entry: Sendable {
        /// From 1.
        package let line: Int
        /// The whole line, if it has no `=`.
        package let name: String
        /// Everything after the `=`, which is the value for older releases. Nil if there is no `=`.
        package let written: String?
        package fileprivate(set) var value = ""
        /// With its `#`.
        package fileprivate(set) var comment: String?
        /// None quotes the value, which may be a password.
        package fileprivate(set) var warnings: [String] = []
    }

    package static let path = "/etc/swarmd/swarmd.env"

    package let text: UserText
    package private(set) var entries: [Entry] = []
    /// Older releases read nothing of a file that is not valid UTF-8, and started. UTF-16 and UTF-32 without a mark
    /// do not count, because the daemon would start without any of its settings.
    package let wasIgnored: Bool

    package init(_ bytes: [UInt8], name: String = path) {
        text = UserText(bytes, name: name)
        wasIgnored = String(validating: bytes, as: UTF8.self) == nil && !text.lacksMark
        var rest = Array(text.lines.enumerated())[...]
        while let (index, first) = rest.popFirst() {
            guard !Self.isBlankOrComment(first) else { continue }
            var entry = Entry(first, line: index + 1)
            var (joined, count) = (String(first), 1)
            while entry.comment == nil, joined.trimmed.hasSuffix("\\"), count < Self.continuedLinesMax,
                let next = rest.first?.element, !Self.isBlankOrComment(next),
                !Entry(next, line: 0).name.hasPrefix("SWARMD_")
            {
                (joined, count) = ("\(joined.trimmed.dropLast())\(next)", count + 1)
                rest.removeFirst()
                entry = Entry(joined[...], line: index + 1)
            }
            entries.append(entry)
        }
    }

    private static let continuedLinesMax = 200

    private static func isBlankOrComment(_ line: Substring) -> Bool { line.trimmed.first.map("#;".contains) ?? true }
}

extension SettingsFile.Entry {
    private static let curlyQuotes = "“”„‘’‚«»"

    fileprivate init(_ text: Substring, line: Int) {
        let parts: [Substring] = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let words: [Substring] = parts[0].split(maxSplits: 1, whereSeparator: \.isWhitespace)
        self.line = line
        name = (words.count == 2 && words[0] == "export" ? words[1] : parts[0]).trimmed
        written = parts.count == 2 ? String(parts[1]) : nil
        guard parts.count == 2 else { return }
        let body: Substring = parts[1].trimmed(of: \.isWhitespace)
        if body.first == "\"" || body.first == "'" { readQuoted(body) } else { readPlain(parts[1]) }
        if body.first != "'", value.contains("${") || value.contains("$(") {
            warnings.append("variables and commands are not replaced; put the value in single quotes to keep the $")
        }
        // The joiner is part of emoji and of several scripts.
        let hidden: Unicode.Scalar? = value.unicodeScalars.first {
            !$0.isASCII && $0 != "\u{200d}" && ($0.properties.isWhitespace || $0.properties.generalCategory == .format)
        }
        if let hidden {
            let digits = String(hidden.value, radix: 16, uppercase: true)
            let code: String = String(repeating: "0", count: max(0, 4 - digits.count)) + digits
            warnings.append("a no-break space or an invisible character (U+\(code)) is part of the value; retype it")
        }
    }

    private mutating func readQuoted(_ body: Substring) {
        var rest: Substring = body.dropFirst()
        while let character = rest.popFirst() {
            if character == body.first {
                rest = rest.trimmed(of: \.isWhitespace)
                if rest.first == "#" { comment = String(rest) }
                if rest.isEmpty || comment != nil { return }
                break
            }
            let isEscape: Bool = character == "\\" && body.first == "\"" && rest.first.map("\"\\`$".contains) == true
            value.append(isEscape ? rest.removeFirst() : character)
        }
        value = String(body)
        warnings.append("the quotes are part of the value, because they do not close at its end; quote all of it")
    }

    private mutating func readPlain(_ written: Substring) {
        // A # directly after the = is part of the value.
        let start: Substring.Index? = UserText.commentStart(
            in: written.drop { !$0.isWhitespace && written.first == "#" })
        var body: Substring = written.trimmed(of: \.isWhitespace)
        if let start {
            body = written[..<start].trimmed(of: \.isWhitespace)
            comment = written[start...].trimmed
            if let next = comment?.dropFirst().first, !next.isWhitespace, next != "#" {
                warnings.append(
                    "the text from # on is read as a comment; put a space after the #, or the value in quotes")
            }
        }
        if body.count > 1, let first = body.first, let last = body.last, [first, last].allSatisfy(Self.isQuote) {
            body = body.dropFirst().dropLast()
            warnings.append("the curly quotes around the value are removed; replace them with straight ones (\")")
        } else if body.contains(where: Self.isQuote) || body.contains("='") {
            warnings.append("the quotes inside the value are part of it; put straight quotes around all of it")
        }
        if body.hasSuffix("\\") {
            warnings.append("the final backslash is part of the value, because no continuation line follows; remove it")
        }
        if body.contains(" ; ") || body.contains(" // ") {
            warnings.append("a comment after a value begins with #, so the rest of the line is part of the value")
        }
        value = String(body)
    }

    private static func isQuote(_ character: Character) -> Bool { character == "\"" || curlyQuotes.contains(character) }
}
