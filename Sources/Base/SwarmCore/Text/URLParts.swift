/// Splits `[SCHEME://]AUTHORITY[/PATH]`. It decodes nothing and changes no case: each caller has its own rules.
package struct URLParts: Sendable {
    package let scheme: Substring?
    package let authority: Substring
    /// All that follows the authority.
    package let target: Substring

    /// Without `allowsQuery`, a `?` does not end the authority, so that a check of the host refuses it.
    package init(_ text: String, allowsQuery: Bool = false) {
        let separator: Range<String.Index>? = text.firstRange(of: "://")
        scheme = separator.map { text[..<$0.lowerBound] }
        authority = text[(separator?.upperBound ?? text.startIndex)...].prefix {
            $0 != "/" && !(allowsQuery && $0 == "?")
        }
        target = text[authority.endIndex...]
    }

    package var isWeb: Bool { scheme == "http" || scheme == "https" }

    /// Splits `HOST[:PORT]` or `[HOST][:PORT]`, and removes the brackets. Either part may be empty.
    package static func split(_ authority: Substring) -> (host: Substring, port: Substring?)? {
        var host: Substring = authority.prefix { $0 != ":" }
        var rest: Substring = authority[host.endIndex...]
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            (host, rest) = (authority[..<end].dropFirst(), authority[end...].dropFirst())
        }
        return rest.isEmpty ? (host, nil) : rest.hasPrefix(":") ? (host, rest.dropFirst()) : nil
    }

    package static func isHostName(_ host: Substring) -> Bool {
        !host.isEmpty && host.isAlphanumeric(or: "-._")
    }
}
