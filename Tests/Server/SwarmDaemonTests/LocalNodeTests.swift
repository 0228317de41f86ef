import ClusterSecurity
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Synchronization
import Testing

@testable import SwarmDaemon

/// Init, join, autolock, leave and recovery, on nodes in memory.
@NodeLoop @Suite(.serialized) struct LocalNodeTests {
    private func runTaskOnEachNode(_ cluster: MemoryCluster) async throws {
        var spec = ServiceSpec(name: "web")
        spec.taskTemplate.containerSpec = ContainerSpec(image: "web:1")
        spec.mode = ServiceMode(global: .init())
        try await cluster.submit(.createService(spec, registryAuth: nil))
        try await cluster.eventually("tasks run") { cluster.hosts.allSatisfy { $0.runtime.runningPIDs.count == 1 } }
    }

    @Test func `autolock encrypts only managers' keys, and a restart needs the current key`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], cluster.hosts[1])
            try await runTaskOnEachNode(cluster)
            let processes = manager.runtime.runningPIDs
            try await cluster.updateSwarm { $0.encryptionConfig = EncryptionConfig(autoLockManagers: true) }
            #expect(try manager.keysOnDisk.state() == .locked && worker.keysOnDisk.state() == .clear)
            let oldKey = try #require(try await cluster.object.unlockKey)
            try await cluster.updateSwarm(SwarmRotation(unlockKey: true)) { _ in }
            let key = try #require(try await cluster.object.unlockKey)

            await manager.stop()
            try await manager.start()
            #expect(manager.state.state == .locked)
            let refusal = await #expect(throws: SwarmError.self) { try await manager.node.driver.read() }
            #expect(refusal?.message == SwarmText.locked)
            await #expect(throws: SwarmError.self) { try await manager.node.lifecycle.unlock(oldKey) }
            try await manager.node.lifecycle.unlock(key)
            try await cluster.eventually("it leads again") { manager.node.driver.machine?.isLeader == true }
            #expect(manager.runtime.runningPIDs == processes)

            try await cluster.updateSwarm { $0.encryptionConfig = EncryptionConfig(autoLockManagers: false) }
            #expect(try manager.keysOnDisk.state() == .clear)
        }
    }

    @Test func `a join is retried for a limited time, and adds one node`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 2) { cluster in
            let token = try #require(try await cluster.object.joinTokens?.worker)
            cluster.network.lostGrants = 3
            try await cluster.join(cluster.hosts[1], token: token)
            #expect(cluster.hosts[1].state.state == .active)
            #expect(try await cluster.hosts[0].node.driver.read().nodes.sorted.count == 2)
            cluster.network.lostGrants = .max
            await #expect(throws: SwarmError.self) { try await cluster.join(cluster.hosts[2], token: token) }
            #expect(cluster.hosts[2].state.state == .inactive)
            let join = Task { try await cluster.join(cluster.hosts[2], token: token) }
            try await cluster.eventually("it joins") { cluster.hosts[2].state.state == .pending }
            try await cluster.hosts[2].node.lifecycle.leave(force: false)
            cluster.network.lostGrants = 0
            await #expect(throws: SwarmError.self) { try await join.value }
        }
    }

    @Test func `a refused join or init leaves nothing behind`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let host = cluster.hosts[1]
            let oldToken = try #require(try await cluster.object.joinTokens?.worker)
            try await cluster.updateSwarm(SwarmRotation(workerToken: true)) { _ in }
            await #expect(throws: SwarmError.self) { try await cluster.join(host, token: oldToken) }
            let elsewhere = SwarmInitialization(listenAddress: "192.0.2.99:2377", advertiseAddress: host.address)
            await #expect(throws: SwarmError.self) { try await host.node.lifecycle.initialize(elsewhere) }
            #expect(host.state.state == .inactive && !host.node.context.paths.hasRecord)
            #expect(try await cluster.hosts[0].node.driver.read().nodes.sorted.count == 1)
            try await cluster.join(host, token: #require(try await cluster.object.joinTokens?.worker))
            #expect(host.state.state == .active)
        }
    }

    @Test func `a node that leaves or is removed stops its tasks and forgets the swarm`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 2) { cluster in
            try await runTaskOnEachNode(cluster)
            await #expect(throws: SwarmError.self) { try await cluster.hosts[0].node.lifecycle.leave(force: false) }
            try await cluster.hosts[1].node.lifecycle.leave(force: false)
            try await cluster.submit(.removeNode(id: cluster.hosts[2].state.nodeID, force: true))
            try await cluster.eventually("the removed node left") { cluster.hosts[2].state.state == .inactive }
            #expect(cluster.hosts.map(\.state.error) == ["", "", SwarmText.removed])
            for host in cluster.hosts.dropFirst() {
                #expect(host.runtime.all.isEmpty && !host.node.context.paths.hasRecord)
                #expect(host.network.applied.withLock { $0.sandboxes.isEmpty })
            }
        }
    }

    @Test func `a surviving manager forces a new cluster, and keeps its swarm if that fails`() async throws {
        try await MemoryCluster.with(managers: 2) { cluster in
            let host = cluster.hosts[0]
            try await runTaskOnEachNode(cluster)
            await cluster.hosts[1].stop()
            var request = SwarmInitialization(listenAddress: "192.0.2.99:2377", advertiseAddress: host.address)
            request.forceNewCluster = true
            await #expect(throws: SwarmError.self) { try await host.node.lifecycle.initialize(request) }
            #expect(host.node.lifecycle.state == .active)
            request.listenAddress = "0.0.0.0:2377"
            try await cluster.eventually("it has its objects") { host.node.driver.store.cluster != nil }
            _ = try await host.node.lifecycle.initialize(request)
            #expect(try await host.node.driver.read().services.sorted.map(\.spec.name) == ["web"])
        }
    }

    @Test func `a manager that lost its log stays out of consensus until it is demoted`() async throws {
        try await MemoryCluster.with(managers: 3) { cluster in
            let host = cluster.hosts[2]
            await host.stop()
            host.storage.remove("")
            try await host.start()
            #expect(host.state.state == .error && host.state.error.contains("the log is missing"))
            try await cluster.setRole(of: host, to: "worker")
            try await cluster.eventually("it has a new log") { host.state.state == .active }
            #expect(host.identity?.principal.role == .worker)
        }
    }
}
