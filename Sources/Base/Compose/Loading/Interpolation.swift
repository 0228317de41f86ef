/// Puts the values of variables into texts.
struct Interpolation {
    let dialect: Dialect
    private let variables: [String: String]
    /// Values for names that `variables` lacks.
    var fallbacks: [String: String] = [:]
    /// Values for names that `fallbacks` lacks too.
    var defaults: [String: String] = [:]
    private let budget: StackBudget
    /// Variables that were asked for, have no value and no default; in the order of appearance.
    private(set) var unset: [String] = []
    /// Variables whose value decided the text at hand.
    private(set) var used: [String] = []
    /// The variables of all texts so far, whether or not they have a value.
    private(set) var asked: [String: VariableUse] = [:]
    /// Whether a lone `$` was kept in the text at hand.
    private(set) var hasLoneDollar = false
    /// A name without braces in the text at hand that Docker's client would read a default after.
    private(set) var unbraced: String?

    struct Problem: Error {
        var message: String
        /// Whether the text is malformed. The message then quotes a part of it.
        var isSyntax = false

        /// The message for a text that may be a password.
        var withoutText: String {
            isSyntax
                ? "has a ${ that does not start a variable such as ${NAME} or ${NAME:-default}; write $$ for a $"
                : message
        }
    }

    init(_ dialect: Dialect, _ variables: [String: String], budget: StackBudget = StackBudget()) {
        (self.dialect, self.variables, self.budget) = (dialect, variables, budget)
    }

    private func lookUp(_ name: String) -> String? { variables[name] ?? fallbacks[name] ?? defaults[name] }

    mutating func substitute(_ text: String) throws(Problem) -> String {
        // What was found in the text before is no news of this one.
        (hasLoneDollar, unbraced, unset, used) = (false, nil, [], [])
        guard text.utf8.contains(UInt8(ascii: "$")) else { return text }
        if let refusal = budget.refusal { throw Problem(message: refusal.message) }
        let bytes = Array(text.utf8)
        let result =
            switch dialect {
            case .docker: try docker(bytes, text)
            case .specification: try specification(bytes[...], depth: 0)
            }
        return String(decoding: result, as: UTF8.self)
    }

    /// Without `mutating`, a call would copy `self` before its argument changes `asked`, and so copy that too.
    private mutating func append(_ more: some Collection<UInt8>, to result: inout [UInt8]) throws(Problem) {
        budget.spend(more.count, on: .text, at: nil)
        if let refusal = budget.refusal { throw Problem(message: refusal.message) }
        guard result.count + more.count <= StackLimits.interpolatedBytesMax else {
            throw Problem(
                message: "interpolation yields more than \(StackLimits.interpolatedBytesMax) bytes in one value; move "
                    + "the text to a config")
        }
        result += more
    }

