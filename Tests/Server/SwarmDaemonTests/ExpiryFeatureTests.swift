import APITypes
import ClusterSecurity
import Dashboard
import Diagnostics
import Edge
import FoundationEssentials
import HostSystem
import LibCrypto
import NIOSSL
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// The list with real keys and files, on nodes in memory whose clock can skip months.
@NodeLoop @Suite(.serialized) struct ExpiryFeatureTests {
    private static func days(_ count: Int) -> Duration { .seconds(count * 86_400) }

    private func warnings(on host: MemoryCluster.Host) async -> [String] {
        await ExpiryFeature.list(of: host.node.features, host.node.context.clock).rows.filter { $0.state > .ok }
            .map(\.kind)
    }

    private func pair(until end: Timestamp) throws -> (certificate: Data, key: Data) {
        let key = P256PrivateKey.generate()
        let template = X509Template(
            subject: try X509Name(commonName: "test"), publicKey: key.publicKey, serial: X509Template.randomSerial(),
            notBefore: end.seconds - 365 * 86_400, notAfter: end.seconds, usage: .peer,
            dnsNames: ["shop.example.com"])
        return (Data(try template.signed(by: key).pem), Data(PEMBlock(PEMBlock.privateKey, key.pkcs8).encoded))
    }

    @Test func `a node's certificate is reported only while its renewal is overdue`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            let first = worker.identity?.certificate
            await manager.stop()
            cluster.clock.skip(Self.days(70))
            #expect(await warnings(on: worker) == [])
            cluster.clock.skip(Self.days(6))
            #expect(await warnings(on: worker) == ["node-certificate"])
            try await manager.start()
            try await cluster.eventually("it is renewed") { worker.identity?.certificate != first }
            #expect(await warnings(on: worker) == [])
        }
    }

    @Test(arguments: [10, -10]) func `two rotations replace the identities' root, also after its end`(left: Int)
        async throws
    {
        try await DaemonRouter.with { api, cluster in
            let keys = try IdentityKeys(cluster: "c", at: api.now())
            try await cluster.submit(.resource(.create(CustomResourceSpec(name: IdentityKeys.name, keys))))
            let now: Timestamp = try X509Certificate(der: keys.current.root).validUntil + Self.days(-left)
            cluster.clock.skip(now - api.now())
            for _ in 0..<2 {
                #expect(await warnings(on: cluster.hosts[0]).contains("identity-root"))
                _ = try await IdentityRoutes(api: api).change(as: .daemon, force: false) { try $0.rotate(at: now) }
            }
            #expect(await !warnings(on: cluster.hosts[0]).contains("identity-root"))
        }
    }

    @Test func `a backup target's CA is listed until it is replaced`() async throws {
        try await DaemonRouter.with { api, cluster in
            for (left, expected) in [(-1, ["backup-ca"]), (300, [])] {
                var target = BackupTarget(address: "rest:https://127.0.0.1:8000/", password: "password")
                let roots: Data = try pair(until: api.now() + Self.days(left)).certificate
                target.caCertificates = String(decoding: roots, as: UTF8.self)
                let change = try BackupTargetRoutes.change(
                    to: CustomResourceSpec(name: "main", target), target, replaces: true, in: api.snapshot())
                try await cluster.submit(.resource(change))
                #expect(await warnings(on: cluster.hosts[0]) == expected)
            }
        }
    }

    @Test func `an edge's certificate and its ACME server's CA are listed until they are replaced`() async throws {
        try await DaemonRouter.with { api, cluster in
            var spec = ServiceSpec(name: EdgeService.name, mode: ServiceMode(replicated: ReplicatedMode(replicas: 0)))
            spec.taskTemplate.containerSpec = ContainerSpec(image: "traefik")
            spec.taskTemplate.containerSpec?.env = [EdgeService.passwordVariable + "=x"]
            try await cluster.submit(
                .resource(.create(CustomResourceSpec(name: EdgeSettings.name, EdgeSettings.generate()))))
            try await cluster.submit(.createService(spec, registryAuth: nil))
            let both: [String] = ["acme-ca", "edge-certificate"]
            for (left, expected) in [(-1, both), (20, both), (300, [])] {
                let files = try pair(until: api.now() + Self.days(left))
                let added = try KeyPair(chain: Array(files.certificate), key: Array(files.key))
                var stored = try #require(api.snapshot().resource(ofKind: EdgeSettings.kind, named: EdgeSettings.name))
                var (settings, request) = (try stored.spec.payload(as: EdgeSettings.self), EdgeSettingsRequest())
                (request.directory, request.caCertificates) = ("https://127.0.0.1:1/directory", added.chain)
                try settings.apply(request)
                try stored.spec.setPayload(settings)
                try await cluster.submit(.resource(.update(id: stored.id, version: stored.version.index, stored.spec)))
                try await EdgeStore(api.node.context, api.view).edit("shop.example.com") {
                    $0 = EdgeCertificate(host: "shop.example.com")
                    $0?.uploaded = added
                }
                #expect(await warnings(on: cluster.hosts[0]).sorted() == expected)
            }
        }
    }

    @Test func `files that are half renewed keep the old pair, and are reported`() throws {
        let folder: URL = FileManager.default.temporaryDirectory.appending(path: "expiry-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let (certificate, key) = (folder.appending(path: "cert"), folder.appending(path: "key"))
        let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        let (old, new) = (try pair(until: now + Self.days(20)), try pair(until: now + Self.days(300)))
        var configuration = try DaemonConfiguration(arguments: [], environment: [:], fileText: nil)
        configuration.dashboard.address = .init("https://127.0.0.1:9000")
        (configuration.dashboard.certificate, configuration.dashboard.key) = (certificate.path, key.path)
        func expect(_ files: (Data, Data?), uses used: Data, _ state: Expiry.State) throws {
            try files.0.write(to: certificate)
            if let data = files.1 { try data.write(to: key) } else { try FileManager.default.removeItem(at: key) }
            var client: TLSConfiguration = .client()
            try client.present(certificate: certificate.path, key: key.path)
            #expect(client.certificateChain == [.certificate(try .init(bytes: Array(used), format: .pem))])
            let listed: [Expiry] = ExpiringFiles(configuration: configuration, tasks: [], now: now).expiries
            #expect(listed.map { $0.state(at: now) } == [state] && (listed.first?.cause != nil) == (state == .urgent))
        }
        try expect((old.certificate, old.key), uses: old.certificate, .due)
        for length in [0, 20, 200] {
            try expect((new.certificate.prefix(length), new.key), uses: old.certificate, .urgent)
        }
        try expect((new.certificate, old.key), uses: old.certificate, .urgent)
        try expect((new.certificate, nil), uses: old.certificate, .urgent)
        try expect((new.certificate, new.key), uses: new.certificate, .ok)
    }
}
