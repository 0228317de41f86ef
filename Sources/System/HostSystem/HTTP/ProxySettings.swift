import FoundationEssentials
import SwarmCore

/// Which proxy a request goes through. The values have the meaning that they have for Go's HTTP client.
package struct ProxySettings: Sendable, Equatable, CustomStringConvertible {
    package var httpProxy = ""
    package var httpsProxy = ""
    package var noProxy = ""

    package init() {}

    /// Reads `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, or their lower-case forms where they are unset or empty.
    package init(environment: [String: String]) {
        func value(_ name: String) -> String {
            [environment[name], environment[name.lowercased()]].compactMap(\.self).first { !$0.isEmpty } ?? ""
        }
        (httpProxy, httpsProxy, noProxy) = (value("HTTP_PROXY"), value("HTTPS_PROXY"), value("NO_PROXY"))
    }

    /// The variables that are set, in both cases, for a child process.
    package var environment: [String: String] {
        let set = ["HTTP_PROXY": httpProxy, "HTTPS_PROXY": httpsProxy, "NO_PROXY": noProxy].filter { !$0.value.isEmpty }
        return set.merging(set.map { ($0.key.lowercased(), $0.value) }) { first, _ in first }
    }

    package var description: String {
        "HTTP_PROXY=\(Self.masked(httpProxy)) HTTPS_PROXY=\(Self.masked(httpsProxy)) NO_PROXY=\(noProxy)"
    }

    /// Replaces the credentials of a URL, also of one that does not parse.
    package static func masked(_ url: String) -> String {
        guard let at = url.lastIndex(of: "@") else { return url }
        let scheme = url.prefix { $0.isLetter || $0.isNumber }
        return (url.hasPrefix(scheme + "://") ? scheme + "://" : "") + "xxxxx:xxxxx" + url[at...]
    }

    /// Returns nil for a direct connection. Throws if the proxy's URL is unusable: a request never bypasses a proxy.
    func server(scheme: String, address: RegistryAddress) throws(SwarmError) -> ProxyServer? {
        let isTLS = scheme == "https"
        let url = isTLS ? httpsProxy : httpProxy
        guard !url.isEmpty, !isExempt(address.host.lowercased(), address.port ?? (isTLS ? 443 : 80)) else { return nil }
        return try ProxyServer(url, variable: isTLS ? "HTTPS_PROXY" : "HTTP_PROXY")
    }

    private func isExempt(_ host: String, _ port: UInt16) -> Bool {
        let ip = IPv4Address(host)
        if RegistryAddress(host)?.isLoopback == true { return true }
        return noProxy.lowercased().split { $0 == "," || $0.isWhitespace }.contains { entry in
            if entry == "*" { return true }
            if let subnet = IPv4Subnet(String(entry)) { return ip.map(subnet.contains) ?? false }
            guard let rule = RegistryAddress(String(entry)), rule.port ?? port == port else { return false }
            if ip != nil { return rule.host == host }
            let domain = rule.host.hasPrefix("*.") ? String(rule.host.dropFirst()) : rule.host
            return domain.hasPrefix(".") ? host.hasSuffix(domain) : host == domain || host.hasSuffix("." + domain)
        }
    }
}

/// One proxy. Its description leaves out the credentials.
package struct ProxyServer: Sendable, Hashable, CustomStringConvertible {
    var host: String
    var port: Int
    var isSOCKS: Bool
    /// `user:password` in Base64.
    var basicCredentials: String?

    package var description: String { "\(host):\(port)" }

    /// Parses `[http://|socks5://][USER[:PASSWORD]@]HOST[:PORT]`.
    init(_ url: String, variable: String) throws(SwarmError) {
        func unusable(_ reason: String) -> SwarmError {
            SwarmError(.failedPrecondition, "cannot use the proxy \(variable)=\(ProxySettings.masked(url)): \(reason)")
        }
        let parts: URLParts = URLParts(String(url.drop(while: \.isWhitespace)))
        let scheme: String = parts.scheme?.lowercased() ?? "http"
        // A password may contain a slash.
        var rest: Substring = parts.authority + parts.target
        guard ["http", "socks5", "socks5h"].contains(scheme) else {
            throw unusable("only http:// and socks5:// proxies are supported. Most proxies take http:// for HTTPS too")
        }
        isSOCKS = scheme != "http"
        if let at = rest.lastIndex(of: "@") {
            guard !isSOCKS else { throw unusable("a SOCKS proxy with a password is not supported") }
            let pair = rest[..<at].percentDecodedBytes + (rest[..<at].contains(":") ? [] : [UInt8(ascii: ":")])
            basicCredentials = Data(pair).base64EncodedString()
            rest = rest[rest.index(after: at)...]
        }
        guard let address = RegistryAddress(String(rest.prefix { $0 != "/" && !$0.isWhitespace })) else {
            throw unusable("expected http://[USER:PASSWORD@]HOST[:PORT]")
        }
        (host, port) = (address.host, address.port.map(Int.init) ?? (isSOCKS ? 1080 : 80))
    }
}
