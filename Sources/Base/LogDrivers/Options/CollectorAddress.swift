/// A socket that receives log messages.
package enum CollectorAddress: Sendable, Equatable, CustomStringConvertible {
    case udp(host: String, port: Int)
    case tcp(host: String, port: Int)
    case tls(host: String, port: Int)
    case unixStream(path: String)
    case unixDatagram(path: String)

    /// Parses `scheme://host[:port]` or `scheme:///path`. Nil for an unknown scheme or a malformed address.
    init?(url: String, defaultPort: Int?) {
        guard let separator = url.firstRange(of: "://") else { return nil }
        let (scheme, rest) = (url[..<separator.lowerBound].lowercased(), url[separator.upperBound...])
        if scheme == "unix" || scheme == "unixgram" {
            // 107 bytes is the most that a socket address holds.
            guard rest.hasPrefix("/"), rest.utf8.count <= 107, !rest.utf8.contains(0) else { return nil }
            self = scheme == "unix" ? .unixStream(path: String(rest)) : .unixDatagram(path: String(rest))
            return
        }
        guard let (host, port) = Self.split(rest.prefix { $0 != "/" }, defaultPort: defaultPort) else { return nil }
        switch scheme {
        case "udp": self = .udp(host: host, port: port)
        case "tcp": self = .tcp(host: host, port: port)
        case "tls", "tcp+tls": self = .tls(host: host, port: port)
        default: return nil
        }
    }

    private static func split(_ authority: Substring, defaultPort: Int?) -> (host: String, port: Int)? {
        var host = authority.prefix { $0 != ":" }
        var rest = authority.dropFirst(host.count)
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            (host, rest) = (authority[..<end].dropFirst(), authority[end...].dropFirst())
        }
        guard rest.isEmpty || rest.hasPrefix(":"), host.utf8.allSatisfy({ $0 > 32 }),
            let port = rest.count > 1 ? Int(rest.dropFirst()) : defaultPort, (1...65_535).contains(port)
        else { return nil }
        return (host.isEmpty ? "127.0.0.1" : String(host), port)
    }

    package var description: String {
        func url(_ scheme: String, _ host: String, _ port: Int) -> String {
            "\(scheme)://\(host.contains(":") ? "[\(host)]" : host):\(port)"
        }
        return switch self {
        case .udp(let host, let port): url("udp", host, port)
        case .tcp(let host, let port): url("tcp", host, port)
        case .tls(let host, let port): url("tls", host, port)
        case .unixStream(let path): "unix://" + path
        case .unixDatagram(let path): "unixgram://" + path
        }
    }
}
