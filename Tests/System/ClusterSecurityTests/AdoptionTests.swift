import ClusterSecurity
import LibCrypto
import SwarmCore
import Testing

/// What an external CA may sign for a node.
@Suite struct AdoptionTests {
    private let authority: CertificateAuthority
    private let request: X509Request

    init() throws { (authority, request) = (try .create(at: start), try .forNode(key: .generate())) }

    private func refusal(of certificate: X509Certificate, at now: Timestamp = start) -> String? {
        message { _ = try authority.adopt(certificate, for: request, of: worker(), at: now) }
    }

    /// Signed with the root's key, whatever it says.
    private func signed(_ usage: X509Template.Usage, until end: Timestamp) throws -> X509Certificate {
        let block = try #require(try PEMBlock.parse(authority.keyPEM).first)
        let subject = try X509Name(
            commonName: worker().nodeID, organizationalUnit: "swarm-worker", organization: clusterID)
        return try X509Template(
            subject: subject, publicKey: request.publicKey, serial: X509Template.randomSerial(),
            notBefore: start.seconds, notAfter: end.seconds, usage: usage
        ).signed(by: P256PrivateKey(pkcs8: block.bytes), issuer: authority.root)
    }

    @Test func `a certificate as the root's key would have made it is taken`() throws {
        let chain = try authority.issue(request, to: worker(), at: start)
        #expect(try authority.adopt(chain[0], for: request, of: worker(), at: start) == chain)
        // While the root is replaced, whoever knows only the old one must believe it, too.
        let next = try authority.crossSigning(.create(at: start), at: start)
        let leaf = try next.issue(request, to: worker(), at: start)[0]
        let adopted = try next.adopt(leaf, for: request, of: worker(), at: start)
        #expect(try trust(authority).principal(of: adopted, at: start) == worker())
    }

    @Test func `any other is refused, and the reason is told`() throws {
        let stranger = try CertificateAuthority.create(at: start)
        let otherRequest = try X509Request.forNode(key: .generate())
        let promoted = NodePrincipal(nodeID: worker().nodeID, role: .manager, clusterID: clusterID)
        let abroad = NodePrincipal(nodeID: worker().nodeID, role: .worker, clusterID: "elsewhere")
        let late = authority.root.notAfter + 1
        let refused: [(String, X509Certificate)] = [
            ("for another key", try authority.issue(otherRequest, to: worker(), at: start)[0]),
            ("and not the swarm's root", try stranger.issue(request, to: worker(), at: start)[0]),
            ("it names swarm-manager", try authority.issue(request, to: promoted, at: start)[0]),
            ("it names swarm-worker other", try authority.issue(request, to: worker("other"), at: start)[0]),
            ("of cluster elsewhere", try authority.issue(request, to: abroad, at: start)[0]),
            ("CA:TRUE", try signed(.authority(pathLength: nil), until: start + days(1))),
            ("outlives", try signed(.peer, until: Timestamp(nanoseconds: late * 1_000_000_000))),
        ]
        for (words, certificate) in refused {
            let said = refusal(of: certificate)
            #expect(said?.contains(words) == true, "\(words): \(said ?? "nothing")")
        }
        let brief = try signed(.peer, until: start + days(1))
        #expect(refusal(of: brief) == nil)
        #expect(refusal(of: brief, at: start + days(2))?.contains("this manager's clock says") == true)
    }
}
