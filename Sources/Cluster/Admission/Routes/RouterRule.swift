/// A Traefik router's rule, and the hosts that it can match.
///
/// Traefik reads a rule as an expression of Go. This reads only calls with strings, `!`, `&&`, `||` and parentheses,
/// so that the two cannot disagree about a comment or an escape.
package struct RouterRule: Sendable, Equatable {
    package struct Argument: Sendable, Equatable {
        /// Escapes stay as they are written, so a string with one is no host name.
        package let text: String
        /// Whether it is in backticks, where a backslash is no escape.
        package let isRaw: Bool
    }

    package indirect enum Term: Sendable, Equatable {
        case call(String, [Argument])
        case not(Term)
        case all([Term])
        case any([Term])
    }

    package let term: Term
    package let hosts: Set<String>
    /// Whether every request that matches is for one of ``hosts``.
    package let isLimitedToHosts: Bool
    /// Whether a line ends after a name, a string or a `)` before the rule does. Go ends the expression there.
    package let hasEarlyLineBreak: Bool

    /// Nil if the text is no rule.
    package init?(_ text: String) {
        var reader: Reader = Reader(rest: Array(text.utf8)[...])
        guard let term = reader.alternatives(depth: 0), reader.isAtEnd else { return nil }
        var hosts: Set<String> = []
        isLimitedToHosts = Self.collect(term, into: &hosts)
        self.term = term
        self.hosts = hosts
        hasEarlyLineBreak = reader.hasEarlyLineBreak
    }

    /// Whether a text that is no rule here may be one for Traefik: it has a comment, or very many parentheses.
    package static func isBeyondReading(_ text: String) -> Bool {
        var reader: Reader = Reader(rest: Array(text.utf8)[...])
        _ = reader.alternatives(depth: 0)
        return reader.isTooDeep || reader.take("//") || reader.take("/*")
    }

    /// Returns whether the term is limited to its hosts.
    private static func collect(_ term: Term, into hosts: inout Set<String>) -> Bool {
        switch term {
        case .not: return false
        case .all(let terms): return terms.map { collect($0, into: &hosts) }.contains(true)
        case .any(let terms): return !terms.map { collect($0, into: &hosts) }.contains(false)
        case .call(let matcher, let arguments):
            guard ["host", "hostheader", "hostsni"].contains(matcher.lowercased()) else { return false }
            let names: [String] = arguments.compactMap { HostName.normalized($0.text) }
            hosts.formUnion(names)
            return names.count == arguments.count
        }
    }

    private struct Reader {
        static let maximumDepth: Int = 32

        var rest: ArraySlice<UInt8>
        var isTooDeep: Bool = false
        var hasEarlyLineBreak: Bool = false
        var isAfterOperand: Bool = false

        var isAtEnd: Bool { rest.allSatisfy { $0 <= 0x20 } }

        mutating func alternatives(depth: Int) -> Term? {
            var options: [Term] = []
            repeat {
                var terms: [Term] = []
                repeat {
                    guard let next = term(depth: depth) else { return nil }
                    terms.append(next)
                } while take("&&")
                options.append(terms.count == 1 ? terms[0] : .all(terms))
            } while take("||")
            return options.count == 1 ? options[0] : .any(options)
        }

        private mutating func term(depth: Int) -> Term? {
            guard depth < Self.maximumDepth else {
                isTooDeep = true
                return nil
            }
            if take("!") { return term(depth: depth + 1).map(Term.not) }
            if take("(") {
                guard let inner = alternatives(depth: depth + 1), take(")") else { return nil }
                return inner
            }
            let matcher: String = String(decoding: rest.drop { $0 <= 0x20 }.prefix(while: isNameByte), as: UTF8.self)
            guard !matcher.isEmpty, take(matcher) else { return nil }
            isAfterOperand = true
            guard take("(") else { return nil }
            var arguments: [Argument] = []
            repeat {
                // Go allows a comma after the last argument.
                if !arguments.isEmpty, take(")") { return .call(matcher, arguments) }
                guard let argument = string() else { return nil }
                arguments.append(argument)
            } while take(",")
            return take(")") ? .call(matcher, arguments) : nil
        }

        private mutating func string() -> Argument? {
            let isRaw: Bool = take("`")
            guard isRaw || take("\"") else { return nil }
            isAfterOperand = true
            var bytes: [UInt8] = []
            while let byte = rest.popFirst() {
                if byte == UInt8(ascii: isRaw ? "`" : "\"") {
                    return Argument(text: String(decoding: bytes, as: UTF8.self), isRaw: isRaw)
                }
                bytes.append(byte)
                if !isRaw, byte == UInt8(ascii: "\\"), let escaped = rest.popFirst() { bytes.append(escaped) }
            }
            return nil
        }

        mutating func take(_ token: String) -> Bool {
            let blanks: ArraySlice<UInt8> = rest.prefix { $0 <= 0x20 }
            guard rest.dropFirst(blanks.count).starts(with: token.utf8) else { return false }
            if isAfterOperand, blanks.contains(0x0a) { hasEarlyLineBreak = true }
            rest.removeFirst(blanks.count + token.utf8.count)
            isAfterOperand = token == ")"
            return true
        }
    }
}
