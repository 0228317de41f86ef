import ClusterSecurity
import LibCrypto
import SwarmCore
import SwarmModel
import SwarmNode

/// Certificates as PEM text, the form in which the store and the calls between nodes hold them.
enum CertificateText {
    static func parse(_ pem: String) throws(SwarmError) -> [X509Certificate] {
        do throws(CryptoError) {
            return try PEMBlock.parse(Array(pem.utf8)).filter { $0.label == PEMBlock.certificate }
                .map { block throws(CryptoError) in try X509Certificate(der: block.bytes) }
        } catch {
            throw SwarmError(
                .unauthenticated, "the manager's response contains no valid certificate", cause: error.description)
        }
    }

    static func pem(_ chain: [X509Certificate]) -> String { String(decoding: chain.flatMap(\.pem), as: UTF8.self) }
}

extension NodeIdentity {
    /// A manager with a new key, certified directly by the authority.
    init(
        manager nodeID: String, of clusterID: String, issuedBy authority: CertificateAuthority, validity: Duration,
        at time: Timestamp
    ) throws(SwarmError) {
        let key = P256PrivateKey.generate()
        let principal = NodePrincipal(nodeID: nodeID, role: .manager, clusterID: clusterID)
        let chain = try authority.issue(X509Request.forNode(key: key), to: principal, validity: validity, at: time)
        let trust = try TrustBundle(roots: [authority.root], clusterID: clusterID)
        try self.init(key: key, chain: chain, trust: trust, storageKeys: [.generate()])
    }

    var summary: CertificateSummary {
        CertificateSummary(
            role: principal.role == .manager ? .manager : .worker, validFrom: certificate.validFrom,
            validUntil: certificate.validUntil, backdate: CertificateAuthority.backdate)
    }

    /// The roots that this node trusts, and the one that issued its certificate.
    var issuerInfo: TLSInfo {
        var info = trust.issuer(of: certificate).map { TLSInfo($0) } ?? TLSInfo()
        info.trustRoot = String(decoding: trust.pem, as: UTF8.self)
        return info
    }
}

extension TrustBundle {
    /// Accepts only the chain of a manager of this swarm.
    func managerCheck(_ clock: any NodeClock) -> @Sendable ([[UInt8]]) throws(SwarmError) -> Void {
        { chain throws(SwarmError) in
            _ = try PeerVerifier(trust: self, expecting: .role(.manager)).verify(chain: chain, at: clock.timestamp())
        }
    }
}

extension JoinTokens {
    /// New tokens for the first root in `pem`; nil if it holds none.
    init?(generatedFor pem: String) throws(SwarmError) {
        guard let root = try CertificateText.parse(pem).first else { return nil }
        var generator = SecureRandom()
        let pair = JoinTokenPair(root: root, using: &generator)
        self.init(worker: pair.worker.text, manager: pair.manager.text)
    }
}
