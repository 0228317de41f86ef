package import SwarmCore

/// Lets one other swarm link itself to the swarm that made the token.
///
/// It holds that swarm's roots, so the secret is sent only to a gateway that has proved who it is.
package struct PeerToken: Sendable, Equatable, Codable {
    package static let prefix: String = "SWMPEER-1-"
    package static let defaultLifetime: Duration = .seconds(3600)
    package static let maximumLifetime: Duration = .seconds(7 * 24 * 3600)
    private static let maximumLength: Int = 32 << 10

    package var issuer: PeerCatalog
    package var secret: String
    package var expiresAt: Timestamp

    package init(issuer: PeerCatalog, expiresAt: Timestamp, using generator: inout some RandomNumberGenerator) {
        self.issuer = PeerCatalog(clusterID: issuer.clusterID, roots: issuer.roots, gateways: issuer.gateways)
        self.expiresAt = expiresAt
        secret = Base64.string((0..<30).map { _ in UInt8.random(in: .min ... .max, using: &generator) })
    }

    /// Errors never repeat the text, which may be a secret.
    package init(text: String) throws(SwarmError) {
        let remedy: String = "use the whole output of `swarmctl peer token` on a manager of the other swarm"
        guard text.hasPrefix(Self.prefix) else {
            let kind: String = text.hasPrefix("SWMTKN-") ? "a join token" : "not a peer token"
            throw SwarmError(.invalidArgument, "invalid peer token: this is \(kind); \(remedy)")
        }
        guard text.utf8.count <= Self.maximumLength,
            let bytes = Base64.decode(Array(text.utf8.dropFirst(Self.prefix.utf8.count))),
            let token = try? Packed.decode(PeerToken.self, from: bytes), (try? token.issuer.validate()) != nil
        else { throw SwarmError(.invalidArgument, "invalid peer token: it is damaged or incomplete; \(remedy)") }
        self = token
    }

    package func text() throws(SwarmError) -> String { Self.prefix + Base64.string(try PackedValue(self).bytes) }

    /// The checks that the swarm which was given the token can make by itself.
    package func check(forCluster clusterID: String, at time: Timestamp) throws(SwarmError) {
        guard issuer.clusterID != clusterID else {
            throw SwarmError(
                .invalidArgument,
                "the peer token was made by this swarm, or by a copy of it with the same cluster ID: run "
                    + "`swarmctl peer add` in the other swarm")
        }
        guard time < expiresAt else { throw Self.expired(at: expiresAt) }
    }

    /// Nil is the default.
    package static func lifetime(_ text: String?) throws(SwarmError) -> Duration {
        guard let text else { return defaultLifetime }
        let lifetime: Duration = .nanoseconds((try? GoDuration.parse(text)) ?? 0)
        guard (.seconds(1)...maximumLifetime).contains(lifetime) else {
            throw SwarmError(
                .invalidArgument,
                "invalid expiry \(String(text.prefix(40)).debugDescription): give a duration from 1s to 168h")
        }
        return lifetime
    }

    static func expired(at time: Timestamp) -> SwarmError { refusal("expired at \(time)") }

    static func refusal(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "the peer token \(reason): make a new one with `swarmctl peer token`")
    }
}
