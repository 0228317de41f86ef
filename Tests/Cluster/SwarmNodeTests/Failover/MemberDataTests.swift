import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

/// The stack `pg` has `db` and `etcd`, each with a member on n1 to n3, and n4 is free. Slot 1 of `db` is the primary.
@Suite struct MemberDataTests {
    private var swarm = PlacementSwarm(nodes: 3, onLoss: .startEmpty)
    private var primary: Int? { swarm.wanted("db").first { $0.role == .primary }?.slot }
    private var givenUp: [String] { swarm.store.volumes.all.filter { $0.copy.generation > 1 }.map(\.name) }

    init() throws {
        for name in ["db", "etcd"] { try deploy(name) }
        swarm.addNode()
        try probe(passing: 1)
        swarm.advance(60)
    }

    private mutating func deploy(_ name: String, stack: String = "pg") throws {
        try swarm.create(name, 3, name == "db" ? ["primary.cmd": "role"] : [:]) { spec in
            spec.mount(name + "-{{.Task.Slot}}")
            spec.taskTemplate.placement = Placement(maxReplicas: 1)
            spec.labels = (spec.labels ?? [:]).merging([StackLabel.namespace: stack]) { $1 }
        }
    }

    /// Only nodes that are ready report.
    private mutating func probe(passing slots: Int...) throws {
        for task in swarm.wanted("db") where swarm.store.nodes[task.nodeID ?? ""]?.status.state == "ready" {
            try answer(task, passes: slots.contains(task.slot ?? 0))
        }
    }

    private mutating func answer(_ task: SwarmTask, passes: Bool) throws {
        try swarm.change(task) { $0.status.roleReport = RoleReport(probeFailure: passes ? nil : "status 503") }
    }

    private mutating func lose(_ nodes: ObjectID...) throws {
        for node in nodes { try swarm.changeNode(node) { $0.status.state = "unknown" } }
        for node in nodes { try swarm.lose(node) }
    }

    @Test mutating func `a lost primary's data is given up once another member has the role`() throws {
        try lose("n1")
        #expect(givenUp == ["etcd-1"])
        try probe(passing: 2)
        #expect(try givenUp == ["db-1", "etcd-1"] && swarm.volume("db-2").primarySince != nil)
    }

    @Test(arguments: [["n1", "n2"], ["n2", "n3"]])
    mutating func `nothing is given up while most members are out, and all run again`(nodes: [ObjectID]) throws {
        try lose(nodes[0], nodes[1])
        swarm.advance(3600)
        #expect(givenUp.isEmpty)
        for node in nodes { try swarm.changeNode(node) { $0.status.state = "unknown" } }
        for node in nodes { try swarm.revive(node) }
        #expect(givenUp.isEmpty && swarm.counts("db") == [1, 1, 1, 0] && swarm.counts("etcd") == [1, 1, 1, 0])
    }

    @Test mutating func `the last node gets a minute more once most members are back`() throws {
        try lose("n1", "n2")
        swarm.advance(3600)
        try swarm.revive("n1")
        try probe(passing: 1)
        swarm.advance(59)
        #expect(givenUp.isEmpty)
        swarm.advance(2)
        #expect(givenUp == ["db-2", "etcd-2"])
    }

    @Test mutating func `the stack's other members are kept while its primary service is being recreated`() throws {
        try lose("n1", "n2")
        for name in ["db", "etcd"] { try swarm.submit(.removeService(id: try swarm.service(name).id)) }
        for name in ["etcd", "db"] { try deploy(name) }
        #expect(givenUp.isEmpty)
    }

    @Test mutating func `another stack's slots start empty as before`() throws {
        try deploy("cache", stack: "other")
        try lose("n1", "n2")
        #expect(givenUp.count == 1 && givenUp.allSatisfy { $0.hasPrefix("cache") })
    }

    @Test mutating func `start-empty overrides both rules`() throws {
        try lose("n1", "n2")
        for name in ["db-1", "etcd-1"] { try swarm.submit(.startEmpty(volume: name, node: nil)) }
        #expect(swarm.counts("db")[3] == 1 && swarm.counts("etcd")[3] == 1)
    }

    @Test mutating func `after a restart of all members, a quicker claim waits for the last primary`() throws {
        try probe(passing: 3)
        for count: UInt64 in [0, 3] { try swarm.update("db") { $0.scale(to: count) } }
        try answer(swarm.wanted("db")[0], passes: true)
        #expect(primary == nil)
        try answer(swarm.wanted("db")[2], passes: true)
        #expect(primary == 3)
    }

    @Test mutating func `that wait ends if the last primary does not answer`() throws {
        for count: UInt64 in [0, 3] { try swarm.update("db") { $0.scale(to: count) } }
        try answer(swarm.wanted("db")[1], passes: true)
        swarm.advance(31)
        #expect(primary == 2)
    }

    @Test(arguments: [false, true])
    mutating func `an empty member does not win over the last primary, unless that is given up`(givesUp: Bool) throws {
        try lose("n2")
        try probe(passing: 1, 2)
        try lose("n1")
        swarm.advance(3600)
        #expect(primary == nil && !givenUp.contains("db-1"))
        if givesUp {
            try swarm.submit(.startEmpty(volume: "db-1", node: nil))
        } else {
            try swarm.revive("n1")
            try probe(passing: 1, 2)
        }
        #expect(primary == (givesUp ? 2 : 1))
    }

    @Test mutating func `a rebuilt member takes over once it has been a replica`() throws {
        try lose("n2")
        try probe(passing: 1)
        try lose("n1")
        try probe(passing: 2)
        #expect(primary == 2)
    }

    @Test mutating func `a former primary that returns first does not get the role back`() throws {
        try swarm.changeNode("n4") { $0.spec.availability = "pause" }
        try lose("n1")
        try probe(passing: 2)
        try lose("n2")
        try swarm.revive("n1")
        try probe(passing: 1)
        swarm.advance(3600)
        #expect(primary == nil)
        try swarm.revive("n2")
        try probe(passing: 1)
        #expect(primary == 1, "the last primary has become its replica")
    }

    @Test mutating func `a backup without a primary is missed once, and made when there is one`() throws {
        swarm.stepResult = nil
        try swarm.addTarget()
        try probe()
        try swarm.update("db") {
            for (key, value) in ["target": "vault", "schedule": "@every 1m", "command": "dump"] {
                $0.set("backup." + key, value)
            }
        }
        swarm.advance(600)
        #expect(try VolumeHealth(of: swarm.volume("db-3"), in: swarm.store).failedBackup != nil)
        #expect(swarm.store.volumes.all.flatMap(\.backups).count == 1)
        try probe(passing: 2)
        #expect(swarm.store.volumes.activeOperations.map(\.names) == [["db-2"]])
    }
}
