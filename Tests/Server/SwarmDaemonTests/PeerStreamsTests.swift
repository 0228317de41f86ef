import EngineHTTP
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import SwarmDaemon

@NodeLoop
struct PeerStreamsTests {
    @Test func `each manager reaches a worker behind NAT through the other, and a worker opens no stream`() async throws
    {
        try await MemoryCluster.with(managers: 2, workers: 1) { cluster in
            let nodes = try cluster.hosts.map { try #require($0.node.driver.machine?.nodeID) }
            for host in cluster.hosts {
                host.node.streams.server.serve { stream in try await stream.send([stream.receive()]) }
            }
            for caller in cluster.hosts.prefix(2) {
                cluster.network.blockedCall = (caller.address, nodes[2])
                try await cluster.eventually("the manager knows the other nodes") {
                    nodes.allSatisfy { caller.node.driver.store.nodes[$0]?.status.state == "ready" }
                        && !ManagerClient(driver: caller.node.driver).routes().isEmpty
                }
                let stream = try await caller.node.streams.client.open(to: nodes[2], isUrgent: true)
                try await stream.send([StreamMessage(.data, [0, 255])])
                #expect(try await stream.receive() == StreamMessage(.data, [0, 255]))
            }
            let worker = cluster.hosts[2].node.streams.client
            await #expect(throws: SwarmError.self) { try await worker.open(to: nodes[0], isUrgent: true) }
            #expect(await cluster.hosts[0].node.streams.server.count == 0)
        }
    }
}
