import Ports
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct TaskCountsTests {
    private var node = NodeHarness()

    init() { node.start() }

    @Test mutating func `a killed task is a failure, and its replacement a restart`() throws {
        let service = try node.createService(NodeHarness.spec("web", replicas: 2))
        let id = try #require(node.containers.keys.first)
        node.send(.agent(.container(.exited(containerID: id, exitCode: 137, oomKilled: true, at: node.time))))
        node.advance(.seconds(10))
        let counts = try #require(node.machine.agent.counts.services[service])
        #expect([counts.starts, counts.restarts, counts.failures, counts.outOfMemoryKills] == [3, 1, 1, 1])
        #expect(counts.serviceName == "web")

        try node.demand(.removeService(id: service))
        node.advance(.seconds(60))
        #expect(node.machine.agent.counts.services.isEmpty)
    }

    @Test mutating func `a rejected task is a failure, which a new daemon does not count again`() throws {
        node.missingImages["nothing"] = "not found"
        let service = try node.createService(NodeHarness.spec("web", image: "nothing"))
        // A replacement gets its image before its restart delay, and so is rejected at once too.
        let rejected = node.tasks(service).count { $0.status.state == .rejected }
        #expect(rejected > 0 && node.machine.agent.counts.services[service]?.failures == rejected)
        #expect(node.machine.agent.counts.services[service]?.starts == 0)
        node.missingImages = [:]
        node.advance(.seconds(10))
        node.restart()
        #expect(node.machine.agent.counts.services[service]?.failures == 0)
        #expect(node.machine.agent.counts.services[service]?.starts == 0)
    }
}
