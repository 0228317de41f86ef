import ClusterSecurity
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// Renewal and root rotation with real keys, on nodes in memory.
@NodeLoop @Suite(.serialized) struct NodeCertificateTests {
    private let day: Duration = .seconds(86_400)

    @Test func `managers and workers renew aging certificates, and save them`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let old = cluster.hosts.map(\.identity?.certificate)
            cluster.clock.skip(day * 80)
            try await cluster.eventually("both renewed") {
                cluster.hosts.allSatisfy { !old.contains($0.identity?.certificate) }
            }
            for host in cluster.hosts {
                let saved = try host.keysOnDisk.load().certificate
                #expect(saved == host.identity?.certificate)
                #expect(saved.counts(at: cluster.clock.timestamp() + day * 80))
            }
        }
    }

    @Test func `nodes that were off until their certificates expired come back`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            for host in cluster.hosts { await host.stop() }
            cluster.clock.skip(day * 200)
            for host in cluster.hosts { try await host.start() }
            try await cluster.eventually("both have valid certificates and are active") {
                cluster.hosts.allSatisfy {
                    $0.identity?.certificate.counts(at: cluster.clock.timestamp()) == true && $0.state.state == .active
                }
            }
        }
    }

    @Test func `a swarm whose root has expired comes back, and rotates it`() async throws {
        try await MemoryCluster.with(managers: 3, workers: 1) { cluster in
            let expired = try #require(cluster.hosts[0].identity?.trust.roots.first)
            for host in cluster.hosts { await host.stop() }
            cluster.clock.skip(CertificateAuthority.rootValidity + day)
            for host in cluster.hosts { try await host.start() }
            try await cluster.eventually("all have a session") {
                cluster.hosts.allSatisfy { $0.node.driver.sessionID != nil }
            }
            try await cluster.updateSwarm { $0.caConfig?.forceRotate = 1 }
            try await cluster.eventually("only the new root is trusted") {
                cluster.hosts.allSatisfy { $0.identity?.trust.roots.contains(expired) == false }
            }
        }
    }

    @Test(arguments: [1, 3])
    func `a worker with an expired certificate finds a manager that was promoted or is new`(index: Int) async throws {
        try await MemoryCluster.with(managers: 1, workers: 2, spare: 1) { cluster in
            let (retired, absent, successor) = (cluster.hosts[0], cluster.hosts[2], cluster.hosts[index])
            await absent.stop()
            try await cluster.join(cluster.hosts[3], token: #require(try await cluster.object.joinTokens).worker)
            try await cluster.setRole(of: successor, to: "manager")
            try await cluster.eventually("there are two managers") { retired.node.driver.machine?.voters.count == 2 }
            try await cluster.setRole(of: retired, to: "worker")
            try await cluster.eventually("the successor is the only manager") {
                successor.node.driver.machine.map { $0.isLeader && $0.voters.count == 1 } == true
                    && cluster.hosts[4 - index].node.driver.knownPeers.filter(\.isManager).map(\.nodeID)
                        == [successor.state.nodeID]
            }
            await retired.stop()
            cluster.clock.skip(day * 120)
            try await absent.start()
            try await cluster.eventually("the worker has a session") { absent.node.driver.sessionID != nil }
        }
    }

    @Test func `promotion and demotion change the certificate's role`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let host = cluster.hosts[1]
            for (name, role) in [("manager", CertificateRole.manager), ("worker", .worker)] {
                try await cluster.eventually("the node announced its certificate") {
                    cluster.hosts[0].node.driver.store.nodes[host.state.nodeID]?.description.tlsInfo
                        == host.identity?.issuerInfo
                }
                try await cluster.setRole(of: host, to: name)
                try await cluster.eventually("the node is a \(name)") {
                    host.identity?.principal.role == role && host.state.isManager == (role == .manager)
                }
            }
        }
    }

    @Test func `a root rotation waits for a node that is down, then drops the old root everywhere`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 2) { cluster in
            let before = try await cluster.object
            let (leader, absent) = (cluster.hosts[0], cluster.hosts[2])
            let oldRoot = try #require(leader.identity?.trust.roots.first)
            await absent.stop()
            try await cluster.updateSwarm { $0.caConfig?.forceRotate = 1 }
            try await cluster.eventually("the others have new certificates") {
                cluster.hosts.prefix(2).allSatisfy { $0.identity?.certificate.isSigned(by: oldRoot) == false }
            }
            _ = await cluster.clock.sleep(for: LocalNode.maintenanceInterval * 3)
            #expect(try await cluster.object.rootRotation != nil)
            try await absent.start()
            try await cluster.eventually("only the new root is trusted") {
                cluster.hosts.allSatisfy { $0.identity?.trust.roots.contains(oldRoot) == false }
            }
            let after = try await cluster.object
            #expect(after.rootRotation == nil && after.joinTokens != before.joinTokens)
            for host in cluster.hosts { #expect(try host.keysOnDisk.load().trust == leader.identity?.trust) }
        }
    }
}

extension MemoryCluster {
    /// Retries when the node's own status changes its version in between.
    func setRole(of host: Host, to role: String) async throws {
        for attempt in 1...10 {
            var node = try #require(try await hosts[0].node.driver.read().nodes[host.state.nodeID])
            node.spec.role = role
            do {
                try await submit(.updateNode(id: node.id, version: node.version.index, node.spec))
                return
            } catch { guard error.code == .outdatedVersion, attempt < 10 else { throw error } }
        }
    }
}
