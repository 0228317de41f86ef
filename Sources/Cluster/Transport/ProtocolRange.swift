import SwarmWire

/// The versions of one protocol that this node offers in the TLS handshake (ALPN), such as `swarm/2` and `swarm/1`.
struct ProtocolRange: Sendable, CustomStringConvertible {
    let family: String
    let newest: WireVersion

    static func peers(upTo newest: WireVersion = .newest) -> Self { Self(family: "swarm", newest: newest) }
    static func gossip(upTo newest: WireVersion = .newest) -> Self { Self(family: "swarm-gossip", newest: newest) }

    /// Newest first: the server selects the first of its own names that the client offers.
    var names: [String] { versions.map(name) }

    /// The version that the handshake selected; nil if the two ranges do not overlap.
    func version(of negotiated: String?) -> WireVersion? { versions.first { name(of: $0) == negotiated } }

    var description: String { names.joined(separator: " or ") }

    private var versions: [WireVersion] { WireVersion.allCases.filter { $0 <= newest }.sorted(by: >) }

    private func name(of version: WireVersion) -> String { "\(family)/\(version.rawValue)" }
}
