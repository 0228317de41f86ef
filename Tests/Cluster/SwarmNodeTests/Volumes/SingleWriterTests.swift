import Orchestration
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// `db` has the volume `data` on n1, and allows no second writer.
@Suite struct SingleWriterTests {
    private static let option: [String: String] = ["volume.single-writer": "true"]
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    init() throws { try swarm.create("db", 1, Self.option) { $0.mount("data") } }

    private static func job(_ spec: inout ServiceSpec) {
        spec.mount("data")
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode())
    }

    /// A job that was created while `db` had no option, and whose next run is due now.
    private mutating func addWaitingJob(_ change: (inout ServiceSpec) -> Void = { _ in }) throws {
        try swarm.update("db") { $0.set("volume.single-writer", "false") }
        try swarm.create("job", 1) { spec in
            Self.job(&spec)
            change(&spec)
        }
        try swarm.finishOldest()
        try swarm.update("db") { $0.set("volume.single-writer", "true") }
        try swarm.update("job") { $0.taskTemplate.forceUpdate = 1 }
    }

    @Test(arguments: ["service", "replicas", "job", "sidecar", "owner", "scale", "canary"])
    mutating func `a request that shows a second writer is refused`(kind: String) {
        let refusal = swarm.refusal { swarm in
            switch kind {
            case "service": try swarm.create("other", 1) { $0.mount("data") }
            case "replicas": try swarm.create("other", 3) { $0.mount("data") }
            case "job": try swarm.create("other", 1, [:], Self.job)
            case "sidecar": try swarm.create("other", 1, ["sidecar.of": "db"]) { $0.mount("data") }
            case "owner": try swarm.create("other", 1, Self.option) { $0.mount("data") }
            case "scale": try swarm.update("db") { $0.scale(to: 2) }
            default: try swarm.update("db") { $0.set("canary.steps", "50%:manual") }
            }
        }
        #expect(refusal.contains("volume.single-writer") && swarm.store.tasks.count == 1)
    }

    @Test mutating func `readers, other slots and other nodes' volumes are no second writers`() throws {
        try swarm.create("reader", 2) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(source: "data", target: "/d", readOnly: true)]
        }
        try swarm.create("members", 3, Self.option) { $0.mount("m{{.Task.Slot}}") }
        try swarm.create("repair", 1) { $0.mount("m4") }
        for node in ["n1", "n2"] {
            try swarm.create("on-" + node, 1, Self.option) { spec in
                spec.mount("local")
                spec.require("node.id==" + node)
            }
        }
        #expect(swarm.store.tasks.sorted.filter(\.isServing).count == 9)
        #expect(swarm.refusal { try $0.update("members") { $0.scale(to: 4) } }.contains("m4"))
    }

    @Test mutating func `another service writes while it is scaled to 0, and keeps it from being scaled up`() throws {
        try swarm.update("db") { $0.scale(to: 0) }
        try swarm.create("other", 1) { $0.mount("data") }
        #expect(try swarm.task("other").isServing)
        #expect(swarm.refusal { try $0.update("db") { $0.scale(to: 1) } }.contains("other"))
    }

    @Test mutating func `it waits for a job that began while it was scaled to 0`() throws {
        try swarm.update("db") { $0.scale(to: 0) }
        try swarm.create("job", 1, [:], Self.job)
        try swarm.update("db") { $0.scale(to: 1) }
        swarm.advance(600)
        #expect(try swarm.task("db").desiredState == .ready)
        try swarm.finishOldest()
        #expect(try swarm.task("db").isServing)
    }

    @Test mutating func `a waiting job gets the volume neither between two tasks nor in a move's way`() throws {
        try addWaitingJob()
        swarm.crash(try swarm.task("db"))
        swarm.advance(600)
        #expect(try swarm.task("db").isServing && swarm.task("job").desiredState == .ready)
        #expect(SingleWriterWait(of: try swarm.task("job"), in: swarm.store)?.volume == "data")
        try swarm.drain("n1")
        swarm.advance(10)
        #expect(try swarm.nodes("db") == ["n2"] && swarm.task("db").isServing)
        try swarm.update("db") { $0.scale(to: 0) }
        #expect(swarm.holders.map(\.desiredState) == [.complete])
    }

    @Test mutating func `a file server's volume has one writer on all nodes`() throws {
        func share(_ spec: inout ServiceSpec) {
            let options = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
            spec.taskTemplate.containerSpec?.mounts = [Mount(source: "nfs", target: "/d", volumeOptions: options)]
            spec.require(spec.name == "db" ? "node.id==n1" : "node.id==n2")
        }
        try swarm.update("db", share)
        swarm.advance(30)
        try addWaitingJob(share)
        #expect(try swarm.nodes("job") == ["n2"] && swarm.task("job").desiredState == .ready)
    }

    @Test mutating func `the option restarts nothing, and turns start-first into stop-first`() throws {
        let first = try swarm.task("db").id
        try swarm.update("db") { $0.set("volume.single-writer", "false") }
        try swarm.update("db") { $0.updateConfig = UpdateConfig(order: "start-first") }
        #expect(try swarm.update("db") { $0.set("volume.single-writer", "true") }.contains("start-first"))
        #expect(swarm.wanted("db").map(\.id) == [first])
        swarm.ignoresStops = true
        try swarm.update("db") { $0.taskTemplate.forceUpdate = 1 }
        swarm.advance(300)
        #expect(swarm.wanted("db").map(\.desiredState) == [.ready])
    }

    @Test mutating func `without a volume it warns`() throws {
        #expect(try swarm.create("web", 2, Self.option).contains("volume.single-writer"))
    }

    @Test func `its node keeps standalone containers and its task apart`() throws {
        var db = try RolloutHarness(replicas: 0) { spec in
            spec.mount("data")
            spec.set("volume.single-writer", "true")
        }
        #expect(db.node.machine.agent.singleWriter(of: "data") == nil)
        db.node.send(.agent(.standaloneWriters(["shell": StandaloneWriter(volumes: ["data"])])))
        try db.update { $0.scale(to: 1) }
        db.pass(5)
        #expect(db.wanted.map(\.status.awaitsStorage) == [true])
        db.node.send(.agent(.standaloneWriters([:])))
        db.pass(1)
        #expect(db.wanted.map(\.isServing) == [true] && db.node.machine.agent.singleWriter(of: "data") != nil)
    }
}
