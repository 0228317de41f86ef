import ClusterSecurity
import LibCrypto
import PeerRelay
import Peering
import SwarmCore
import SwarmModel

/// What a node presents on links, and the roots with which it verifies the other side.
///
/// The peers' roots are used here and nowhere else, so their certificates give no right in this swarm.
struct PeerCredentials: Sendable {
    enum Caller: Sendable {
        case ownNode(NodePrincipal)
        case peer(id: ObjectID, NodePrincipal)
    }

    static let stranger: SwarmError = SwarmError(
        .permissionDenied,
        "the other swarm does not know this one as a peer, or no longer trusts its root CA: link them again with "
            + "`swarmctl peer token` and `swarmctl peer add`")

    let tls: LinkTLS
    let ownTrust: TrustBundle
    /// By the ID of the peer's record.
    private(set) var peers: [ObjectID: TrustBundle] = [:]

    init(_ identity: NodeIdentity, _ directory: PeerDirectory) throws(SwarmError) {
        var chain: [X509Certificate] = identity.chain
        // A certificate that is being replaced has the newer signature in its chain already.
        if chain.count == 1 { chain += ((try? CertificateText.parse(directory.crossSigned ?? "")) ?? []).prefix(1) }
        tls = try LinkTLS(chain: chain.map(\.der), privateKeyPEM: TLSMaterial(identity: identity).privateKeyPEM)
        ownTrust = identity.trust
        for peer in directory.peers {
            peers[peer.id] = try? TrustBundle(pem: Array(peer.link.roots.utf8), clusterID: peer.link.clusterID)
        }
    }

    /// Nil unless the chain verifies against the roots of the swarm that it names.
    func identify(_ chain: [[UInt8]], at time: Timestamp) -> Caller? {
        let named: String? = chain.first.flatMap { try? X509Certificate(der: $0) }?.subject.organizations.first
        func verify(_ trust: TrustBundle) -> NodePrincipal? {
            try? PeerVerifier(trust: trust).verify(chain: chain, at: time)
        }
        guard named != ownTrust.clusterID else { return verify(ownTrust).map { .ownNode($0) } }
        guard let (id, trust) = peers.first(where: { $0.value.clusterID == named }) else { return nil }
        return verify(trust).map { .peer(id: id, $0) }
    }
}
