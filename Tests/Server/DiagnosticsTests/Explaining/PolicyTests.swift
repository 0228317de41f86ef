import Reports
import Scheduling
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

@Suite struct PolicyTests {
    private func option(_ key: String, _ value: String) -> (inout ServiceSpec) -> Void {
        { $0.labels?[ServiceOptionTable.prefix + key] = value }
    }

    @Test func `the strategy and the measured load are shown`() throws {
        var swarm = TestSwarm(nodes: 2)
        swarm.create("web", replicas: 2, option("placement.strategy", "binpack"))
        swarm.startTasks()
        let loads = ["id-node1": NodeLoad(cpu: 80, memory: 5), "id-node2": NodeLoad(cpu: 3, memory: 20)]
        for name in ["web", "web.1"] {
            let explanation = try Explainer(swarm.store, at: swarm.now, loads: loads).explain(name, kind: nil)
            #expect(explanation.mentions("The strategy is binpack"))
            #expect(explanation.mentions("node2 (CPU 3%, memory 20%), node1 (CPU 80%, memory 5%)"))
        }
    }

    @Test(arguments: [("with", "absent"), ("avoid", "db")])
    func `a task that waits for a rule names the rule and the other service`(key: String, other: String) throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create("db")
        swarm.create("web", option("placement." + key, other))
        let finding = try swarm.finding("no-suitable-node")
        let failures: [String] = finding.nodeGroups.flatMap(\.failures)
        #expect(failures.contains { $0.contains(other) })
        #expect(finding.remedies.joined().contains("--label-rm com.swarmd.placement." + key))
    }

    @Test func `running tasks that break a new rule are listed`() throws {
        var swarm = TestSwarm(nodes: 2)
        swarm.create("db")
        swarm.create("web", replicas: 2)
        swarm.startTasks()
        try swarm.changeService("db") { option("placement.avoid", "web")(&$0.spec) }
        let finding = try swarm.finding("affinity-broken")
        #expect(finding.details.first == "A task shares no node with db, whose placement.avoid names this service.")
        #expect(finding.remedies == ["Move those tasks with `swarmctl service rebalance web`."])
    }

    @Test func `a sticky slot names the node that it waits for, and how to leave it`() throws {
        var swarm = TestSwarm(nodes: 2)
        swarm.create("web", option("placement.sticky", "true"))
        swarm.startTasks()
        #expect(try swarm.finding("sticky-slots").details == ["web.1: node1"])
        #expect(try swarm.finding("placement", of: "web.1").message.contains("because its slot is sticky"))
        try swarm.changeNode("id-node1") { $0.status.state = "down" }
        let finding = try swarm.finding("sticky-node")
        #expect(finding.severity == .problem && finding.message.contains("waits for node node1"))
        #expect(finding.remedies.last?.contains("swarmctl service reassign web 1") == true)
        swarm.addNode(3) { $0.description.hostname = "node1" }
        let remedy = try swarm.finding("sticky-node").remedies.first
        #expect(remedy?.contains("`swarmctl service reassign --node id-node3 web 1`") == true)
    }

    @Test func `a move is shown while it runs and after it has failed`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create("web", replicas: 2, option("rebalance", "true"))
        swarm.startTasks()
        #expect(try swarm.explain().reasons.contains("rebalance"))
        swarm.addNode(2)
        swarm.advance(11)
        #expect(try swarm.finding("rebalancing").details.joined().contains("node1 to node2"))
        try swarm.fail("web.2")
        let details = try swarm.finding("rebalance-failed").details.joined()
        #expect(details.contains("1 move to node2 failed") && details.contains("The next try is in"))
    }
}
