import Dispatching
import Execution
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A database's files have one server, although no service sets an option.
@Suite struct OneServerTests {
    private static let data: String = "/var/lib/postgresql/data"
    private static let share = VolumeOptions(driverConfig: Driver(name: "local", options: ["type": "nfs"]))
    private var swarm = PlacementSwarm(nodes: 2, onLoss: .wait)

    private static func postgres(_ source: String = "data", isShared: Bool = false) -> (inout ServiceSpec) -> Void {
        { spec in
            let mount = Mount(source: source, target: data, volumeOptions: isShared ? share : nil)
            spec.taskTemplate.containerSpec = ContainerSpec(image: "postgres:17", mounts: [mount])
            spec.updateConfig = UpdateConfig(order: "start-first")
        }
    }

    private static func files(at path: String) -> [MountFinding] {
        var finding = MountFinding(path: path, place: .volume, source: "data")
        finding.files = .postgres
        return [finding]
    }

    @Test(arguments: [false, true])
    mutating func `scaling up and canaries are refused`(isShared: Bool) throws {
        try swarm.create("db", 1, [:], Self.postgres(isShared: isShared))
        #expect(swarm.refusal { try $0.update("db") { $0.scale(to: 2) } }.contains("{{.Task.Slot}}"))
        try swarm.update("db") { $0.set("canary.steps", "50%:manual") }
        #expect(swarm.refusal { try $0.update("db") { $0.taskTemplate.forceUpdate = 1 } }.contains("one server"))
    }

    @Test mutating func `members with their own files are scaled`() throws {
        try swarm.create("db", 1, [:], Self.postgres("data{{.Task.Slot}}", isShared: true))
        try swarm.update("db") { $0.scale(to: 3) }
        #expect(swarm.wanted("db").count(where: \.isServing) == 3)
    }

    @Test mutating func `files show the server of an unknown image`() throws {
        try swarm.create("db", 1) { $0.mount("data") }
        try swarm.change(try swarm.task("db")) { $0.status.mounts = Self.files(at: "/0") }
        #expect(swarm.refusal { try $0.update("db") { $0.scale(to: 2) } }.contains("PostgreSQL"))
    }

    @Test(arguments: [("postgres:17", TaskState.ready), ("rabbitmq:4", .ready), ("nginx", .running)])
    mutating func `start-first is stop-first for a server`(image: String, desired: TaskState) throws {
        try swarm.create("db", 1) { spec in
            Self.postgres(isShared: true)(&spec)
            spec.taskTemplate.containerSpec?.image = image
        }
        swarm.ignoresStops = true
        try swarm.update("db") { $0.taskTemplate.forceUpdate = 1 }
        swarm.advance(30)
        #expect(swarm.wanted("db").map(\.desiredState) == [desired])
    }

    @Test mutating func `a replacement that began before the finding begins again`() throws {
        try swarm.create("db", 1) { spec in
            spec.mount("data")
            spec.updateConfig = UpdateConfig(order: "start-first")
        }
        let old: SwarmTask = try swarm.task("db")
        swarm.images["v1"] = .assigned
        try swarm.update("db") { $0.taskTemplate.forceUpdate = 1 }
        try swarm.change(old) { $0.status.mounts = Self.files(at: "/0") }
        #expect(swarm.wanted("db").last?.replacement?.order == .stopFirst)
        swarm.images = [:]
        swarm.settle()
        #expect(swarm.wanted("db").map(\.spec.forceUpdate) == [1] && swarm.counts("db").reduce(0, +) == 1)
    }

    @Test mutating func `a second service waits on any node, also while the first restarts`() throws {
        try swarm.create("db", 1, [:], Self.postgres(isShared: true))
        #expect(try swarm.create("renamed", 1, [:], Self.postgres(isShared: true)).contains("task db.1"))
        swarm.crash(try swarm.task("db"))
        swarm.advance(600)
        #expect(try swarm.task("db").isServing && swarm.task("renamed").desiredState == .ready)
        try swarm.submit(.removeService(id: try swarm.service("db").id))
        #expect(try swarm.task("renamed").isServing)
    }

    @Test func `a node lets a second service wait, and keeps the files for a crashed one`() throws {
        var db = try RolloutHarness(replicas: 1, Self.postgres())
        var spec: ServiceSpec = db.service.spec
        spec.name = "renamed"
        let second: ObjectID = try db.node.createService(spec)
        db.pass(5)
        #expect(db.node.tasks(second).map(\.status.awaitsStorage) == [true])
        try db.crash("postgres:17")
        db.pass(30)
        #expect(db.wanted.map(\.isServing) == [true] && db.node.running(second).isEmpty)
        try db.update { $0.scale(to: 0) }
        db.pass(30)
        #expect(db.node.running(second).count == 1)
    }

    @Test func `a container and a task exclude each other`() throws {
        var db = try RolloutHarness(replicas: 0, Self.postgres())
        let use = DatabaseUse(try #require(db.service.spec.taskTemplate.containerSpec), findings: nil)
        let container = StandaloneWriter(volumes: ["data"], use: use)
        db.node.send(.agent(.standaloneWriters(["pg": container])))
        try db.update { $0.scale(to: 1) }
        db.pass(5)
        #expect(db.wanted.map(\.status.awaitsStorage) == [true])
        #expect(container.refusal(beside: db.node.machine.agent.databaseUses) == nil)
        db.node.send(.agent(.standaloneWriters([:])))
        db.pass(1)
        #expect(container.refusal(beside: db.node.machine.agent.databaseUses)?.contains("task web.1") == true)
    }
}