    private static func isNameStart(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "_") || (0x41...0x5a).contains(byte) || (0x61...0x7a).contains(byte)
    }

    private static func isName(_ byte: UInt8) -> Bool { isNameStart(byte) || (0x30...0x39).contains(byte) }

    private static func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    // MARK: The Compose Specification

    private mutating func specification(_ bytes: ArraySlice<UInt8>, depth: Int) throws(Problem) -> [UInt8] {
        guard depth <= StackLimits.interpolationDepthMax else {
            throw Problem(message: "variables are nested more than \(StackLimits.interpolationDepthMax) deep")
        }
        var result: [UInt8] = []
        var index = bytes.startIndex
        func at(_ index: Int) -> UInt8 { index < bytes.endIndex ? bytes[index] : 0 }
        while index < bytes.endIndex {
            let run = bytes[index...].prefix { $0 != UInt8(ascii: "$") }
            try append(run, to: &result)
            index = run.endIndex
            guard index < bytes.endIndex else { break }
            let next = at(index + 1)
            if next == UInt8(ascii: "$") {
                try append([next], to: &result)
                index += 2
            } else if next == UInt8(ascii: "{") {
                guard let end = Self.closingBrace(bytes, from: index + 1) else {
                    throw Problem(message: "\"\(Self.text(bytes[index...]))\" has no closing brace", isSyntax: true)
                }
                try append(try expression(bytes[(index + 2)..<end], depth: depth), to: &result)
                index = end + 1
            } else if Self.isNameStart(next) {
                let name = bytes[(index + 1)...].prefix(while: Self.isName)
                try append(Array(value(Self.text(name)).utf8), to: &result)
                index = name.endIndex
                let mark = at(index) == UInt8(ascii: ":") ? at(index + 1) : at(index)
                if mark == UInt8(ascii: "-") || mark == UInt8(ascii: "?") { unbraced = Self.text(name) }
            } else {
                hasLoneDollar = true
                try append([UInt8(ascii: "$")], to: &result)
                index += 1
            }
        }
        return result
    }

    private static func closingBrace(_ bytes: ArraySlice<UInt8>, from start: Int) -> Int? {
        var depth = 0
        for index in start..<bytes.endIndex {
            if bytes[index] == UInt8(ascii: "{") { depth += 1 }
            if bytes[index] == UInt8(ascii: "}") {
                depth -= 1
                if depth == 0 { return index }
            }
        }
        return nil
    }

    private mutating func value(_ name: String) -> String {
        if asked[name] == nil { asked[name] = VariableUse() }
        guard let value = lookUp(name) else {
            unset.append(name)
            return ""
        }
        used.append(name)
        return value
    }

    /// `NAME`, or `NAME` with one of `:-` `-` `:?` `?` `:+` `+` and a word.
    private mutating func expression(_ bytes: ArraySlice<UInt8>, depth: Int) throws(Problem) -> [UInt8] {
        let nameBytes = bytes.prefix(while: Self.isName)
        guard let first = nameBytes.first, Self.isNameStart(first) else {
            throw Problem(message: "\"${\(Self.text(bytes))}\" names no variable", isSyntax: true)
        }
        let name = Self.text(nameBytes)
        var rest = bytes[nameBytes.endIndex...]
        if rest.isEmpty { return Array(value(name).utf8) }
        let isStrict = rest.first == UInt8(ascii: ":")
        if isStrict { rest = rest.dropFirst() }
        let word = rest.dropFirst()
        let use = VariableUse(
            defaultValue: rest.first == UInt8(ascii: "-") ? Self.text(word) : nil,
            requirement: rest.first == UInt8(ascii: "?") ? Self.text(word) : nil)
        asked.merge([name: use], uniquingKeysWith: VariableUse.merged)
        let found = lookUp(name)
        let isPresent = found != nil && !(isStrict && found == "")
        if isPresent { used.append(name) }
        switch rest.first {
        case UInt8(ascii: "-"):
            return isPresent ? Array((found ?? "").utf8) : try specification(word, depth: depth + 1)
        case UInt8(ascii: "+"): return isPresent ? try specification(word, depth: depth + 1) : []
        case UInt8(ascii: "?"):
            if isPresent { return Array((found ?? "").utf8) }
            let reason = Self.text(try specification(word, depth: depth + 1))
            throw Problem(
                message: "required variable \(name) is missing a value" + (reason.isEmpty ? "" : ": \(reason)"))
        default: throw Problem(message: "\"${\(Self.text(bytes))}\" is not valid variable syntax", isSyntax: true)
        }
    }

    // MARK: Docker

    /// One regular expression's worth: no nesting, and a default may follow a name without braces.
    private mutating func docker(_ bytes: [UInt8], _ text: String) throws(Problem) -> [UInt8] {
        var result: [UInt8] = []
        var index = 0
        func at(_ index: Int) -> UInt8 { index < bytes.count ? bytes[index] : 0 }
        while index < bytes.count {
            let run = bytes[index...].prefix { $0 != UInt8(ascii: "$") }
            try append(run, to: &result)
            index = run.endIndex
            guard index < bytes.count else { break }
            let isBraced = at(index + 1) == UInt8(ascii: "{")
            let start = index + (isBraced ? 2 : 1)
            if at(index + 1) == UInt8(ascii: "$") {
                try append([UInt8(ascii: "$")], to: &result)
                index += 2
                continue
            }
            guard Self.isNameStart(at(start)) else { throw Problem(message: text) }
            var end = start
            while Self.isName(at(end)) && end < bytes.count { end += 1 }
            let mark = at(end) == UInt8(ascii: ":") ? end + 1 : end
            if at(mark) == UInt8(ascii: "-") || at(mark) == UInt8(ascii: "?") {
                while end < bytes.count && bytes[end] != UInt8(ascii: "}") { end += 1 }
            }
            if isBraced { guard at(end) == UInt8(ascii: "}") else { throw Problem(message: text) } }
            try append(Array(dockerValue(Self.text(bytes[start..<end])).utf8), to: &result)
            index = isBraced ? end + 1 : end
        }
        return result
    }

    private mutating func dockerValue(_ expression: String) throws(Problem) -> String {
        for mark in [":-", "-", ":?", "?"] {
            guard let (name, word) = Self.split(expression, at: mark) else { continue }
            let found = lookUp(name)
            let isPresent = found != nil && !(mark.hasPrefix(":") && found == "")
            if isPresent { return value(name) }
            if mark.hasSuffix("-") { return word }
            throw Problem(message: "required variable \(name) is missing a value: \(word)")
        }
        return value(expression)
    }

    private static func split(_ text: String, at mark: String) -> (String, String)? {
        let (bytes, pattern) = (Array(text.utf8), Array(mark.utf8))
        guard bytes.count >= pattern.count else { return nil }
        for start in 0...(bytes.count - pattern.count)
        where bytes[start..<(start + pattern.count)].elementsEqual(pattern) {
            return (Self.text(bytes[..<start]), Self.text(bytes[(start + pattern.count)...]))
        }
        return nil
    }
}
