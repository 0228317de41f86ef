import ClusterSecurity
import LibCrypto
import Logging
import SwarmCore
import SwarmModel
import SwarmNode

/// Issues node certificates on a manager: with the root's key, or through external CAs.
@NodeLoop
struct CertificateIssuer {
    /// The time for one external CA, and for all together. The node that asked waits ten seconds.
    private static let signingTimeout: Duration = .seconds(5)
    private static let totalSigningTimeout: Duration = .seconds(8)

    private let context: NodeContext
    private let driver: NodeDriver

    init(_ context: NodeContext, _ driver: NodeDriver) { (self.context, self.driver) = (context, driver) }

    func issue(
        _ request: X509Request, to nodeID: String, by cluster: Cluster, role: String
    ) async throws(SwarmError) -> RenewalGrant {
        let authority = try cluster.authority()
        let node = NodePrincipal(nodeID: nodeID, role: role == "manager" ? .manager : .worker, clusterID: cluster.id)
        let external = cluster.externalAuthorities(of: authority.root)
        let chain: [X509Certificate]
        if external.isEmpty {
            chain = try authority.issue(
                request, to: node, validity: cluster.spec.certificateValidity, at: context.clock.timestamp())
        } else {
            chain = try await askEach(of: external, request, for: node, authority, trusting: cluster.believedRoots)
        }
        let wanted = WantedRoots(cluster)
        return RenewalGrant(chain: CertificateText.pem(chain), roots: wanted.roots, rootEpoch: wanted.epoch)
    }

    /// Tries each in turn, and throws the last failure. The root's key is no fallback: an operator who wants to see
    /// every certificate would miss some.
    private func askEach(
        of external: [ExternalCA], _ request: X509Request, for node: NodePrincipal, _ authority: CertificateAuthority,
        trusting roots: String
    ) async throws(SwarmError) -> [X509Certificate] {
        let signer = try ExternalSigner(
            as: clientIdentity(authority), trusting: roots,
            patience: min(Self.signingTimeout, Self.totalSigningTimeout / external.count))
        var failure = SwarmError(.unavailable, "the swarm has no external CA")
        for candidate in external {
            let url = candidate.url ?? ""
            do throws(SwarmError) {
                let order = SigningOrder(request, for: node, options: candidate.options ?? [:])
                let certificate = try await signer.ask(url, order)
                return try authority.adopt(certificate, for: request, of: node, at: context.clock.timestamp())
            } catch {
                failure = SwarmError(error.code, "external CA \(url): \(error.message)", cause: error.cause)
                context.logger.warning(
                    "the external CA failed to issue a node certificate",
                    metadata: ["node.id": "\(node.nodeID)", "error": "\(failure)"])
            }
        }
        throw failure
    }

    /// The identity that the external CA sees. If the CA would refuse this manager's certificate (it is expired, a
    /// worker's, or from the previous root), the root's key signs a short-lived one for this call only.
    private func clientIdentity(_ authority: CertificateAuthority) throws(SwarmError) -> NodeIdentity {
        guard let identity = driver.session?.identity else { throw SwarmError(.unavailable, SwarmText.notMember) }
        let now = context.clock.timestamp()
        if identity.principal.role == .manager, identity.certificate.counts(at: now),
            identity.certificate.isSigned(by: authority.root)
        {
            return identity
        }
        return try NodeIdentity(
            manager: identity.principal.nodeID, of: identity.principal.clusterID, issuedBy: authority,
            validity: CertificateAuthority.nodeValidityMin, at: now)
    }
}

extension Cluster {
    /// The CA that issues certificates now. During a rotation that is the new root.
    func authority() throws(SwarmError) -> CertificateAuthority {
        guard let rotation = rootRotation else { return try currentAuthority() }
        return try CertificateAuthority(
            certificatesPEM: Array((rotation.certificate + rotation.crossSigned).utf8), keyPEM: Array(rotation.key.utf8)
        )
    }

    /// The root that a rotation would replace.
    func currentAuthority() throws(SwarmError) -> CertificateAuthority {
        guard let certificates = rootCertificates, let key = rootKey else {
            throw SwarmError(.unavailable, "this manager does not have the swarm's CA key yet; try again")
        }
        return try CertificateAuthority(certificatesPEM: Array(certificates.utf8), keyPEM: Array(key.utf8))
    }

    /// The external CAs that sign with the key of `root`. One that names no root signs for the current one.
    func externalAuthorities(of root: X509Certificate) -> [ExternalCA] {
        (spec.caConfig?.externalCAs ?? []).filter { authority in
            let named = authority.caCert.flatMap { $0.isEmpty ? nil : $0 } ?? rootCertificates ?? ""
            return (try? CertificateText.parse(named))?.first?.publicKey == root.publicKey
        }
    }
}

extension ClusterSpec {
    /// How long a node's certificate lasts.
    var certificateValidity: Duration {
        (caConfig?.nodeCertExpiry).flatMap { $0 > 0 ? Duration.nanoseconds($0) : nil }
            ?? CertificateAuthority.nodeValidity
    }
}
