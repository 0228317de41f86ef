import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

struct OneOffTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)

    init() throws {
        try swarm.deploy("a_db", ["ready.tcp": "5432", "allow.to": "none"], cpus: 4) {
            $0.labels?["traefik.enable"] = "true"
            $0.taskTemplate.containerSpec?.env = ["NAME={{.Service.Name}}"]
            $0.taskTemplate.containerSpec?.mounts = [
                Mount(type: "volume", source: "data{{.Task.Slot}}", target: "/data")
            ]
        }
    }

    private mutating func run(_ id: String) throws -> SwarmTask {
        let job = try OneOffJob(OneOffCommand(["migrate"]), of: swarm.service("a_db"), id: id, in: swarm.store)
        try swarm.submit(.createService(job.spec, registryAuth: nil))
        return try #require(swarm.holders.first { $0.serviceName == job.spec.name })
    }

    @Test mutating func `it reads the data beside the writer on a full node, and has no routes`() throws {
        let task = try run("x")
        let container = try #require(task.spec.containerSpec)
        #expect(task.nodeID == swarm.nodes("a_db")[0] && container.env == ["NAME=a_db"])
        #expect(container.mounts?[0].source == "data1" && task.writableStorage.isEmpty)
        #expect(task.serviceLabels?["traefik.enable"] == nil && !task.options.hasReadinessProbe)
    }

    @Test mutating func `it follows its service's egress list and quarantine`() throws {
        let (task, parent) = (try run("x"), try swarm.service("a_db").id)
        try swarm.update("a_db") { $0.set("allow.to", "internet") }
        #expect(task.egressList == "none" && swarm.store.tasks[task.id]?.egressList == "internet")
        try swarm.submit(LeaderCommand.quarantine(parent, QuarantineRequest(reason: nil)).request())
        #expect(swarm.store.tasks[task.id]?.quarantine != nil)
        try swarm.submit(LeaderCommand.release(parent).request())
        #expect(swarm.store.tasks[task.id]?.quarantine == nil)
    }

    @Test mutating func `its egress is closed and reopened with its service's`() throws {
        let (task, parent) = (try run("x"), try swarm.service("a_db").id)
        var request: QuarantineRequest = QuarantineRequest(reason: nil)
        request.isEgressOnly = true
        try swarm.submit(LeaderCommand.quarantine(parent, request).request())
        #expect(swarm.store.tasks[task.id]?.imposedRules?.allowTo == "none")
        #expect(swarm.store.tasks[task.id]?.quarantine == nil)
        let refusal: String = swarm.refusal { try $0.submit(LeaderCommand.quarantine(task.id, request).request()) }
        #expect(refusal.contains("only for a whole service"))
        try swarm.submit(LeaderCommand.release(parent).request())
        #expect(swarm.store.tasks[task.id]?.imposedRules?.allowTo == nil)
    }

    @Test mutating func `while it writes, neither the service nor another command does`() throws {
        let home = swarm.nodes("a_db")[0]
        try swarm.update("a_db") { $0.scale(to: 0) }
        let (first, second) = (try run("x"), try run("y"))
        #expect(first.nodeID == home && first.writableStorage.count == 1 && second.writableStorage.isEmpty)
        let refusal = swarm.refusal { try $0.update("a_db") { $0.scale(to: 1) } }
        #expect(refusal.contains("a_db-run-x writes"))
        try swarm.finishOldest()
        try swarm.update("a_db") { $0.scale(to: 1) }
        #expect(swarm.nodes("a_db") == [home])
        swarm.advance(3601)
        #expect(swarm.store.services.sorted.map(\.spec.name).sorted() == ["a_db", "a_db-run-y"])
    }

    @Test mutating func `it waits for a move, and follows the data`() throws {
        try swarm.update("a_db") { $0.scale(to: 0) }
        swarm.stepResult = nil
        try swarm.submit(.move(volume: "data1", to: "n3"))
        let job = try OneOffJob(OneOffCommand(["migrate"]), of: swarm.service("a_db"), id: "x", in: swarm.store)
        try swarm.submit(.createService(job.spec, registryAuth: nil))
        #expect(swarm.holders.isEmpty)
        swarm.stepResult = VolumeStepResult()
        swarm.settle()
        let task = try #require(swarm.holders.first)
        #expect(try task.nodeID == "n3" && task.volumeClaims?.map(\.copy) == [swarm.volume("data1").copy])
    }

    @Test mutating func `the move of a drained node's idle volume waits for it`() throws {
        try swarm.update("a_db") { $0.scale(to: 0) }
        let home = try #require(try run("x").nodeID)
        try swarm.drain(home)
        let target = try #require(swarm.store.volumes.activeOperation(on: "data1")?.node)
        #expect(try swarm.volume("data1").node == home)
        try swarm.finishOldest()
        #expect(try swarm.volume("data1").node == target && target != home)
    }

    @Test mutating func `it has its service's lease, and the first data that it writes is tracked`() throws {
        try swarm.create("new", 0, ["fence.after": "20s"]) { $0.mount("data") }
        let job = try OneOffJob(OneOffCommand(["migrate"]), of: swarm.service("new"), id: "x", in: swarm.store)
        try swarm.submit(.createService(job.spec, registryAuth: nil))
        let task = try #require(swarm.holders.first { $0.serviceName == job.spec.name })
        #expect(try task.mayHoldLease && VolumeWriters(swarm.store).holders(of: swarm.volume()).map(\.id) == [task.id])
    }

    @Test mutating func `no job can count as another stack's service`() {
        let refusal = swarm.refusal { try $0.job("b_job", 1, cpus: 0, ["run.of": "a_db"]) }
        #expect(refusal.contains("of its own stack"))
    }
}
