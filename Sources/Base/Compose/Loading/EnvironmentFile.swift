import SwarmCore

/// Files of variables, in Docker's plain grammar and in the specification's.
enum EnvironmentFile {
    typealias Entry = (name: String, value: String?)

    struct Problem: Error {
        /// From 1.
        var line: Int
        var message: String
        /// The line has bytes that are not text.
        var isDamage = false
        /// The line is well formed, but a variable that it requires has no value.
        var lacksVariable = false
        /// What it is as a warning.
        var kind = WarningKind.skippedVariableLine
    }

    /// What the `.env` grammar makes of a file. No message contains a value.
    struct Reading {
        var entries: [Entry] = []
        /// Lines that were skipped.
        var problems: [Problem] = []
        var warnings: [Problem] = []
        /// Variables that the values were made from.
        var used: Set<String> = []
        /// Variables that the values refer to, whether or not they are set.
        var asked: Set<String> = []
    }

    /// `NAME=value` lines without quotes or variables; `NAME` alone is looked up by the caller.
    static func plain(_ file: UserText) throws(Problem) -> [Entry] {
        var entries: [Entry] = []
        for (index, line) in file.lines.enumerated() {
            let text = line.drop { $0.isWhitespace }
            guard let first = text.first, first != "#" else { continue }
            guard !file.isDamaged(text) else {
                throw Problem(line: index + 1, message: UserText.damage, isDamage: true)
            }
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let name = parts[0]
            guard !name.contains(where: \.isWhitespace) else {
                throw Problem(line: index + 1, message: "variable '\(name)' contains whitespaces")
            }
            guard !name.isEmpty else {
                throw Problem(line: index + 1, message: "no variable name on line '\(text)'")
            }
            entries.append((String(name), parts.count == 2 ? String(parts[1]) : nil))
        }
        return entries
    }

    /// The grammar of `.env`: `export`, comments, quotes over several lines, escapes, and variables of the
    /// environment and of lines above.
    static func dotenv(_ bytes: [UInt8], variables: [String: String], budget: StackBudget = StackBudget()) -> Reading {
        dotenv(bytes, scope: VariableScope(project: variables), budget: budget)
    }

    static func dotenv(_ bytes: [UInt8], scope: VariableScope, budget: StackBudget) -> Reading {
        var reader = DotenvReader(UserText(bytes, name: ""), scope: scope, budget: budget)
        return reader.read()
    }
}

/// Reads `.env` text.
private struct DotenvReader {
    private let text: [UnicodeScalar]
    private let file: UserText
    /// Holds the variables that a value may refer to.
    private var interpolation: Interpolation
    private let service: [String: String]
    private let budget: StackBudget
    private var reading = EnvironmentFile.Reading()
    /// Quote characters that do not occur in the rest of the file.
    private var unclosed: Set<UnicodeScalar> = []
    private var index = 0
    private var line = 1

    init(_ file: UserText, scope: VariableScope, budget: StackBudget) {
        (self.file, text, service) = (file, Array(file.text.unicodeScalars), scope.service)
        (interpolation, self.budget) = (Interpolation(.specification, scope.project, budget: budget), budget)
        interpolation.defaults = scope.earlier
        interpolation.fallbacks = scope.service
    }

    private var here: UnicodeScalar? { index < text.count ? text[index] : nil }

    private mutating func advance() {
        if here == "\n" { line += 1 }
        index += 1
    }

    private mutating func skipBlanks() { while here == " " || here == "\t" { advance() } }

    private mutating func skipLine() { while here != nil && here != "\n" { advance() } }

    mutating func read() -> EnvironmentFile.Reading {
        while here != nil, !budget.isExhausted {
            skipBlanks()
            do throws(EnvironmentFile.Problem) {
                if here != "\n" && here != "#" && here != nil { reading.entries.append(try entry()) }
            } catch {
                reading.problems.append(error)
            }
            skipLine()
            advance()
        }
        reading.asked = Set(interpolation.asked.keys)
        return reading
    }

