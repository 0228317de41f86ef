import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// A stop-first update prepares the new task before it stops the old one.
@Suite struct HandoverTests {
    private var swarm = PlacementSwarm(nodes: 2)

    private var running: [SwarmTask] { swarm.wanted("web").filter { $0.status.state == .running } }
    private var state: String? { try? swarm.service("web").updateStatus?.state }

    private mutating func deploy(_ image: String) throws {
        try swarm.update("web") { $0.taskTemplate.containerSpec?.image = image }
    }

    @Test(arguments: [false, true], ["pause", "continue", "rollback"])
    mutating func `an image that cannot be pulled stops nothing`(isGlobal: Bool, action: String) throws {
        try swarm.create("web", 2) {
            if isGlobal { $0.mode = ServiceMode(global: .init()) }
            $0.updateConfig = UpdateConfig(parallelism: 0, failureAction: action)
        }
        let before = running.map(\.id)
        swarm.images["typo"] = .rejected
        try deploy("typo")
        swarm.advance(700)
        #expect(before.count == 2 && swarm.wanted("web").map(\.id) == before)
        #expect(state == (action == "rollback" ? "rollback_completed" : "paused"))
        try deploy("v2")
        swarm.advance(60)
        #expect(running.map(\.image) == ["v2", "v2"] && state == "completed")
    }

    @Test mutating func `a task that crashes after a failed pull comes back with its old image`() throws {
        try swarm.create("web", 1)
        swarm.images["typo"] = .rejected
        try deploy("typo")
        swarm.crash(try #require(running.first))
        swarm.advance(15)
        #expect(running.map(\.image) == ["v1"] && state == "paused")
    }

    @Test mutating func `a new task that fits no node stops nothing`() throws {
        try swarm.create("web", 1)
        let before = running.map(\.id)
        try swarm.update("web") { $0.taskTemplate.resources?.reservations?.nanoCPUs = 64_000_000_000 }
        swarm.advance(700)
        #expect(swarm.wanted("web").map(\.id) == before && state == "paused")
    }

    @Test mutating func `after a long pull the new task still waits for the old one to stop`() throws {
        try swarm.create("web", 1)
        swarm.images["v2"] = .assigned
        try deploy("v2")
        swarm.advance(300)
        #expect(running.map(\.image) == ["v1"])
        (swarm.images, swarm.ignoresStops) = ([:], true)
        swarm.settle()
        swarm.advance(30)
        #expect(swarm.wanted("web").map(\.desiredState) == [.ready])
        swarm.ignoresStops = false
        swarm.settle()
        #expect(running.map(\.image) == ["v2"])
    }

    @Test(arguments: [UInt64(0), 1])
    mutating func `the new task takes over the CPUs, port, device and place of the old`(parallelism: UInt64) throws {
        for node in ["n1", "n2"] {
            let gpu = try GenericResource.parse(["gpu=card-\(node)"])
            try swarm.changeNode(node) { $0.description.resources.genericResources = gpu }
        }
        let claim = try GenericResource.parse(["gpu=1"])
        try swarm.create("web", 2, ["placement.avoid": "web"], cpus: 4) {
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 80, publishMode: "host")])
            $0.taskTemplate.placement = Placement(maxReplicas: 1)
            $0.taskTemplate.resources?.reservations?.genericResources = claim
            $0.updateConfig = UpdateConfig(parallelism: parallelism)
        }
        let devices = running.map(\.genericResources)
        try deploy("v2")
        swarm.advance(60)
        #expect(running.map(\.image) == ["v2", "v2"] && running.map(\.genericResources) == devices)
    }

    @Test(arguments: [UInt64(0), 1])
    mutating func `a forced update spreads the tasks over a new node`(parallelism: UInt64) throws {
        try swarm.create("web", 6) { $0.updateConfig = UpdateConfig(parallelism: parallelism) }
        swarm.addNode()
        try swarm.update("web") { $0.taskTemplate.forceUpdate = 1 }
        swarm.advance(60)
        #expect(swarm.counts("web") == [2, 2, 2])
    }

    @Test mutating func `the old task stays when the node that pulls is lost`() throws {
        try swarm.create("web", 1)
        let old = try #require(running.first)
        try swarm.changeNode(old.nodeID ?? "") { $0.spec.availability = "pause" }
        swarm.images["v2"] = .assigned
        try deploy("v2")
        try swarm.changeNode(try #require(swarm.nodes("web").last)) { $0.status.state = "down" }
        #expect(swarm.wanted("web").map(\.desiredState) == [.running, .ready] && running.map(\.id) == [old.id])
    }

    @Test mutating func `the new task takes the slot if the old one crashes during the pull`() throws {
        try swarm.create("web", 1)
        swarm.images["v2"] = .assigned
        try deploy("v2")
        swarm.crash(try #require(running.first))
        swarm.images = [:]
        swarm.settle()
        #expect(swarm.wanted("web").count == 1 && running.map(\.image) == ["v2"])
    }

    @Test mutating func `a scale-down after a failed pull keeps the tasks that work`() throws {
        try swarm.changeNode("n2") { $0.spec.availability = "pause" }
        try swarm.create("web", 2)
        try swarm.changeNode("n2") { $0.spec.availability = "active" }
        let before = running.map(\.id)
        swarm.images["typo"] = .rejected
        try deploy("typo")
        try swarm.update("web") { $0.scale(to: 3) }
        try swarm.update("web") { $0.scale(to: 2) }
        #expect(running.map(\.id) == before)
        try swarm.update("web") { $0.scale(to: 3) }
        try swarm.update("web") { $0.scale(to: 1) }
        #expect(running.map(\.image) == ["v1"])
    }

    @Test mutating func `a task that crashes during a paused rollback comes back`() throws {
        try swarm.create("web", 1)
        try deploy("v2")
        swarm.advance(60)
        swarm.images["v1"] = .rejected
        let web = try swarm.service("web")
        var options = ServiceUpdateOptions()
        options.rollback = true
        try swarm.submit(.updateService(id: web.id, version: web.version.index, web.spec, options))
        swarm.crash(try #require(running.first))
        swarm.advance(15)
        #expect(running.map(\.image) == ["v2"] && state == "rollback_paused")
    }

    @Test mutating func `a failed pull uses up no restart attempt`() throws {
        try swarm.create("web", 1) { $0.taskTemplate.restartPolicy = RestartPolicy(condition: "any", maxAttempts: 1) }
        swarm.images["typo"] = .rejected
        try deploy("typo")
        swarm.crash(try #require(running.first))
        swarm.advance(15)
        #expect(running.map(\.image) == ["v1"])
        swarm.crash(try #require(running.first))
        swarm.advance(15)
        #expect(running.isEmpty)
    }

    @Test(arguments: [[:], ["canary.steps": "50%:20s"]])
    mutating func `a reboot does not roll back a healthy version`(options: [String: String]) throws {
        try swarm.create("web", 2, options) {
            $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: "rollback")
        }
        try deploy("v2")
        swarm.interrupt(try #require(running.first { $0.image == "v2" }))
        swarm.advance(120)
        #expect(running.map(\.image) == ["v2", "v2"] && state == "completed")
    }
}
