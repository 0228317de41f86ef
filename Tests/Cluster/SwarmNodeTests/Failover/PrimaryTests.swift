import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// `db` has a slot with a volume on each of n1 to n3, and slot 1 is the primary. New tasks are probed only on request.
@Suite struct PrimaryTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .wait)
    private var members: [SwarmTask] { swarm.wanted("db").filter(\.isServing) }
    private var roles: [TaskRole?] { members.map(\.role) }
    private var images: [String?] { members.map(\.spec.containerSpec?.image) }

    init() throws {
        try swarm.create("db", 3, ["primary.http": "8008/primary", "primary.hand-over": "switch"]) {
            $0.mount("data-{{.Task.Slot}}")
            $0.set("placement.avoid", "db")
        }
        try probe(passing: 1)
    }

    private mutating func probe(passing slots: Int...) throws {
        for task in members {
            try swarm.change(task) {
                $0.status.roleReport = RoleReport(probeFailure: slots.contains($0.slot ?? 0) ? nil : "status 503")
            }
        }
    }

    private func node(of slot: Int) throws -> ObjectID { try #require(members.first { $0.slot == slot }?.nodeID) }

    @Test mutating func `the present primary stays beside a second claim, which is a conflict once it lasts`() throws {
        try probe(passing: 3)
        try probe(passing: 1, 3)
        #expect(roles == [.undecided, .replica, .primary])
        swarm.advance(3)
        #expect(roles == [.rival, .replica, .primary])
        try probe(passing: 1)
        #expect(roles == [.primary, .replica, .replica])
    }

    @Test mutating func `a silent node keeps the role until another task claims it, and does not get it back`() throws {
        let node = try node(of: 1)
        try swarm.changeNode(node) { $0.status.state = "unknown" }
        #expect(roles == [.primary, .replica, .replica])
        try probe(passing: 1, 2)
        try swarm.revive(node)
        #expect(roles == [.undecided, .primary, .replica])
    }

    @Test mutating func `an update takes one member at a time, and the primary once the role has moved`() throws {
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(images == ["v1", "v2", "v1"])
        try probe(passing: 1)
        #expect(images == ["v1", "v2", "v2"] && members[0].isHandingOver == nil)
        try probe(passing: 1)
        #expect(members[0].isHandingOver == true && roles[0] == .primary)
        try probe()
        #expect(images == ["v1", "v2", "v2"])
        try probe(passing: 2)
        #expect(images == ["v2", "v2", "v2"])
    }

    @Test mutating func `a hand-over that keeps failing pauses the update, and the primary serves on`() throws {
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        for _ in 0..<2 { try probe(passing: 1) }
        try swarm.change(members[0]) { $0.status.roleReport?.handOverFailure = "cmd: exit code 22" }
        swarm.advance(1000)
        let status = try #require(try swarm.service("db").updateStatus)
        #expect(status.isPaused && status.message?.hasSuffix("hand-over fails with cmd: exit code 22") == true)
        #expect(images[0] == "v1" && roles[0] == .primary && members[0].isHandingOver == nil)
    }

    @Test mutating func `an update goes on without a primary, but does not complete`() throws {
        try probe()
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        for _ in 0..<2 { try probe() }
        #expect(images == ["v2", "v2", "v2"])
        swarm.advance(1000)
        #expect(try swarm.service("db").updateStatus?.message?.hasSuffix("no task is the primary") == true)
    }

    @Test mutating func `an update stops nothing while the primary's probe times out`() throws {
        try swarm.change(members[0]) { $0.status.roleReport = nil }
        try swarm.update("db") { $0.taskTemplate.containerSpec?.image = "v2" }
        #expect(images == ["v1", "v1", "v1"] && roles[0] == .undecided)
    }

    @Test(arguments: [false, true]) mutating func `a drain waits for the hand-over`(hasSpareNode: Bool) throws {
        if hasSpareNode { swarm.addNode() }
        let primary = members[0]
        try swarm.drain(try node(of: 1))
        swarm.advance(300)
        #expect(members[0].id == primary.id && members[0].isHandingOver == true)
        try probe(passing: 2)
        #expect(swarm.nodes("db")[0] == (hasSpareNode ? "n4" : "-"))
    }

    @Test mutating func `a drain stops no member while another one is missing`() throws {
        let (second, third) = (try node(of: 2), try node(of: 3))
        try swarm.drain(second)
        try swarm.drain(third)
        swarm.advance(1000)
        #expect(members.map(\.slot) == [1, 3])
        try swarm.changeNode(second) { $0.spec.availability = "active" }
        try probe(passing: 1)
        #expect(members.map(\.slot) == [1, 2])
    }

    @Test mutating func `no replica stops during a hand-over, and the first drain goes first`() throws {
        let (first, third) = (try node(of: 1), try node(of: 3))
        try swarm.drain(first)
        try swarm.drain(third)
        swarm.advance(300)
        #expect(members.map(\.slot) == [1, 2, 3])
        try probe(passing: 2)
        #expect(members.map(\.slot) == [2, 3])
    }

    @Test mutating func `scaling down keeps the primary`() throws {
        try probe(passing: 3)
        try swarm.update("db") { $0.scale(to: 1) }
        #expect(members.map(\.slot) == [3])
    }

    @Test mutating func `rebalancing moves replicas, and leaves the primary`() throws {
        swarm = PlacementSwarm(nodes: 1)
        try swarm.create("db", 3, ["primary.cmd": "role", "rebalance": "true"])
        try probe(passing: 3)
        for _ in 0..<2 { swarm.addNode() }
        for _ in 0..<4 {
            swarm.advance(20)
            try probe(passing: 3)
        }
        #expect(swarm.counts("db") == [1, 1, 1] && swarm.nodes("db")[2] == "n1")
    }

    @Test mutating func `the schedule saves whichever member is the primary, and that counts for all`() throws {
        swarm.stepResult = nil
        try swarm.addTarget()
        try swarm.update("db") {
            for (key, value) in ["target": "vault", "schedule": "@every 10s", "command": "dump"] {
                $0.set("backup." + key, value)
            }
        }
        for slot in [1, 3] {
            try probe(passing: slot)
            swarm.advance(10)
            let backups = swarm.store.volumes.activeOperations
            try #require(backups.map(\.names) == [["data-\(slot)"]])
            var result = VolumeStepResult()
            result.snapshots["data-\(slot)"] = .init(id: "s\(slot)", bytes: 1)
            try swarm.finishPhase(of: backups[0], result)
            #expect(VolumeHealth(of: try swarm.volume("data-2"), in: swarm.store).backupDue ?? .zero > swarm.time)
        }
    }

    @Test(arguments: [
        ["primary.cmd": "role", "canary.steps": "10%:1m"], ["primary.cmd": "role", "lb.policy": "source-hash"],
        ["primary.hand-over": "switch"], ["fence.after": "1s"], ["fence.after": "30s", "rebalance": "true"],
        ["volume.max-age": "1h"], ["volume.on-loss": "restore"],
    ])
    mutating func `unsafe options are refused with their keys`(options: [String: String]) {
        let message = swarm.refusal { try $0.create("bad", 1, options) }
        #expect(options.keys.allSatisfy { message.contains($0) }, "\(message)")
    }
}