    private mutating func entry() throws(EnvironmentFile.Problem) -> EnvironmentFile.Entry {
        var name = word()
        if name == "export", here == " " || here == "\t" {
            skipBlanks()
            name = word()
        }
        guard !file.isDamaged(here.map(String.init) ?? "") else { throw problem(UserText.damage) }
        guard !name.isEmpty else { throw problem("a variable's name is expected") }
        skipBlanks()
        guard here == "=" || here == ":" else {
            guard here == nil || here == "\n" || here == "#" else { throw problem("NAME=VALUE is expected") }
            return (name, nil)
        }
        advance()
        let value = try value(of: name)
        guard !file.isDamaged(value) else { throw problem(UserText.damage) }
        if service[name] == nil { interpolation.fallbacks[name] = value }
        return (name, value)
    }

    private func problem(_ message: String, as kind: WarningKind = .skippedVariableLine) -> EnvironmentFile.Problem {
        EnvironmentFile.Problem(line: line, message: message, kind: kind)
    }

    private mutating func word() -> String {
        var word = ""
        while let scalar = here,
            "_.-[]".unicodeScalars.contains(scalar) || scalar.properties.isAlphabetic || ("0"..."9").contains(scalar)
        {
            word.unicodeScalars.append(scalar)
            advance()
        }
        return word
    }

    private mutating func value(of name: String) throws(EnvironmentFile.Problem) -> String {
        skipBlanks()
        guard let quote = here, quote == "\"" || quote == "'" else {
            var raw = ""
            while let scalar = here, scalar != "\n" {
                if scalar == "#" && text[index - 1].properties.isWhitespace { break }
                raw.unicodeScalars.append(scalar)
                advance()
            }
            while raw.last?.isWhitespace == true { raw.removeLast() }
            return try substitute(raw, of: name)
        }
        let start = (index, line)
        // Compose reads \' as a quote. In 'C:\dir\' it ends the value, which shows in what follows on the line.
        var raw = quoted(by: quote, escapes: quote == "\"")
        if quote == "'", raw?.hasSuffix("\\") == true, !isAtValueEnd {
            (index, line) = start
            raw = quoted(by: quote, escapes: true)
        }
        guard let raw else {
            (index, line) = start
            throw problem("the quotes that begin here are never closed")
        }
        if !isAtValueEnd {
            reading.warnings.append(
                problem("the text after the closing quote of \(name) is ignored", as: .textAfterQuote))
        }
        return quote == "'" ? raw : try substitute(raw, of: name)
    }

    private var isAtValueEnd: Bool {
        let next = text[min(index, text.count)...].first { $0 != " " && $0 != "\t" }
        return next == nil || next == "\n" || next == "#"
    }

    /// Reads from an opening quote to behind the closing one; nil if there is none.
    private mutating func quoted(by quote: UnicodeScalar, escapes: Bool) -> String? {
        guard !unclosed.contains(quote) else { return nil }
        advance()
        var raw = ""
        while let scalar = here {
            advance()
            if scalar == quote { return raw }
            if scalar == "\\" && escapes, let escaped = here, quote == "\"" || escaped == quote {
                raw += quote == "'" ? "'" : Self.unescaped(escaped)
                advance()
            } else {
                raw.unicodeScalars.append(scalar)
            }
        }
        unclosed.insert(quote)
        return nil
    }

    private static func unescaped(_ scalar: UnicodeScalar) -> String {
        switch scalar {
        case "n": "\n"
        case "r": "\r"
        case "t": "\t"
        // Two dollars are one after the variables are put in.
        case "$": "$$"
        case "\"", "\\": String(scalar)
        default: "\\" + String(scalar)
        }
    }

    private mutating func substitute(_ raw: String, of name: String) throws(EnvironmentFile.Problem) -> String {
        let value: String
        do throws(Interpolation.Problem) {
            value = try interpolation.substitute(raw)
        } catch {
            var found = problem("the value of \(name)\(error.isSyntax ? "" : ":") \(error.withoutText)")
            found.lacksVariable = !error.isSyntax
            throw found
        }
        reading.used.formUnion(interpolation.used)
        for unset in interpolation.unset {
            reading.warnings.append(
                problem(
                    "the variable \(unset) is not set, so it is left out of \(name); put the value in single quotes "
                        + "to keep the $", as: .unsetVariableInFile))
        }
        return value
    }
}
