import ClusterSecurity
import FoundationEssentials
import LibCrypto
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmDaemon

/// CFSSL's side of the words, and which CA is asked; `external.sh` has them signed.
@Suite struct ExternalSignerTests {
    private struct Order: Decodable {
        struct Subject: Decodable {
            var CN: String
            var names: [[String: String]]
        }
        var certificate_request: String
        var subject: Subject
        var hosts: [String]
        var profile: String?
        var label: String?
    }

    private let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private let manager = NodePrincipal(nodeID: "node1", role: .manager, clusterID: "cluster1")

    @Test func `an order says what the certificate is to say`() throws {
        let request = try X509Request.forNode(key: .generate())
        func order(_ options: [String: String]) throws -> Order {
            let bytes = try ClusterCall.encode(SigningOrder(request, for: manager, options: options))
            return try JSONDecoder().decode(Order.self, from: Data(bytes))
        }
        let plain = try order([:])
        #expect(plain.certificate_request == String(decoding: request.pem, as: UTF8.self))
        #expect(plain.subject.CN == "node1")
        #expect(plain.subject.names == [["O": "cluster1", "OU": "swarm-manager"]])
        #expect(plain.hosts == ["node1", "swarm-manager", "swarm-ca"])
        #expect(plain.profile == nil && plain.label == nil)
        let chosen = try order(["profile": "node", "label": "primary", "other": "x"])
        #expect(chosen.profile == "node" && chosen.label == "primary")
    }

    @Test func `an answer is a certificate or a reason`() throws {
        let authority = try CertificateAuthority.create(at: now)
        let text = String(decoding: authority.root.pem, as: UTF8.self).replacing("\n", with: "\\n")
        func read(_ status: UInt, _ body: String) throws -> X509Certificate {
            try SigningAnswer.certificate(status: status, Array(body.utf8))
        }
        let good = #"{"success":true,"result":{"certificate":""# + text + #""},"errors":[],"messages":[]}"#
        #expect(try read(200, good) == authority.root)
        let refused: [(String, UInt, String)] = [
            (
                "it refuses: no such profile; ask again", 400,
                #"{"success":false,"result":null,"errors":[{"code":1,"message":"no such profile"},{"message":"ask again"}]}"#
            ),
            ("status 200 and no certificate", 200, #"{"success":true,"result":{}}"#),
            ("status 500 and no certificate", 500, good), ("status 502", 502, "<html>"), ("status 200", 200, ""),
            ("not a PEM certificate", 200, #"{"success":true,"result":{"certificate":"x"}}"#),
        ]
        for (words, status, body) in refused {
            do {
                _ = try read(status, body)
                Issue.record("taken: \(body)")
            } catch let error as SwarmError { #expect(error.message.contains(words), "\(error)") }
        }
    }

    @Test func `those are asked that have the key of the root that issues`() throws {
        let (present, next) = (try CertificateAuthority.create(at: now), try CertificateAuthority.create(at: now))
        func text(_ root: X509Certificate) -> String { String(decoding: root.pem, as: UTF8.self) }
        var cluster = Cluster(id: "cluster1")
        cluster.rootCertificates = text(present.root)
        #expect(cluster.externalAuthorities(of: present.root).isEmpty)
        cluster.spec.caConfig = CAConfig(externalCAs: [
            ExternalCA(url: "unnamed"), ExternalCA(url: "empty", caCert: ""),
            ExternalCA(url: "present", caCert: "\n" + text(present.root)),
            ExternalCA(url: "next", caCert: text(next.root)), ExternalCA(url: "none", caCert: "?"),
        ])
        #expect(cluster.externalAuthorities(of: present.root).map(\.url) == ["unnamed", "empty", "present"])
        #expect(cluster.externalAuthorities(of: next.root).map(\.url) == ["next"])
    }
}
