import SwarmCore

/// The lexical rules that several instructions share. They read scalars, because a quote followed by a combining mark
/// is a single `Character`.
extension StringProtocol {
    var scalars: ArraySlice<Unicode.Scalar> { Array(unicodeScalars)[...] }

    var trimmed: String { scalars.trimmed(of: \.isSpace).string }

    /// Split at white space, whether it is in quotes or not.
    var fields: [String] { scalars.split(whereSeparator: \.isSpace).map(\.string) }

    /// The first field, and what follows it.
    var firstField: (field: String, rest: String) {
        let text = scalars.drop(while: \.isSpace)
        let field = text.prefix { !$0.isSpace }
        return (field.string, text[field.endIndex...].string.trimmed)
    }

    /// Split at white space outside quotes. Quotes and escapes stay.
    func words(escape: Unicode.Scalar) -> [String] {
        var (words, rest): ([String], ArraySlice<Unicode.Scalar>) = ([], scalars)
        while let word = rest.takeWord(escape: escape) { words.append(word.written) }
        return words
    }

    /// The elements of an exec form. Nil for a shell form.
    func jsonList() throws(SwarmError) -> [String]? {
        guard utf8.first == UInt8(ascii: "["), case .array(let elements)? = try? JSONValue(parsing: Array(utf8)) else {
            return nil
        }
        guard elements.allSatisfy({ $0.text != nil }) else { throw .invalid("a JSON list may contain only strings") }
        return elements.compactMap(\.text)
    }

    var jsonQuoted: String { JSONString.quoted(String(self)) }

    /// In double quotes, so that `ENV` and `LABEL` take it literally.
    var literal: String {
        "\"" + scalars.flatMap { ["\"", "\\", "$"].contains($0) ? ["\\", $0] : [$0] }.string + "\""
    }

    /// The two sides of the first `=`.
    var assignment: (name: String, value: String?) {
        let parts = scalars.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.string)
        return (parts[0], parts.count > 1 ? parts[1] : nil)
    }

    /// What follows the last slash of a path.
    var lastComponent: String { scalars.split(separator: "/").last?.string ?? "" }

    /// The spellings that Go accepts.
    func boolean(_ name: String) throws(SwarmError) -> Bool {
        if ["1", "t", "true"].contains(lowercased()) { return true }
        if ["0", "f", "false"].contains(lowercased()) { return false }
        throw .invalid("\(name) must be true or false, not \(String(self).debugDescription)")
    }
}

extension ArraySlice<Unicode.Scalar> {
    /// Removes the next word, and returns it as written, and without its quotes and escapes.
    mutating func takeWord(escape: Unicode.Scalar) -> (written: String, plain: String)? {
        self = drop(while: \.isSpace)
        let whole = self
        var (plain, quote): ([Unicode.Scalar], Unicode.Scalar?) = ([], nil)
        while let scalar = first, quote != nil || !scalar.isSpace {
            removeFirst()
            if scalar == escape, quote != "'" {
                if let next = popFirst() { plain.append(next) }
            } else if scalar == quote {
                quote = nil
            } else if quote == nil, scalar == "\"" || scalar == "'" {
                quote = scalar
            } else {
                plain.append(scalar)
            }
        }
        return whole.isEmpty ? nil : (whole.dropLast(count).string, plain.string)
    }
}

extension Sequence<Unicode.Scalar> {
    var string: String { String(String.UnicodeScalarView(self)) }
}

extension Unicode.Scalar {
    var isSpace: Bool { properties.isWhitespace }
}

extension SwarmError {
    static func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
}
