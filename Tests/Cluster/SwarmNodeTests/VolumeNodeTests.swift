import Store
import SwarmCore
import SwarmModel
import Testing

/// `db` has its volume on n2, although the scheduler would prefer the empty n1.
@Suite struct VolumeNodeTests {
    private var swarm = PlacementSwarm(nodes: 2)
    private var task: SwarmTask { get throws { try #require(swarm.wanted("db").first) } }

    init() throws {
        try swarm.changeNode("n1") { $0.spec.availability = "pause" }
        try swarm.create("other", 2)
        try swarm.create("db", 1, cpus: 3) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", source: "data", target: "/data")]
        }
        try swarm.changeNode("n1") { $0.spec.availability = "active" }
    }

    @Test mutating func `a task that keeps crashing stays with its volume`() throws {
        for _ in 0..<8 {
            swarm.crash(try task)
            swarm.advance(6)
            #expect(swarm.counts("db") == [0, 1])
        }
    }

    @Test mutating func `the node is remembered after the last task that ran has left the history`() throws {
        swarm.images["v1"] = .rejected
        swarm.crash(try task)
        swarm.advance(60)
        swarm.images = [:]
        swarm.advance(20)
        #expect(swarm.counts("db") == [0, 1])
    }

    @Test mutating func `an update waits for the room that its old task holds`() throws {
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(try swarm.counts("db") == [0, 1] && task.image == "v2")
    }

    @Test mutating func `a service that was scaled to zero returns to its volume`() throws {
        try swarm.update("db") { $0.scale(to: 0) }
        #expect(swarm.store.tasks(ofService: try swarm.service("db").id).isEmpty)
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(swarm.counts("db") == [0, 1])
    }

    @Test(arguments: [("ready", "n2"), ("down", "n1")])
    mutating func `a new task waits until a silent node is back or down`(state: String, node: String) throws {
        try swarm.changeNode("n2") { $0.status.state = "unknown" }
        swarm.crash(try task)
        #expect(try task.status.err?.contains("volume data is on n2") == true)
        try swarm.changeNode("n2") { $0.status.state = state }
        #expect(swarm.nodes("db") == [node])
    }

    @Test mutating func `no down node, update or drain moves it before its own delay`() throws {
        try swarm.update("db") { $0.set("reschedule.after", "1h") }
        try swarm.changeNode("n2") { $0.status.state = "down" }
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(swarm.nodes("db") == ["n2", "-"] && swarm.nodes("other") == ["n1", "n1"])
        try swarm.changeNode("n2") { $0.spec.availability = "drain" }
        #expect(swarm.nodes("db") == ["-"])
        try swarm.silence("n2", for: 3600)
        #expect(swarm.nodes("db") == ["n1"])
    }

    @Test mutating func `an anonymous volume ties the task to no node`() throws {
        try swarm.update("db") { $0.taskTemplate.containerSpec?.mounts = [Mount(type: "volume", target: "/data")] }
        #expect(swarm.nodes("db") == ["n1"])
    }

    @Test mutating func `reboots use up no restart attempts, and crashes do`() throws {
        try swarm.update("db") { $0.taskTemplate.restartPolicy = RestartPolicy(condition: "any", maxAttempts: 1) }
        swarm.advance(60)
        for _ in 0..<5 { swarm.interrupt(try task) }
        swarm.crash(try task)
        swarm.advance(6)
        #expect(swarm.counts("db") == [0, 1])
        swarm.crash(try task)
        #expect(swarm.wanted("db").isEmpty)
    }

    @Test mutating func `a start-first update without room pauses instead of leaving the volume`() throws {
        try swarm.update("db") {
            $0.taskTemplate.containerSpec?.image = "v2"
            $0.updateConfig = UpdateConfig(parallelism: 1, order: "start-first")
        }
        swarm.advance(25)
        let status = try #require(try swarm.service("db").updateStatus)
        #expect(try swarm.nodes("db") == ["n2"] && task.image == "v1")
        #expect(status.isPaused && status.message?.hasSuffix("use --update-order stop-first") == true)
    }
}
