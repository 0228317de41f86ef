import NIOCore
import NIOPosix
import SwarmCore

/// Where a node may be reached: `10.0.0.1`, `10.0.0.1:2377`, `[fd00::1]:2377`, `fd00::1` or a host's name.
struct Endpoint: Equatable, CustomStringConvertible {
    var host: String
    var port: UInt16

    /// Nil when the text is no address.
    init?(_ text: String, defaultPort: UInt16) {
        let isBareIPv6 = !text.hasPrefix("[") && text.firstIndex(of: ":") != text.lastIndex(of: ":")
        guard let (host, digits) = isBareIPv6 ? (text[...], nil) : URLParts.split(text[...]),
            let port = digits.map({ UInt16($0) }) ?? defaultPort,
            !host.isEmpty, host.utf8.count <= 255, host.allSatisfy({ $0.isASCII && !$0.isWhitespace })
        else { return nil }
        self.host = String(host)
        self.port = port
    }

    var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

extension ClientBootstrap {
    /// Numbers are taken as they are, names are looked up.
    func connect(to endpoint: Endpoint) -> EventLoopFuture<any Channel> {
        guard let address = try? SocketAddress(ipAddress: endpoint.host, port: Int(endpoint.port)) else {
            return connect(host: endpoint.host, port: Int(endpoint.port))
        }
        return connect(to: address)
    }
}

extension SocketAddress {
    /// Without the port, for messages that are rate-bounded by it.
    var host: String { ipAddress ?? "unknown" }
    var endpoint: String {
        let host = self.host
        return (host.contains(":") ? "[\(host)]" : host) + ":\(port ?? 0)"
    }
}
