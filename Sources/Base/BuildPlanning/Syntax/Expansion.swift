import SwarmCore

/// Bounds the time and memory of one Dockerfile, in which every line could double a value.
final class ExpansionBudget {
    /// What an item of a set, or a step of a pattern, costs. It takes as long as copying so many bytes.
    static let itemBytes = 32

    private var remaining: Int = 16 << 20

    func spend(_ amount: Int) throws(SwarmError) {
        remaining -= amount
        guard remaining >= 0 else {
            throw .invalid(
                "the Dockerfile expands to more than 16 MiB: shorten its variables, patterns and port ranges")
        }
    }
}

/// Replaces variables, and removes quotes and escapes, as BuildKit does.
struct Expansion {
    private typealias Text = ArraySlice<Unicode.Scalar>
    private static let maximumDepth: Int = 16

    var variables: [String: String]
    var escape: Unicode.Scalar
    let budget: ExpansionBudget
    private var readsQuotes: Bool = true

    init(variables: [String: String], escape: Unicode.Scalar, budget: ExpansionBudget) {
        (self.variables, self.escape, self.budget) = (variables, escape, budget)
    }

    func expand(_ word: String) throws(SwarmError) -> String {
        var rest = word.scalars
        return try read(&rest, until: nil, depth: 0).string
    }

    /// In a here-document, quotes are plain text and the escape character is always the backslash.
    func expandDocument(_ document: String) throws(SwarmError) -> String {
        var plain = self
        (plain.readsQuotes, plain.escape) = (false, "\\")
        return try plain.expand(document)
    }

    /// Reads up to and including `end`. A pattern keeps its escapes, since they also protect `*` and `?`.
    private func read(_ rest: inout Text, until end: Unicode.Scalar?, isPattern: Bool = false, depth: Int)
        throws(SwarmError) -> Text
    {
        guard depth <= Self.maximumDepth else { throw .invalid("variables are nested too deeply") }
        var (result, quote): (Text, Unicode.Scalar?) = ([], nil)
        while let scalar = rest.popFirst() {
            switch scalar {
            case quote: quote = nil
            case _ where quote == "'": result.append(scalar)
            case end where quote == nil: return result
            case "\"" where quote == nil && readsQuotes, "'" where quote == nil && readsQuotes: quote = scalar
            case "$": result += try variable(&rest, depth: depth)
            case escape:
                guard let next = rest.first else { break }
                let escapes = quote == nil || next == "\"" || next == "$" || next == escape
                if isPattern || !escapes { result.append(scalar) }
                if escapes { result.append(rest.removeFirst()) }
            default: result.append(scalar)
            }
        }
        if let quote { throw .invalid("a \(quote) has no closing \(quote). For a path with spaces, use the JSON form") }
        if let end { throw .invalid("a ${ has no closing \(end)") }
        return result
    }

    private func variable(_ rest: inout Text, depth: Int) throws(SwarmError) -> Text {
        let isBraced = rest.first == "{"
        if isBraced { rest.removeFirst() }
        let name = Self.takeName(&rest)
        try budget.spend(variables[name]?.utf8.count ?? 0)
        let value = variables[name]?.scalars
        guard isBraced else { return name.isEmpty ? ["$"] : value ?? [] }
        let signs: [String] = ["}", ":-", ":+", ":?", "-", "+", "?", "##", "#", "%%", "%", "//", "/"]
        guard !name.isEmpty, let sign = signs.first(where: { rest.starts(with: $0.unicodeScalars) }) else {
            throw .invalid("${\(name)…} has an unknown modifier, or no closing }")
        }
        rest = rest.dropFirst(sign.count)
        guard sign != "}" else { return value ?? [] }
        let isPattern = "#%/".contains(sign.prefix(1))
        let word = try read(&rest, until: sign.last == "/" ? "/" : "}", isPattern: isPattern, depth: depth + 1)
        let given = sign.hasPrefix(":") && value == [] ? nil : value
        switch sign.last {
        case "-": return given ?? word
        case "+": return given == nil ? [] : word
        case "?":
            guard let given else { throw .invalid("\(name): \(word.isEmpty ? "it must be set" : word.string)") }
            return given
        case "/":
            let replacement = try read(&rest, until: "}", isPattern: true, depth: depth + 1)
            return try ValuePattern(word, budget).replacing(
                in: value ?? [], with: replacement, everywhere: sign == "//")
        default:
            return try ValuePattern(word, budget)
                .removing(from: value ?? [], atEnd: sign.last == "%", longest: sign.count == 2)
        }
    }

    /// As in a shell, digits and a few signs are names too.
    private static func takeName(_ rest: inout Text) -> String {
        func isDigit(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.generalCategory == .decimalNumber }
        guard let first = rest.first else { return "" }
        let name: Text =
            if isDigit(first) {
                rest.prefix(while: isDigit)
            } else if "@*#?-$!".unicodeScalars.contains(first) {
                rest.prefix(1)
            } else {
                rest.prefix { $0.properties.isAlphabetic || isDigit($0) || $0 == "_" }
            }
        rest = rest.dropFirst(name.count)
        return name.string
    }
}
