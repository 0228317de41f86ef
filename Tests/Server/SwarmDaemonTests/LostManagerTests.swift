import ClusterSecurity
import Diagnostics
import LibCrypto
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

/// The removal of a lost manager with real keys, on nodes in memory.
@NodeLoop @Suite(.serialized) struct LostManagerTests {
    private func lose(_ host: MemoryCluster.Host, in cluster: MemoryCluster) async throws -> ObjectID {
        let id = host.state.nodeID
        try await cluster.setRole(of: host, to: "worker")
        await host.stop()
        try await cluster.eventually("it is down, and has no vote") {
            cluster.hosts[0].node.driver.store.nodes[id].map { $0.status.state == "down" && $0.managerStatus == nil }
                == true
        }
        return id
    }

    /// The role that `host` gives a manager's certificate from the root in `old`; nil if it refuses it.
    private func role(of id: ObjectID, signedBy old: Cluster, at host: MemoryCluster.Host, _ now: Timestamp) throws
        -> CertificateRole?
    {
        let identity = try NodeIdentity(
            manager: id, of: old.id, issuedBy: old.authority(), validity: .seconds(3600), at: now)
        return try? host.keysOnDisk.load().trust.principal(of: identity.chain, at: now).role
    }

    @Test func `the old root ends at once, except for a node that is away, which returns`() async throws {
        try await MemoryCluster.with(managers: 3, workers: 2, spare: 1) { cluster in
            let (leader, worker, absent) = (cluster.hosts[0], cluster.hosts[3], cluster.hosts[4])
            let (old, absentID) = (try await cluster.object, absent.state.nodeID)
            await absent.stop()
            let lostID = try await lose(cluster.hosts[2], in: cluster)
            try await cluster.submit(.removeNode(id: lostID, force: true))
            try await cluster.eventually("the others wait only for the absent node") {
                [leader, worker].allSatisfy {
                    AwaitedNodes(pem: $0.identity?.trust.pem ?? [])?.nodes == [absentID: false]
                }
            }
            for host in [leader, worker] {
                let roles = try [lostID, leader.state.nodeID, "stranger", absentID].map {
                    try role(of: $0, signedBy: old, at: host, cluster.clock.timestamp())
                }
                #expect(roles == [nil, nil, nil, .worker])
            }
            let tokens = try #require(try await cluster.object.joinTokens)
            #expect(LostKeyReport(leader.node.driver.store).findings.map(\.status) == [.note])
            #expect(try await cluster.object.gossipKeys?.count == 2)
            let oldToken = try #require(old.joinTokens).manager
            await #expect(throws: SwarmError.self) { try await cluster.join(cluster.hosts[5], token: oldToken) }
            try await cluster.join(cluster.hosts[5], token: tokens.worker)

            try await absent.start()
            try await cluster.eventually("only the new root is trusted") {
                [leader, worker, absent, cluster.hosts[5]].allSatisfy { $0.identity?.trust.roots.count == 1 }
                    && absent.identity?.trust == leader.identity?.trust
            }
            let new = try await cluster.object
            #expect(new.rootKey != old.rootKey && new.joinTokens == tokens && new.lostKeys == nil)
        }
    }

    @Test(arguments: ["manager", "worker"])
    func `a manager that is away returns in the role that it has by then`(role: String) async throws {
        try await MemoryCluster.with(managers: 5) { cluster in
            let (leader, absent) = (cluster.hosts[0], cluster.hosts[3])
            let (lostID, absentID) = (try await lose(cluster.hosts[4], in: cluster), absent.state.nodeID)
            await absent.stop()
            try await cluster.submit(.removeNode(id: lostID, force: true))
            try await cluster.eventually("it is awaited") {
                leader.node.driver.store.cluster?.rootRotation?.awaited != nil
            }
            var node = try #require(try await leader.node.driver.read().nodes[absentID])
            node.spec.role = role
            try await cluster.submit(.updateNode(id: absentID, version: node.version.index, node.spec))
            try await cluster.eventually("the leader knows its role") {
                AwaitedNodes(pem: leader.identity?.trust.pem ?? [])?.nodes == [absentID: role == "manager"]
            }
            try await absent.start()
            try await cluster.eventually("it has the new root") {
                leader.identity?.trust.roots.count == 1 && absent.identity?.trust == leader.identity?.trust
                    && absent.state.isManager == (role == "manager")
            }
        }
    }

    @Test func `a swarm with an external CA keeps its root, and says so`() async throws {
        try await MemoryCluster.with(managers: 3) { cluster in
            let (leader, old) = (cluster.hosts[0], try await cluster.object)
            let lostID = try await lose(cluster.hosts[2], in: cluster)
            try await cluster.updateSwarm {
                $0.caConfig?.externalCAs = [ExternalCA(proto: "cfssl", url: "https://127.0.0.1:1")]
            }
            try await cluster.submit(.removeNode(id: lostID, force: true))
            try await cluster.eventually("the tokens change") {
                leader.node.driver.store.cluster?.joinTokens != old.joinTokens
            }
            #expect(try await cluster.object.believedRoots == old.believedRoots)
            #expect(LostKeyReport(leader.node.driver.store).findings.map(\.status) == [.problem])
            try await cluster.updateSwarm { $0.caConfig = CAConfig(forceRotate: 1) }
            try await cluster.eventually("a rotation ends the problem") {
                leader.node.driver.store.cluster?.lostKeys == nil
            }
        }
    }
}
