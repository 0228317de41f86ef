package import SwarmCore
import SwarmModel

/// Where a swarm's gateway listens: an IPv4 address or a host name, and a port.
package struct GatewayAddress: Sendable, Hashable, LosslessStringConvertible, CodableAsText {
    package static let defaultPort: UInt16 = 2378
    /// For one swarm.
    package static let maximumCount: Int = 16

    package let host: String
    package let port: UInt16

    package init?(_ text: String) { try? self.init(parsing: text, defaultPort: Self.defaultPort) }

    package init(parsing text: String, defaultPort: UInt16) throws(SwarmError) {
        let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let port = parts.count == 2 ? UInt16(parts[1]) : defaultPort, port > 0,
            Self.isHost(String(parts[0]))
        else {
            throw SwarmError(
                .invalidArgument,
                "invalid gateway \(String(text.prefix(100)).debugDescription): use HOST[:PORT], with a host name or "
                    + "an IPv4 address that the other swarm can reach")
        }
        (host, self.port) = (String(parts[0]), port)
    }

    package var description: String { "\(host):\(port)" }

    /// Unspecified, link-local and multicast addresses never lead to another swarm.
    private static func isHost(_ text: String) -> Bool {
        if let octets = IPv4Address(text)?.octets {
            return octets.0 != 0 && octets.0 < 224 && (octets.0, octets.1) != (169, 254)
        }
        let labels: [Substring] = text.split(separator: ".", omittingEmptySubsequences: false)
        // Resolvers read other spellings of numbers as addresses too.
        return text.utf8.count <= 253 && labels.last?.first?.isLetter == true
            && labels.allSatisfy { (try? NameRule.checkService(String($0))) != nil }
    }
}
