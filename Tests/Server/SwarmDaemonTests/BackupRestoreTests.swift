import ClusterSecurity
import FoundationEssentials
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import Transport

@testable import SwarmDaemon

/// Backups and restores with real keys, on nodes in memory.
@NodeLoop @Suite(.serialized) struct BackupRestoreTests {
    private func backup(of host: MemoryCluster.Host) async throws -> BackupFile {
        try await host.node.backups.input().content()
    }

    @discardableResult
    private func restore(
        _ backup: BackupFile, on host: MemoryCluster.Host, isForced: Bool = false
    ) async throws -> SwarmRestore.Report {
        try await host.node.backups.restore(
            backup, SwarmInitialization(listenAddress: "0.0.0.0:2377", advertiseAddress: ""), isForced: isForced)
    }

    private func gossipKeys(of host: MemoryCluster.Host) -> [String]? {
        host.node.driver.session.flatMap {
            try? GossipKeys.opened($0.record.sealedGossipKeys, with: $0.identity.storageRing(.secret), of: "")
        }
    }

    private func isReady(_ host: MemoryCluster.Host, at manager: MemoryCluster.Host) -> Bool {
        manager.node.driver.store.nodes[host.state.nodeID]?.status.state == "ready"
    }

    @Test(arguments: [false, true])
    func `only a forced restore takes over a working swarm`(isEarlierRelease: Bool) async throws {
        try await MemoryCluster.with(managers: 1, workers: 1, spare: 1) { cluster in
            let (old, worker, new) = (cluster.hosts[0], cluster.hosts[1], cluster.hosts[2])
            for (host, listener) in cluster.network.listeners where isEarlierRelease {
                cluster.network.listeners[host]?.answer = { call, principal, address in
                    let name = call.name == LeaderReport.call.name ? "unknown" : call.name
                    return await listener.answer(PeerCall(name: name, body: call.body), principal, address)
                }
            }
            let file = try await backup(of: old)
            let refusal = await #expect(throws: SwarmError.self) { try await restore(file, on: new) }
            #expect(refusal?.description.contains("--force") == true)
            #expect(new.state.state == .inactive && !new.storage.exists(""))
            try await restore(file, on: new, isForced: true)
            try await cluster.eventually("both have come over") { isReady(old, at: new) && isReady(worker, at: new) }
        }
    }

