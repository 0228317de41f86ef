import SwarmCore

/// The lexical rules that several instructions share.
extension StringProtocol {
    var trimmed: String {
        var text = drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text = text.dropLast() }
        return String(text)
    }

    /// Split at white space outside quotes. The quotes stay.
    var shellWords: [String] {
        var (words, word, isEscaped): ([String], String, Bool) = ([], "", false)
        var quote: Character?
        for character in self {
            if character.isWhitespace, quote == nil, !isEscaped {
                if !word.isEmpty { words.append(word) }
                word = ""
                continue
            }
            word.append(character)
            if isEscaped {
                isEscaped = false
            } else if character == "\\", quote != "'" {
                isEscaped = true
            } else if character == quote {
                quote = nil
            } else if quote == nil, character == "\"" || character == "'" {
                quote = character
            }
        }
        return word.isEmpty ? words : words + [word]
    }

    var isJSONList: Bool { jsonList != nil }

    /// The elements of an exec form, each still in its JSON spelling. Nil for a shell form.
    var jsonList: [String]? {
        guard first == "[", last == "]" else { return nil }
        var rest = dropFirst().dropLast().drop(while: \.isWhitespace)
        var elements: [String] = []
        while !rest.isEmpty {
            guard rest.first == "\"" else { return nil }
            var (end, isEscaped) = (rest.index(after: rest.startIndex), false)
            while end < rest.endIndex, isEscaped || rest[end] != "\"" {
                isEscaped = !isEscaped && rest[end] == "\\"
                end = rest.index(after: end)
            }
            guard end < rest.endIndex else { return nil }
            elements.append(String(rest[...end]))
            rest = rest[end...].dropFirst().drop(while: \.isWhitespace)
            guard rest.isEmpty || rest.first == "," else { return nil }
            rest = rest.dropFirst().drop(while: \.isWhitespace)
        }
        return elements
    }

    var jsonQuoted: String { JSONString.quoted(String(self), style: .init(lettered: "\n")) }

    /// In double quotes, so that `ENV` and `LABEL` take it literally.
    var literal: String { "\"" + map { "\"\\$".contains($0) ? "\\\($0)" : String($0) }.joined() + "\"" }

    /// The two sides of the first `=`.
    var assignment: (name: String, value: String?) {
        guard let sign = firstIndex(of: "=") else { return (String(self), nil) }
        return (String(self[..<sign]), String(self[index(after: sign)...]))
    }
}
