import SwarmCore

/// Expands variables in the words that name images, which must be known before buildah starts.
struct Expansion {
    private static let maximumDepth = 16
    private static let maximumBytes = 4096

    var variables: [String: String]

    func expand(_ word: String) throws(SwarmError) -> String {
        var rest = word[...]
        return try expand(&rest, depth: 0)
    }

    /// Below the top level, it reads up to and including the closing brace.
    private func expand(_ rest: inout Substring, depth: Int) throws(SwarmError) -> String {
        guard depth <= Self.maximumDepth else { throw Self.invalid("variables are nested too deeply") }
        var result = ""
        var quote: Character?
        while let character = rest.popFirst() {
            switch character {
            case quote: quote = nil
            case _ where quote == "'": result.append(character)
            case "\"" where quote == nil, "'" where quote == nil: quote = character
            case "\\": result += rest.popFirst().map(String.init) ?? ""
            case "}" where depth > 0: return result
            case "$": result += try variable(&rest, depth: depth)
            default: result.append(character)
            }
            guard result.utf8.count <= Self.maximumBytes else {
                throw Self.invalid("a value is longer than \(Self.maximumBytes) bytes")
            }
        }
        guard depth == 0 else { throw Self.invalid("a ${ has no closing }") }
        return result
    }

    private func variable(_ rest: inout Substring, depth: Int) throws(SwarmError) -> String {
        let isBraced = rest.first == "{"
        if isBraced { rest.removeFirst() }
        let name = rest.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        rest = rest[name.endIndex...]
        let value = variables[String(name)]
        guard isBraced else { return name.isEmpty ? "$" : value ?? "" }
        let operators = ["}", ":-", ":+", ":?", "-", "+", "?", "##", "#", "%%", "%", "//", "/"]
        guard let sign = operators.first(where: { rest.hasPrefix($0) }) else {
            throw Self.invalid("${\(name)…} has an unknown modifier")
        }
        rest = rest.dropFirst(sign.count)
        guard sign != "}" else { return value ?? "" }
        let word = try expand(&rest, depth: depth + 1)
        let given = sign.hasPrefix(":") && value == "" ? nil : value
        switch sign.last {
        case "-": return given ?? word
        case "+": return given == nil ? "" : word
        case "?":
            guard let given else { throw Self.invalid("\(name): \(word.isEmpty ? "it must be set" : word)") }
            return given
        case "/": return Self.replacing(word, in: value ?? "", everywhere: sign == "//")
        default: return Self.removing(word, from: value ?? "", sign)
        }
    }

    /// `#` removes a prefix and `%` a suffix: the shortest, or the longest if the sign is doubled.
    private static func removing(_ pattern: String, from value: String, _ sign: String) -> String {
        let lengths = sign.count == 1 ? Array(0...value.count) : (0...value.count).reversed()
        let (isPrefix, glob) = (sign.first == "#", Glob(pattern))
        let found = lengths.first { glob.matches(isPrefix ? value.prefix($0) : value.suffix($0)) } ?? 0
        return String(isPrefix ? value.dropFirst(found) : value.dropLast(found))
    }

    private static func replacing(_ word: String, in value: String, everywhere: Bool) -> String {
        let glob = Glob(String(word.prefix { $0 != "/" }))
        var (result, rest) = ("", value.prefix(255))
        while !rest.isEmpty {
            guard let length = (1...rest.count).last(where: { glob.matches(rest.prefix($0)) }) else {
                result.append(rest.removeFirst())
                continue
            }
            result += word.drop { $0 != "/" }.dropFirst()
            rest = rest.dropFirst(length)
            if !everywhere { break }
        }
        return result + rest + value.dropFirst(255)
    }

    private static func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }
}