    @Test func `a restore that reaches the working swarm only later leaves it alone for good`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1, spare: 1) { cluster in
            let (old, worker, new) = (cluster.hosts[0], cluster.hosts[1], cluster.hosts[2])
            let (file, listeners) = (try await backup(of: old), cluster.network.listeners)
            cluster.network.listeners = [:]
            try await restore(file, on: new)
            cluster.network.listeners.merge(listeners) { own, _ in own }
            try await cluster.eventually("it gives up") { new.node.driver.store.cluster?.takeover == .declined }
            await old.stop()
            _ = await cluster.clock.sleep(for: .seconds(30))
            #expect(worker.node.driver.epoch == 0)
            try await old.start()
            #expect(try await old.node.driver.read().cluster?.restoreID == nil)
        }
    }

    @Test func `a worker reattaches although the gossip key changed after the backup`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1, spare: 1) { cluster in
            let (old, worker, new) = (cluster.hosts[0], cluster.hosts[1], cluster.hosts[2])
            let (file, keys) = (try await backup(of: old), gossipKeys(of: worker))
            var object = try await cluster.object
            object.gossipKeys = [GossipKeys.text(.generate())]
            _ = try await old.node.driver.write { [object] in .bootstrap(ticket: $0, [.update(.cluster(object))]) }
            try await cluster.eventually("the worker has the new key") { gossipKeys(of: worker) == object.gossipKeys }
            await old.stop()

            #expect(try await restore(file, on: new).formerManagers == ["node1"])
            try await cluster.eventually("the worker is back") {
                isReady(worker, at: new) && gossipKeys(of: worker) == keys
            }
            try await old.start()
            try await cluster.eventually("the old manager is a worker") {
                isReady(old, at: new) && !old.state.isManager && old.identity?.principal.role == .worker
            }
        }
    }

    @Test(arguments: [false, true])
    func `a worker that was down during the backup reattaches as the only survivor`(isForced: Bool) async throws {
        try await MemoryCluster.with(managers: 1, workers: 2, spare: 1) { cluster in
            let (old, lost, worker, new) = (cluster.hosts[0], cluster.hosts[1], cluster.hosts[2], cluster.hosts[3])
            await worker.stop()
            try await cluster.eventually("gossip has lost it") { old.node.driver.session?.record.peers.count == 1 }
            let file = try await backup(of: old)
            await old.stop()
            await lost.stop()
            try await worker.start()

            try await restore(file, on: new, isForced: isForced)
            try await cluster.eventually("the worker is back") { isReady(worker, at: new) }
        }
    }

    @Test func `a backup taken during a root rotation finishes it after the restore`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1, spare: 1) { cluster in
            let (old, worker, new) = (cluster.hosts[0], cluster.hosts[1], cluster.hosts[2])
            let oldRoot = try #require(old.identity?.trust.roots.first)
            await worker.stop()
            try await cluster.updateSwarm { $0.caConfig?.forceRotate = 1 }
            let (file, oldID) = (try await backup(of: old), old.state.nodeID)
            try await worker.start()
            try await cluster.eventually("the worker trusts only the new root") {
                worker.identity?.trust.roots.contains(oldRoot) == false
            }
            await old.stop()

            try await restore(file, on: new)
            _ = try await new.node.driver.write {
                .request(ticket: $0, .removeNode(id: oldID, force: true), freshTokens: nil)
            }
            try await cluster.eventually("the rotation is over again") {
                isReady(worker, at: new) && new.identity?.trust.roots.contains(oldRoot) == false
                    && worker.identity?.trust == new.identity?.trust
            }
        }
    }

    @Test func `a restored manager is locked with the backup's unlock key`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let (old, new) = (cluster.hosts[0], cluster.hosts[1])
            try await cluster.updateSwarm { $0.encryptionConfig = EncryptionConfig(autoLockManagers: true) }
            let (file, object) = (try await backup(of: old), try await cluster.object)
            await old.stop()
            let key = try #require(try await restore(file, on: new).unlockKey)
            #expect(key == object.unlockKey)
            await new.stop()
            try await new.start()
            #expect(new.state.state == .locked)
            try await new.node.lifecycle.unlock(key)
            #expect(try await new.node.driver.read().cluster?.id == object.id)
        }
    }

    @Test func `a restore does not need the external CA, and its certificate is short-lived`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let (old, new) = (cluster.hosts[0], cluster.hosts[1])
            try await cluster.updateSwarm {
                $0.caConfig?.externalCAs = [ExternalCA(proto: "cfssl", url: "https://127.0.0.1:1/sign")]
            }
            let file = try await backup(of: old)
            await old.stop()
            #expect(try await restore(file, on: new).warnings.contains { $0.contains("external CA") })
            #expect(try #require(new.identity).certificate.validUntil < cluster.clock.timestamp() + .seconds(3700))
        }
    }

    @Test func `state that needs a newer release is refused before anything is written`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let host = cluster.hosts[1]
            var file = try await backup(of: cluster.hosts[0])
            var store = try PackedObjectCodec().decodeImage(file.snapshot).store
            let use = try #require(try store.recording(FeatureUse(level: FeatureLevel(rawValue: 999))))
            _ = store.apply(Transaction(actions: [use], time: cluster.clock.timestamp()), at: store.index + 1)
            file.snapshot = PackedObjectCodec().encode(store)
            let refusal = await #expect(throws: SwarmError.self) { try await restore(file, on: host) }
            #expect(refusal?.description.contains("Install a newer release") == true)
            #expect(host.state.state == .inactive && !host.storage.exists(""))
        }
    }

    @Test func `a scheduled backup that fails is reported, and prunes nothing`() async throws {
        try await MemoryCluster.with(managers: 1) { cluster in
            let node = cluster.hosts[0].node
            let path = node.context.configuration.dataDirectory + "/backups"
            let passphraseFile = node.context.configuration.dataDirectory + "/passphrase"
            let directory = BackupDirectory(path: path, clusterID: try await cluster.object.id)
            let now = cluster.clock.timestamp()
            for days in 1...3 { _ = try directory.add([0], takenAt: now + .seconds(-86_400 * days)) }
            var settings = BackupSettings()
            (settings.directory, settings.passphraseFile, settings.keep) = (path, passphraseFile, 2)
            let schedule = ScheduledBackups(settings, node.backups, node.context)

            await schedule.check(at: now)
            #expect(schedule.status.error?.contains(passphraseFile) == true && directory.times.count == 3)
            try Data("secret\n".utf8).write(to: URL(filePath: passphraseFile))
            let later = now + BackupSchedule.retryInterval
            await schedule.check(at: later)
            #expect(schedule.status.error == nil)
            #expect(directory.times.map(\.seconds) == [now.seconds - 86_400, later.seconds])
        }
    }

    @Test(arguments: [["--backup-dir", "/b"], ["--backup-keep", "0"], ["--backup-interval", "0s"]])
    func `incomplete or impossible backup settings are refused`(arguments: [String]) {
        #expect(throws: SwarmError.self) {
            try DaemonConfiguration(arguments: arguments, environment: [:], fileText: nil)
        }
    }
}
