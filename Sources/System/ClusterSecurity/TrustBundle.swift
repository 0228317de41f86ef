package import LibCrypto
package import SwarmCore

/// The roots that a node believes, and the cluster whose nodes it talks to.
///
/// One root, or two while the root is being replaced. All times come from the caller. A root's own dates do not count:
/// nodes that stopped trusting it could never be told of its successor.
package struct TrustBundle: Sendable, Hashable {
    package static let rootsMax = 4

    package private(set) var roots: [X509Certificate]
    package let clusterID: String
    /// If set, only the first root vouches for any other node.
    private var awaited: AwaitedNodes?

    package init(roots: [X509Certificate], clusterID: String) throws(SwarmError) {
        guard (1...Self.rootsMax).contains(roots.count) else {
            throw SwarmError(
                .invalidArgument, "a trust bundle holds 1 to \(Self.rootsMax) roots, not \(roots.count)")
        }
        if let root = roots.first(where: { !$0.isAuthority || !$0.isSelfIssued || !$0.isSigned(by: $0) }) {
            throw SwarmError(
                .invalidArgument, "certificate \(root.subject) is not a self-signed CA, so it cannot be a root")
        }
        (self.roots, self.clusterID) = (roots, clusterID)
    }

    package init(pem: [UInt8], in place: String = "the trust bundle", clusterID: String) throws(SwarmError) {
        try self.init(roots: PEMFile.certificates(pem, in: place), clusterID: clusterID)
        awaited = AwaitedNodes(pem: pem)
    }

    package var pem: [UInt8] { Array((awaited?.line ?? "").utf8) + roots.flatMap(\.pem) }

    /// During a rotation: both roots are believed.
    package func rotating(to root: X509Certificate) throws(SwarmError) -> TrustBundle {
        try TrustBundle(roots: [root] + roots.filter { $0 != root }, clusterID: clusterID)
    }

    /// After a rotation: certificates of any other root are refused.
    package func settled(on root: X509Certificate) throws(SwarmError) -> TrustBundle {
        try TrustBundle(roots: [root], clusterID: clusterID)
    }

    /// Who presents `chain`, leaf first, when it is believed at `now`.
    package func principal(
        of chain: [X509Certificate], at now: Timestamp
    ) throws(SwarmError) -> NodePrincipal {
        guard let leaf = chain.first else {
            throw SwarmError(
                .unauthenticated, "the peer presented no certificate: only nodes of this cluster may call")
        }
        do throws(X509Distrust) {
            try X509Verification.verify(chain, roots: roots, at: now.seconds, checksRootDates: false)
        } catch {
            throw explain(error, leaf: leaf, now: now)
        }
        var principal = try NodePrincipal(of: leaf)
        guard principal.clusterID == clusterID else { throw foreign(leaf) }
        if let awaited, !leadsToFirstRoot(chain, at: now) {
            guard let isManager = awaited.nodes[principal.nodeID] else { throw foreign(leaf) }
            // A node that was demoted while it was away still has a manager's certificate.
            if !isManager { principal.role = .worker }
        }
        return principal
    }

    /// The first root's cross-signed successor counts too, because a node may miss the end of one rotation and first
    /// hear from the swarm during the next.
    private func leadsToFirstRoot(_ chain: [X509Certificate], at now: Timestamp) -> Bool {
        (try? X509Verification.verify(chain, roots: [roots[0]], at: now.seconds, checksRootDates: false)) != nil
    }

    /// The believed certificate that signed `leaf`, whose name and key `TLSInfo` shows.
    package func issuer(of leaf: X509Certificate) -> X509Certificate? {
        roots.first { leaf.isSigned(by: $0) }
    }

    private func explain(_ distrust: X509Distrust, leaf: X509Certificate, now: Timestamp) -> SwarmError {
        let culprit = distrust.certificate ?? leaf
        let whose =
            culprit == leaf
            ? "certificate of node \(leaf.subject.commonNames.first ?? "without a name")"
            : "CA certificate \(culprit.subject)"
        switch distrust.reason {
        case .expired:
            return SwarmError(
                .unauthenticated,
                "\(whose) expired at \(culprit.validUntil), \((now - culprit.validUntil).inWords) before this node's "
                    + "clock (\(now)): if the clock is right, the node must enrol again")
        case .notYetValid:
            let ahead = (culprit.validFrom - now).inWords
            return SwarmError(
                .unauthenticated,
                "\(whose) is valid only from \(culprit.validFrom), \(ahead) after this node's clock (\(now)): this "
                    + "node's clock may be off by \(ahead) or more. Synchronise the clocks of all nodes")
        case .unknownIssuer: return foreign(leaf)
        case .badSignature:
            return SwarmError(
                .unauthenticated,
                "\(whose) has an invalid signature: it was changed or forged")
        case .notAuthority:
            return SwarmError(
                .unauthenticated, "\(whose) was signed by a certificate that is not a CA: it is forged")
        case .other(let reason):
            return SwarmError(.unauthenticated, "\(whose) is refused: \(reason)")
        }
    }

    private func foreign(_ leaf: X509Certificate) -> SwarmError {
        let name = leaf.subject.commonNames.first ?? "without a name"
        guard let other = leaf.subject.organizations.only, other != clusterID else {
            return SwarmError(
                .unauthenticated,
                "certificate of node \(name) was not issued by a CA that this cluster (\(clusterID)) trusts: the node "
                    + "missed a rotation of the CA, or belongs to another cluster; run \"swarm leave\" on it and join "
                    + "again")
        }
        return SwarmError(
            .unauthenticated,
            "certificate of node \(name) belongs to another cluster (\(other), this is \(clusterID)): run \"swarm "
                + "leave\" on the node and join this one")
    }
}
