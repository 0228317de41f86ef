import SwarmCore

/// Where a registry or another HTTP server listens: a host, and a port where one is named.
package struct RegistryAddress: Sendable, Hashable, CustomStringConvertible {
    package var host: String
    package var port: UInt16?

    /// Parses `HOST` or `HOST:PORT`.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard (1...2).contains(parts.count), !parts[0].isEmpty else { return nil }
        if parts.count == 2 {
            guard let port = UInt16(parts[1]), port > 0 else { return nil }
            self.port = port
        }
        host = String(parts[0])
    }

    /// Nobody but this machine can be at the other end.
    package var isLoopback: Bool {
        let host = host.lowercased()
        return host == "localhost" || host.hasSuffix(".localhost") || IPv4Address(host)?.octets.0 == 127
    }

    package var description: String { port.map { "\(host):\($0)" } ?? host }
}
