import APITypes
import Edge
import LibCrypto
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

@NodeLoop
struct EdgeFeatureTests {
    private func files(_ names: String..., commonName: String = "test", until end: Int64 = 200) throws -> [[UInt8]] {
        let key = P256PrivateKey.generate()
        let template = X509Template(
            subject: try X509Name(commonName: commonName), publicKey: key.publicKey, serial: [1], notBefore: 0,
            notAfter: end, usage: .peer, dnsNames: names)
        return [try template.signed(by: key).pem, PEMBlock(PEMBlock.privateKey, key.pkcs8).encoded]
    }

    @Test func `a certificate has every name that Traefik would serve it for`() throws {
        let own = try files("A.example.com", "b.example.com,c.example.com..", commonName: "d.example.com")
        let other = try files("other.example.com")
        let pair = try KeyPair(chain: other[0] + own[1] + own[0], key: own[1])
        #expect(pair.hosts == ["a", "b", "c", "d"].map { $0 + ".example.com" })
        #expect(Array(pair.chain.utf8) == own[0] + other[0])
        for key in [other[1], own[0], []] { #expect(throws: SwarmError.self) { try KeyPair(chain: own[0], key: key) } }
    }

    @Test func `an import skips expired and damaged entries`() throws {
        let entries: [JSONValue] = try [files("a.example.com"), files("b.example.com", until: 50), [[], []]].map {
            ["certificate": .string(Base64.string($0[0])), "key": .string(Base64.string($0[1]))]
        }
        let account: JSONValue = ["Registration": ["uri": "https://ca.example.com/account/1"]]
        let json: JSONValue = ["acme": ["Account": account, "Certificates": .array(entries)]]
        let file = try TraefikCertificateFile(Array(json.compact.utf8), at: Timestamp(nanoseconds: 100_000_000_000))
        #expect(
            file.certificates.map { $0.pair.hosts + [$0.directory] } == [["a.example.com", "https://ca.example.com/"]])
        #expect(file.warnings.count == 2)
        #expect(throws: SwarmError.self) { try TraefikCertificateFile(Array(#"{"a": 1}"#.utf8), at: .zero) }
    }

    @Test func `neither a node without the edge nor a deployer gets the keys`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            var spec = ServiceSpec(name: EdgeService.name, mode: ServiceMode(replicated: ReplicatedMode(replicas: 0)))
            spec.taskTemplate.containerSpec = ContainerSpec(image: "traefik")
            spec.taskTemplate.containerSpec?.env = [EdgeService.passwordVariable + "=x"]
            try await cluster.submit(
                .resource(.create(CustomResourceSpec(name: EdgeSettings.name, EdgeSettings.generate()))))
            guard case .created(let id, _) = try await cluster.submit(.createService(spec, registryAuth: nil)) else {
                throw SwarmError(.internal, "no service")
            }
            let worker = cluster.hosts[1].node
            await #expect(throws: SwarmError(.failedPrecondition, "")) {
                try await EdgeStore(worker.context, NodeView(worker.driver)).difference(from: EdgeTable().summary)
            }
            let feature = try #require(cluster.hosts[0].node.feature(EdgeFeature.self))
            let requests: [ControlRequest] = [
                .createService(spec, registryAuth: nil), .removeService(id: id),
                .updateService(id: id, version: 1, ServiceSpec(), ServiceUpdateOptions()),
            ]
            for request in requests {
                await #expect(throws: SwarmError(.permissionDenied, "")) {
                    try await feature.willSubmit(request, as: Principal(.daemon, role: .deployer))
                }
            }
        }
    }
}
