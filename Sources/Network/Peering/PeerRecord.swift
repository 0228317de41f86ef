package import SwarmCore
import SwarmModel

/// What a swarm stores about one peer. A token and its link share the record, so one write uses the token up.
package struct PeerRecord: ResourcePayload, Equatable {
    /// A token that has not been used.
    package struct Invitation: Sendable, Equatable, Codable {
        /// Of the token's secret.
        package var digest: String
        package var expiresAt: Timestamp

        package init(digest: String, expiresAt: Timestamp) { (self.digest, self.expiresAt) = (digest, expiresAt) }
    }

    package static let kind: String = "peer"
    package static let maximumCount: Int = 32

    /// Its part of ``ImportAddress/range``.
    package var block: UInt16
    /// Where the peer reaches this swarm; empty is the managers' addresses.
    package var ownGateways: [GatewayAddress] = []
    package var invitation: Invitation?
    /// Of the last token that was used.
    package var usedDigest: String?
    package var link: PeerLink?

    /// A record for one more peer beside `others`.
    package init(beside others: [PeerRecord], using generator: inout some RandomNumberGenerator) throws(SwarmError) {
        let taken: Set<UInt16> = Set(others.map(\.block))
        guard others.count < Self.maximumCount,
            let free = (0..<ImportAddress.blocks).filter({ !taken.contains($0) }).randomElement(using: &generator)
        else {
            throw SwarmError(
                .failedPrecondition,
                "a swarm has at most \(Self.maximumCount) peers, unused tokens included: remove one with "
                    + "`swarmctl peer rm`")
        }
        block = free
    }

    package func validate() throws(SwarmError) {
        guard ownGateways.count <= GatewayAddress.maximumCount else {
            throw SwarmError(.invalidArgument, "give at most \(GatewayAddress.maximumCount) gateways")
        }
    }

    /// The link, unless the peer has removed it.
    package var activeLink: PeerLink? { link?.isWithdrawn == true ? nil : link }

    /// Uses up the token with that digest, and returns the name of the record that it was made for.
    package static func redeem(
        _ digest: String, by catalog: PeerCatalog, in records: inout [String: PeerRecord], at time: Timestamp
    ) throws(SwarmError) -> String {
        guard let (name, record) = records.first(where: { $0.value.invitation?.digest == digest }) else {
            let isUsed: Bool = records.values.contains { $0.usedDigest == digest }
            throw PeerToken.refusal(
                isUsed
                    ? "has been used already" : "is unknown to the other swarm, which may have replaced or removed it"
            )
        }
        if let expiry = record.invitation?.expiresAt, time >= expiry { throw PeerToken.expired(at: expiry) }
        // The caller is a stranger so far, and learns no names.
        guard (try? checkLink(of: name, to: catalog.clusterID, in: records)) != nil else {
            throw SwarmError(
                .conflict,
                "the other swarm knows this one under another name, or made the token for a different peer: check "
                    + "`swarmctl peer ls` there")
        }
        var linked: PeerRecord = record
        try linked.establish(catalog)
        (linked.invitation, linked.usedDigest) = (nil, digest)
        records[name] = linked
        return name
    }

    /// Names and swarms correspond one to one, because exports and allow lists go by the name.
    package static func checkLink(
        of name: String, to clusterID: String, in records: [String: PeerRecord]
    ) throws(SwarmError) {
        if let other = records.first(where: { $0.key != name && $0.value.link?.clusterID == clusterID })?.key {
            throw SwarmError(.conflict, "that swarm is the peer \(other) already: use that name, or remove it first")
        }
        guard records[name]?.link.map({ $0.clusterID == clusterID }) != false else {
            throw SwarmError(.conflict, "peer \(name) is another swarm: choose another name, or remove it first")
        }
    }

    /// Links the record, or renews its link. Imports that stay keep their addresses.
    package mutating func establish(_ catalog: PeerCatalog) throws(SwarmError) {
        var renewed: PeerLink = link ?? PeerLink(clusterID: catalog.clusterID)
        (renewed.isWithdrawn, renewed.revision) = (false, PeerDirectory.Revision())
        try renewed.follow(catalog)
        link = renewed
    }
}

/// The last cross-signed root of this swarm. With it, a peer that missed a rotation can still verify this swarm.
package struct PeerCrossSignature: ResourcePayload, Equatable {
    package static let kind: String = "peer-cross-signature"
    package static let name: String = "latest"

    /// PEM.
    package var certificate: String

    package init(certificate: String) { self.certificate = certificate }

    package func validate() {}
}
