import APITypes
import ClusterSecurity
import ContainerdRuntime
import Diagnostics
import FoundationEssentials
import LibCrypto
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// Identities with real keys and files, on nodes in memory whose clock can skip hours.
@NodeLoop @Suite(.serialized) struct IdentityTests {
    /// Runs one task on the worker, and returns the directory that it sees.
    private func deploy(_ cluster: MemoryCluster, audience: String? = nil) async throws -> String {
        var spec = ServiceSpec(name: "api", labels: ["com.swarmd.container.identity": "true"])
        spec.labels?["com.swarmd.identity.audience"] = audience
        spec.taskTemplate.containerSpec = ContainerSpec(image: "api:1")
        spec.taskTemplate.placement = Placement(constraints: ["node.role==worker"])
        spec.mode = ServiceMode(global: .init())
        try await cluster.submit(.createService(spec, registryAuth: nil))
        let runtime = cluster.hosts[1].runtime
        try await cluster.eventually("the task runs") {
            cluster.hosts[0].node.driver.store.tasks.sorted.contains { $0.status.state == .running }
        }
        return runtime.identityDirectory(of: try #require(runtime.all.keys.first)).mounted
    }

    private func read(_ directory: String, _ name: String = "svid.pem") -> [UInt8] {
        Array(FileManager.default.contents(atPath: directory + "/" + name) ?? Data())
    }

    private func trusts(_ bundle: [UInt8], _ leaf: [UInt8], _ cluster: MemoryCluster) -> Bool {
        func parse(_ text: [UInt8]) throws -> [X509Certificate] {
            try PEMBlock.parse(text).map { try X509Certificate(der: $0.bytes) }
        }
        let now = cluster.clock.timestamp().seconds
        return (try? X509Verification.verify(parse(leaf), roots: parse(bundle), at: now)) != nil
    }

    private func failure(on host: MemoryCluster.Host) async throws -> String? {
        await ExpiryFeature.list(of: host.node.features, host.node.context.clock).findings
            .first { $0.expiry == "task-identity" }?.message
    }

    private func rotate(_ cluster: MemoryCluster) async throws {
        let now = cluster.clock.timestamp()
        let routes = IdentityRoutes(api: try DaemonRouter.host(of: cluster.hosts[0].node).api)
        _ = try await routes.change(as: .daemon, force: true) { try $0.rotate(at: now) }
    }

    @Test(arguments: [(nil, 23 * 60), ("vault", 31)] as [(String?, Int)])
    func `files outlast an outage and a restart, and the failure shows first`(audience: String?, minutes: Int)
        async throws
    {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            let files = try await deploy(cluster, audience: audience)
            let (first, token) = (read(files), read(files, "token"))
            #expect(token.isEmpty == (audience == nil))
            await manager.stop()
            await worker.stop()
            try await worker.start()
            cluster.clock.skip(.seconds(minutes * 60))
            var message: String?
            for _ in 0..<200 where message == nil {
                _ = await cluster.clock.sleep(for: .seconds(3))
                message = try await failure(on: worker)
            }
            #expect(message?.contains("cannot be renewed") == true)
            #expect(read(files) == first && trusts(read(files, "bundle.pem"), first, cluster))
            try await manager.start()
            try await cluster.eventually("it is renewed") { ![first, []].contains(read(files)) }
            #expect(audience == nil || read(files, "token") != token)
            for id in worker.runtime.all.keys { worker.runtime.kill(id, signal: "KILL") }
            try await cluster.eventually("an ended task has no key") { read(files, "svid_key.pem").isEmpty }
        }
    }

    @Test func `every certificate is trusted before and after a rotation and a restore`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1, spare: 1) { cluster in
            let files = try await deploy(cluster)
            let backup = try await cluster.hosts[0].node.backups.input().content()
            var held = [(read(files), read(files, "bundle.pem"))]
            try await rotate(cluster)
            try await cluster.eventually("it is renewed") { read(files) != held[0].0 }
            held.append((read(files), read(files, "bundle.pem")))
            let nodeRoots = Array(try await cluster.object.believedRoots.utf8)
            #expect(!trusts(nodeRoots, held[0].0, cluster))
            await cluster.hosts[0].stop()
            _ = try await cluster.hosts[2].node.backups.restore(
                backup, SwarmInitialization(listenAddress: "0.0.0.0:2377", advertiseAddress: ""))
            try await cluster.eventually("it has the backup's roots") { read(files, "bundle.pem") == held[0].1 }
            held.append((read(files), read(files, "bundle.pem")))
            for (leaf, _) in held { for (_, bundle) in held { #expect(trusts(bundle, leaf, cluster)) } }
        }
    }

    @Test(arguments: [0, 1_831_536_000] as [Int64])
    func `keys that were made by a wrong clock work once it is corrected`(seconds: Int64) throws {
        let wrong = Timestamp(nanoseconds: seconds * 1_000_000_000)
        let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        var keys = try IdentityKeys(cluster: "c", at: wrong)
        try keys.rotate(at: wrong)
        let root = try X509Certificate(der: keys.current.root)
        #expect(root.notBefore < now.seconds && now.seconds < root.notAfter)
        #expect(try keys.trust(at: now).keys.count == 2)
    }

    @Test func `retired keys lose their secrets at once, and their trust after a day`() throws {
        let now = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        var keys = try IdentityKeys(cluster: "c", at: now)
        for _ in 0..<10 { try keys.rotate(at: now) }
        let secrets = keys.retired.compactMap { $0.rootSecret ?? $0.tokenSecret }
        let later = now + .seconds(24 * 3600)
        let counts = try [now, later].map { try keys.trust(at: $0).keys.count }
        #expect(secrets.isEmpty && counts == [2 + IdentityKeys.maximumRetired, 2])
        #expect(keys.version(at: now) != keys.version(at: later))
        for issuer in ["id.example.com", "http://id.example.com", "https://a/?b", "https://a:b@c", "https://a b"] {
            keys.issuer = issuer
            #expect(throws: SwarmError.self) { try keys.validate() }
        }
    }
}
