import SwarmCore
import SwarmModel
import SwarmWire

/// A protocol that this node offers in the TLS handshake (ALPN).
struct WireProtocol: Sendable, CustomStringConvertible {
    let name: String
    /// The name that release 0.1 offers. The handshake accepts it, so that such a node hears why it is refused.
    var retiredName: String?

    static let peers = WireProtocol(name: "swarm/\(WireVersion.current)", retiredName: "swarm/1")
    static let gossip = WireProtocol(name: "swarm-gossip/\(WireVersion.current)")

    /// The server selects the first of its own names that the client offers.
    var names: [String] { [name, retiredName].compactMap(\.self) }

    var description: String { name }

    /// The error for the node at `host` if the handshake has selected the retired name.
    func refusal(of negotiated: String?, at host: String) -> SwarmError? {
        guard let retiredName, negotiated == retiredName else { return nil }
        return SwarmError(
            .failedPrecondition,
            "the node at \(host) runs release 0.1, which cannot share a swarm with release 0.6 or later: "
                + FeatureLevel.wayForward)
    }
}
