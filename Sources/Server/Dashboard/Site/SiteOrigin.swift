import SwarmCore

/// The scheme, host and port at which a browser reaches the dashboard.
package struct SiteOrigin: Sendable, Equatable, CustomStringConvertible {
    package var usesTLS: Bool
    /// In lower case. An IPv6 address has no brackets.
    package var host: String
    package var port: Int

    package init(usesTLS: Bool, host: String, port: Int) {
        (self.usesTLS, self.host, self.port) = (usesTLS, host.lowercased(), port)
    }

    /// Parses `http://HOST[:PORT]` or `https://HOST[:PORT]`, with at most a slash after it.
    package init?(_ url: String) {
        let parts: URLParts = URLParts(url)
        guard parts.isWeb, parts.target.count <= 1 else { return nil }
        self.init(usesTLS: parts.scheme == "https", authority: parts.authority)
    }

    /// Parses the value of a `Host` header.
    init?(usesTLS: Bool, authority: Substring) {
        guard let (host, digits) = URLParts.split(authority),
            authority.hasPrefix("[") ? IPv6Address(String(host)) != nil : URLParts.isHostName(host),
            let port = UInt16(digits ?? "\(Self.standardPort(usesTLS))"), port > 0
        else { return nil }
        self.init(usesTLS: usesTLS, host: String(host), port: Int(port))
    }

    package var isAddress: Bool { IPv4Address(host) != nil || IPv6Address(host) != nil }

    package var isLoopback: Bool {
        host == "localhost" || IPv4Address(host)?.octets.0 == 127 || IPv6Address(host) == IPv6Address(high: 0, low: 1)
    }

    /// Whether the host stands for all addresses of the machine.
    package var isUnspecified: Bool {
        IPv4Address(host)?.value == 0 || IPv6Address(host) == IPv6Address(high: 0, low: 0)
    }

    package var description: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return "\(usesTLS ? "https" : "http")://\(name)\(port == Self.standardPort(usesTLS) ? "" : ":\(port)")"
    }

    private static func standardPort(_ usesTLS: Bool) -> Int { usesTLS ? 443 : 80 }
}
