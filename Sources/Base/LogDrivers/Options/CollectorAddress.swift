import SwarmCore

/// A socket that receives log messages.
package enum CollectorAddress: Sendable, Equatable, CustomStringConvertible {
    case udp(host: String, port: Int)
    case tcp(host: String, port: Int)
    case tls(host: String, port: Int)
    case unixStream(path: String)
    case unixDatagram(path: String)

    /// Parses `scheme://host[:port]` or `scheme:///path`. Nil for an unknown scheme or a malformed address.
    init?(url: String, defaultPort: Int?) {
        let parts: URLParts = URLParts(url)
        let (scheme, path) = (parts.scheme?.lowercased(), parts.target)
        if scheme == "unix" || scheme == "unixgram" {
            // 107 bytes is the most that a socket address holds.
            guard parts.authority.isEmpty, (1...107).contains(path.utf8.count), !path.utf8.contains(0) else {
                return nil
            }
            self = scheme == "unix" ? .unixStream(path: String(path)) : .unixDatagram(path: String(path))
            return
        }
        guard let (name, digits) = URLParts.split(parts.authority), name.utf8.allSatisfy({ $0 > 32 }),
            let port = digits?.isEmpty == false ? Int(digits ?? "") : defaultPort, (1...65_535).contains(port)
        else { return nil }
        let host: String = name.isEmpty ? "127.0.0.1" : String(name)
        switch scheme {
        case "udp": self = .udp(host: host, port: port)
        case "tcp": self = .tcp(host: host, port: port)
        case "tls", "tcp+tls": self = .tls(host: host, port: port)
        default: return nil
        }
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
