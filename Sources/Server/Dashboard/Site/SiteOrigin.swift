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
        let usesTLS = url.hasPrefix("https://")
        guard usesTLS || url.hasPrefix("http://") else { return nil }
        self.init(usesTLS: usesTLS, authority: url.dropFirst(usesTLS ? 8 : 7).dropLast(url.hasSuffix("/") ? 1 : 0))
    }

    /// Parses the value of a `Host` header.
    init?(usesTLS: Bool, authority: Substring) {
        let host: Substring
        if authority.hasPrefix("["), let end = authority.firstIndex(of: "]") {
            host = authority[...end]
            guard IPv6Address(String(host.dropFirst().dropLast())) != nil else { return nil }
        } else {
            host = authority.prefix { $0 != ":" }
            guard !host.isEmpty, host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) })
            else { return nil }
        }
        let rest = authority[host.endIndex...]
        let given: UInt16? = rest.hasPrefix(":") ? UInt16(rest.dropFirst()) : nil
        guard let port = rest.isEmpty ? Self.standardPort(usesTLS) : given.map(Int.init), port > 0 else { return nil }
        self.init(usesTLS: usesTLS, host: host.filter { $0 != "[" && $0 != "]" }, port: port)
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
