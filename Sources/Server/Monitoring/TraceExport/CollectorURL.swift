import FoundationEssentials

/// The URL to which spans are posted.
package struct CollectorURL: Sendable, Equatable {
    /// What a valid URL looks like, for errors. They do not repeat the URL, which may hold a password.
    package static let requirement = "an http:// or https:// URL without a login, such as http://jaeger:4318"
    private static let tracesPath = "/v1/traces"

    package let text: String
    /// The scheme, host and port, which are safe to log.
    package let origin: String

    /// With `isBase`, `/v1/traces` is appended unless the path already ends with it.
    package init?(_ url: String, isBase: Bool) {
        guard var parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(),
            ["http", "https"].contains(scheme), let host = parts.host, !host.isEmpty, parts.user == nil,
            (1...65_535).contains(parts.port ?? 80)
        else { return nil }
        if isBase {
            var path = parts.percentEncodedPath
            while path.hasSuffix("/") { path.removeLast() }
            parts.percentEncodedPath = path.hasSuffix(Self.tracesPath) ? path : path + Self.tracesPath
        }
        guard let complete = parts.string else { return nil }
        (text, origin) = (complete, "\(scheme)://\(host)" + (parts.port.map { ":\($0)" } ?? ""))
    }
}
