import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct PlacementAndNodeTests {
    @Test func `a task's placement shows its constraints and preferences, and claims no past decision`() throws {
        var swarm = TestSwarm(nodes: 4) { $1.spec.labels["zone"] = $0 == 1 ? "a" : "b" }
        swarm.create(replicas: 4) { spec in
            spec.constrain("node.hostname!=node4")
            spec.taskTemplate.placement?.preferences = [.init(spread: SpreadOver(spreadDescriptor: "node.labels.zone"))]
        }
        swarm.startTasks()
        let task = try #require(swarm.store.tasks(onNode: "id-node1").first)
        let finding = try swarm.finding("placement", of: task.id)
        #expect(finding.message == "node1 is one of 3 eligible nodes")
        #expect(finding.details[0] == "Met: needs node.hostname!=node4, node.hostname is \"node1\".")
        #expect(finding.details[1] == #"Tasks are spread over node.labels.zone: "a" (2), "b" (2). This node has "a"."#)
        #expect(finding.details.contains("Tasks of the service: 2 on node1, 1 on each other eligible node."))
        #expect(finding.details.last?.hasPrefix("Past scheduling decisions are not recorded") == true)
        #expect(finding.nodeGroups.flatMap(\.nodes).map(\.name) == ["node4"])
        try swarm.changeNode("id-node1") { $0.spec.availability = "pause" }
        #expect(try swarm.explain(task.id).mentions("node1 would not get this task now: availability is pause"))
    }

    @Test func `a node that joins later is why the spread is uneven`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create(replicas: 2)
        swarm.startTasks()
        #expect(try swarm.finding("placement").remedies.isEmpty)
        swarm.addNode(2)
        #expect(try swarm.finding("placement").remedies[0].contains("service rebalance web"))
        #expect(try swarm.explain("node2").reasons == ["node-idle", "reservations"])
    }

    @Test func `a node shows its reservations and what keeps tasks off it`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create(replicas: 3) { $0.reserve(cpus: 1, gibibytes: 3) }
        swarm.create("db", replicas: 0) { $0.constrain("node.role==manager") }
        swarm.startTasks()
        let explanation = try swarm.explain("node1")
        #expect(explanation.summary == "worker, ready, availability active, 2 tasks running")
        let reservations = try explanation.finding("reservations")
        #expect(reservations.message == "tasks reserve 2 of 4 CPU, 6GiB of 8GiB of memory")
        #expect(reservations.details == ["web.1: 1 CPU, 3GiB of memory", "web.2: 1 CPU, 3GiB of memory"])
        let refused = try explanation.finding("refuses-pending-tasks").details
        #expect(refused == ["web (1 pending): needs 3GiB of memory, 2GiB of 8GiB is free"])
        let excluded = try explanation.finding("excluded-by-services").details
        #expect(excluded == ["db: needs node.role==manager, node.role is \"worker\""])
    }

    @Test func `a node that is down lists the pending tasks that wait only for it`() throws {
        var swarm = TestSwarm(nodes: 2) { number, node in if number == 2 { node.status.state = "down" } }
        swarm.create { $0.constrain("node.hostname==node2") }
        #expect(try swarm.finding("refuses-pending-tasks", of: "node2").details == ["web (1 pending): status is down"])
    }

    @Test func `repeated failures make a node the last choice`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        for _ in 0..<3 {
            try swarm.fail()
            swarm.advance(5)
        }
        let details = try swarm.finding("repeated-failures", of: "node1").details
        #expect(details == ["web: 3 tasks failed here in the last 5m"])
    }

    @Test func `a node that is down is a problem, and one that is silent is a wait`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        try swarm.changeNode("id-node1") { $0.status = NodeStatus(state: "unknown") }
        #expect(try swarm.explain("node1").status == .waiting && swarm.explain().reasons[0] == "node-not-responding")
        try swarm.changeNode("id-node1") { $0.status = NodeStatus(state: "down", message: "heartbeat failure") }
        let finding = try swarm.finding("node-down", of: "node1")
        #expect(finding.severity == .problem && finding.message == "the node is down: heartbeat failure")
    }

    @Test func `a drain waits for replacements, for connections and for jobs, and then shows where tasks went`() throws
    {
        var swarm = TestSwarm(nodes: 1)
        swarm.create { $0.updateConfig = UpdateConfig(order: "start-first") }
        swarm.create("batch") { $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }
        swarm.startTasks()
        let old = try swarm.task()
        swarm.addNode(2)
        try swarm.changeNode("id-node1") { $0.spec.availability = "drain" }
        let expected = [
            "batch.0 belongs to a job, and runs to completion",
            "web.1 on node1 is serving on a drained node until a replacement is ready: stops in 2m at the latest",
        ]
        #expect(try swarm.finding("drain-awaits-tasks", of: "node1").details == expected)
        #expect(try swarm.finding("replacements-not-running", of: "node1").tasks.map(\.node) == ["node2"])
        swarm.startTasks()
        swarm.report(old, .running) { $0.message = "draining: waiting for 1 open connection" }
        #expect(try swarm.explain("node1").mentions("is stopping: draining: waiting for 1 open connection"))
        swarm.stopTasks()
        swarm.report(try swarm.task("batch.0"), .complete)
        #expect(
            try swarm.explain("node1").reasons == ["node-drained", "drain-complete", "tasks-moved", "reservations"])
        #expect(try swarm.finding("tasks-moved", of: "node1").details == ["web.1 on node2"])
        #expect(try swarm.finding("stopped", of: "web.1").message.hasSuffix("because its node was drained"))
    }

    @Test func `a stop that the limit holds shows for the service, task and node, and becomes a problem`() throws {
        var swarm = TestSwarm(nodes: 2)
        swarm.create(replicas: 2) { $0.labels = ["com.swarmd.disruption.max": "1"] }
        swarm.startTasks()
        let task = try swarm.task()
        swarm.report(try swarm.task("web.2"), .running) { $0.isNotReady = true }
        try swarm.changeNode(task.nodeID) { $0.spec.availability = "drain" }
        swarm.advance(200)
        for name in ["web", task.id, task.nodeID ?? ""] {
            let finding = try swarm.finding("disruption-limit", of: name)
            #expect(finding.severity == .problem && finding.tasks.map(\.id) == [task.id])
        }
    }

    @Test func `an unreachable manager is shown with the quorum`() throws {
        let swarm = TestSwarm(nodes: 3) {
            $1.managerStatus = ManagerStatus(reachability: $0 == 1 ? "unreachable" : "reachable")
        }
        let details = try swarm.finding("manager-unreachable", of: "node1").details
        #expect(details == ["Reachable managers: 2 of 3. Changes need 2."])
    }

    @Test func `a drained task that no node can take is a problem`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        swarm.startTasks()
        try swarm.changeNode("id-node1") { $0.spec.availability = "drain" }
        swarm.stopTasks()
        #expect(try swarm.finding("replacements-not-running", of: "node1").severity == .problem)
    }
}
