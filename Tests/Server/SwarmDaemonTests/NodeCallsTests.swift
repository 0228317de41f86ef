import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import Transport

@testable import SwarmDaemon

@NodeLoop
struct NodeCallsTests {
    private nonisolated static let echo = NodeCall<AnyManager, String, String>("nodes.test.echo")

    /// Registers the call on these hosts, and returns the identifiers of all nodes.
    private func prepare(_ cluster: MemoryCluster, answering: some Sequence<Int>) throws -> [ObjectID] {
        for index in answering {
            cluster.hosts[index].node.calls.on(Self.echo) { text, _ throws(SwarmError) in "\(text) \(index)" }
        }
        return try cluster.hosts.map { try #require($0.node.driver.machine?.nodeID) }
    }

    /// Each node's response, or the code of its error.
    private func callAll(_ nodes: [ObjectID], from host: MemoryCluster.Host) async -> [String] {
        let results = await host.node.nodeCalls.callAll(
            Self.echo, on: nodes, timeout: .seconds(3600), totalTimeout: .seconds(3600)
        ) { _ in "hello" }
        return nodes.map { node in
            do throws(SwarmError) { return try results[node]?.get() ?? "missing" } catch { return error.code.rawValue }
        }
    }

    @Test func `every node has a result, also one without the call and one that is stopped`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 3) { cluster in
            let nodes = try prepare(cluster, answering: [0, 1, 3])
            await cluster.hosts[3].stop()
            let results = await callAll(nodes, from: cluster.hosts[0])
            #expect(results == ["hello 0", "hello 1", "unimplemented", "unavailable"])
        }
    }

    @Test func `another manager relays to a worker that this one cannot reach`() async throws {
        try await MemoryCluster.with(managers: 2, workers: 1) { cluster in
            let nodes = try prepare(cluster, answering: 0...2)
            for caller in 0...1 {
                cluster.network.blockedCall = (cluster.hosts[caller].address, nodes[2])
                try await cluster.eventually("both managers know each other and the worker") {
                    cluster.hosts.prefix(2).allSatisfy { host in
                        nodes.allSatisfy { host.node.driver.store.nodes[$0]?.status.state == "ready" }
                            && !ManagerClient(driver: host.node.driver).routes().isEmpty
                    }
                }
                #expect(await callAll([nodes[2]], from: cluster.hosts[caller]) == ["hello 2"])
            }
        }
    }
}
