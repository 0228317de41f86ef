/// The hosts that a Traefik router's rule can match.
///
/// Traefik reads a rule as an expression of Go. This reads only calls with strings, `!`, `&&`, `||` and parentheses,
/// so that the two cannot disagree about a comment or an escape.
package struct RouterRule: Sendable, Equatable {
    package private(set) var hosts: Set<String> = []
    /// Whether every request that matches is for one of ``hosts``.
    package private(set) var isLimitedToHosts: Bool = false

    /// Whether a `Host` has several names, which only the syntax of Traefik 2 allows.
    package private(set) var listsHosts: Bool = false
    /// Whether a name in a `Host` is empty or has white space, so that no request matches it.
    package private(set) var hasBlanksInHost: Bool = false

    private init(hosts: Set<String> = [], isLimitedToHosts: Bool = false) {
        (self.hosts, self.isLimitedToHosts) = (hosts, isLimitedToHosts)
    }

    /// Nil if the text is no rule.
    package init?(_ text: String) {
        var reader: Reader = Reader(rest: Array(text.utf8)[...])
        guard let rule = reader.alternatives(depth: 0), reader.isAtEnd else { return nil }
        self = rule
        (listsHosts, hasBlanksInHost) = (reader.listsHosts, reader.hasBlanksInHost)
    }

    private struct Reader {
        static let maximumDepth: Int = 32

        var rest: ArraySlice<UInt8>
        var listsHosts: Bool = false
        var hasBlanksInHost: Bool = false

        var isAtEnd: Bool { rest.allSatisfy { $0 <= 0x20 } }

        mutating func alternatives(depth: Int) -> RouterRule? {
            var result: RouterRule = RouterRule(isLimitedToHosts: true)
            repeat {
                var isLimited: Bool = false
                repeat {
                    guard let term = term(depth: depth) else { return nil }
                    result.hosts.formUnion(term.hosts)
                    isLimited = isLimited || term.isLimitedToHosts
                } while take("&&")
                result.isLimitedToHosts = result.isLimitedToHosts && isLimited
            } while take("||")
            return result
        }

        private mutating func term(depth: Int) -> RouterRule? {
            guard depth < Self.maximumDepth else { return nil }
            if take("!") { return term(depth: depth + 1).map { _ in RouterRule() } }
            if take("(") { return alternatives(depth: depth + 1).flatMap { take(")") ? $0 : nil } }
            let matcher: String = String(decoding: rest.prefix(while: isNameByte), as: UTF8.self)
            guard !matcher.isEmpty, take(matcher), take("(") else { return nil }
            var arguments: [String] = []
            repeat {
                guard let argument = string() else { return nil }
                arguments.append(argument)
            } while take(",")
            guard take(")") else { return nil }
            guard ["host", "hostheader", "hostsni"].contains(matcher.lowercased()) else { return RouterRule() }
            if arguments.count > 1 { listsHosts = true }
            if arguments.contains(where: { $0.isEmpty || $0.contains(where: \.isWhitespace) }) {
                hasBlanksInHost = true
            }
            let hosts: [String] = arguments.compactMap(HostName.normalized)
            return RouterRule(hosts: Set(hosts), isLimitedToHosts: hosts.count == arguments.count)
        }

        /// Escapes stay as they are written, so a string with one is no host name.
        private mutating func string() -> String? {
            let isRaw: Bool = take("`")
            guard isRaw || take("\"") else { return nil }
            var bytes: [UInt8] = []
            while let byte = rest.popFirst() {
                if byte == UInt8(ascii: isRaw ? "`" : "\"") { return String(decoding: bytes, as: UTF8.self) }
                bytes.append(byte)
                if !isRaw, byte == UInt8(ascii: "\\"), let escaped = rest.popFirst() { bytes.append(escaped) }
            }
            return nil
        }

        private mutating func take(_ token: String) -> Bool {
            rest = rest.drop { $0 <= 0x20 }
            guard rest.starts(with: token.utf8) else { return false }
            rest.removeFirst(token.utf8.count)
            return true
        }
    }
}
