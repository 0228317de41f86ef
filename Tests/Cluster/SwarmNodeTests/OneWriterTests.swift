import Dispatching
import Execution
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct OneWriterTests {
    private static func mount(_ spec: inout ServiceSpec) {
        spec.taskTemplate.containerSpec?.mounts = [Mount(source: "data", target: "/data")]
    }

    @Test(
        arguments: [
            ("data", 1, WritableStorage.Access.single), ("data", 3, .shared), ("data-{{.Task.Slot}}", 3, .perSlot),
            ("data-{{.Task.ID}}", 1, nil), ("", 1, nil), ("/srv/db", 1, .single), ("/var/run/docker.sock", 1, nil),
            ("/etc/localtime", 1, nil), ("/", 1, nil),
        ] as [(String, UInt64, WritableStorage.Access?)])
    func `a mount's source and the replicas say who writes to it`(
        source: String, replicas: UInt64, access: WritableStorage.Access?
    ) {
        var spec = NodeHarness.spec("db", replicas: replicas)
        spec.taskTemplate.containerSpec?.mounts = [Mount(type: source.hasPrefix("/") ? "bind" : nil, source: source)]
        #expect(spec.writableStorage.first?.access == access)
    }

    @Test(arguments: [("placement.sticky", "true", 3), ("persist.file", "/f", 1)] as [(String, String, UInt64)])
    func `a canary beside exclusive storage is refused with both keys`(key: String, value: String, count: UInt64) throws
    {
        var swarm = PlacementSwarm(nodes: 3)
        try swarm.create("db", count, [key: value, "canary.steps": "25%:manual"]) { if count > 1 { Self.mount(&$0) } }
        let refusal = swarm.refusal { try $0.update("db") { $0.taskTemplate.forceUpdate = 1 } }
        #expect(refusal.contains(key) && refusal.contains("canary.steps"))
        try swarm.update("db") { ($0.taskTemplate.forceUpdate, $0.updateConfig) = (1, .init(order: "start-first")) }
        #expect(try swarm.service("db").canary != nil)
    }

    @Test func `a persisted file cannot be autoscaled`() {
        var swarm = PlacementSwarm(nodes: 1)
        let options = ["persist.file": "/f", "autoscale.max": "3", "autoscale.connections": "5"]
        let refusal = swarm.refusal { try $0.create("db", 1, options) }
        #expect(refusal.contains("persist.file") && refusal.contains("autoscale.max"))
    }

    @Test func `rebalancing leaves a database with its volume`() throws {
        var swarm = PlacementSwarm(nodes: 1)
        #expect(try swarm.create("db", 1, ["rebalance": "true"], Self.mount).contains("moves no task"))
        try swarm.create("crowd", 4)
        swarm.addNode()
        swarm.advance(120)
        #expect(swarm.nodes("db") == ["n1"])
    }

    @Test(arguments: ["update", "recreate", "drain"])
    func `the next writer waits on any node, for as long as the last one stops`(verb: String) throws {
        var swarm = PlacementSwarm(nodes: 2)
        try swarm.create("db", 1, [:], Self.mount)
        swarm.ignoresStops = true
        switch verb {
        case "update": try swarm.update("db") { $0.taskTemplate.forceUpdate = 1 }
        case "drain": try swarm.changeNode(swarm.nodes("db")[0]) { $0.spec.availability = "drain" }
        default:
            try swarm.submit(.removeService(id: try swarm.service("db").id))
            try swarm.create("db", 1, [:], Self.mount)
        }
        swarm.advance(300)
        #expect(swarm.wanted("db").map(\.desiredState) == [.ready])
        swarm.ignoresStops = false
        swarm.settle()
        #expect(swarm.wanted("db").map(\.isServing) == [true])
    }

    @Test(arguments: [false, true])
    func `a node holds a task back while another service's container stops`(restarts: Bool) throws {
        var web = try RolloutHarness(replicas: 1, Self.mount)
        let old = try #require(web.tasks.first?.status.containerStatus?.containerID)
        web.node.ignoresStopSignals = true
        try web.node.demand(.removeService(id: web.id))
        var spec = NodeHarness.spec("next", replicas: 2)
        Self.mount(&spec)
        let next = try web.node.createService(spec)
        if restarts { web.node.restart() }
        web.pass(5)
        #expect(web.node.tasks(next).map { $0.status.err?.hasPrefix("waiting for volume data") } == [true, true])
        web.node.exit(old, code: 0)
        #expect(web.node.running(next).map(\.status.err) == [nil, nil])
    }

    @Test func `replicas that share a volume do not wait for each other`() throws {
        var web = try RolloutHarness(replicas: 3) {
            Self.mount(&$0)
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        web.node.ignoresStopSignals = true
        try web.deploy("v2")
        web.pass(5)
        #expect(web.wanted.filter(\.isServing).map(\.image) == ["v2", "v2", "v2"])
    }

    @Test func `a container that is no longer assigned holds its path until it is removed`() {
        var task = SwarmTask(id: "new")
        task.spec.containerSpec = ContainerSpec(image: "db")
        task.spec.containerSpec?.mounts = [Mount(type: "bind", source: "/srv/db/data", target: "/data")]
        var machine = TaskMachine(task: task, containerID: "c2", hasHealthCheck: false)
        for event in [TaskEvent.begin, .imageReady, .networkAttached, .created] {
            _ = machine.receive(event, at: .zero)
        }
        var spec = ContainerSpec(image: "db")
        spec.mounts = [Mount(type: "bind", source: "/srv/db/", target: "/other")]
        var info = ContainerInfo(
            id: "c1", name: "", image: "", imageID: "", labels: [:], state: .running, createdAt: .zero)
        info.request = ContainerRequest(
            id: "c1", name: "", image: "", spec: spec, limits: nil, reservations: nil, labels: [:], network: .none)
        var gate = StorageGate()
        gate.addLeftover(info, of: "old")
        gate.follow("new", machine, task, hostname: "n1")
        #expect(gate.decide().map(\.wait) == ["path /srv/db/data: container c1 writes to it, and is stopping"])
        gate.observe(.task("old", .removed))
        #expect(gate.decide().map(\.wait) == [nil])
    }

    @Test(arguments: [TaskState.assigned, .ready])
    func `a plugin's disk is mounted only when its task may start, also after a restart`(state: TaskState) {
        var task = SwarmTask(id: "new", status: TaskStatus(state: state), desiredState: .ready)
        task.spec.containerSpec = ContainerSpec(image: "db")
        let options = VolumeOptions(driverConfig: Driver(name: "disks"))
        task.spec.containerSpec?.mounts = [Mount(source: "data", target: "/data", volumeOptions: options)]
        var machine = TaskMachine(task: task, containerID: "c1", hasHealthCheck: false)
        let events: [TaskEvent] = [state == .ready ? .adopted(.missing) : .begin, .imageReady, .networkAttached]
        #expect(events.flatMap { machine.receive($0, at: .zero) } == [.ensureImage, .attachNetwork])
        #expect(machine.status.state == .ready && machine.receive(.desired(.running), at: .zero) == [.createContainer])
    }

    @Test func `a canary does not multiply a stable version that has one writer`() throws {
        var swarm = PlacementSwarm(nodes: 1)
        try swarm.create("db", 1, ["canary.steps": "25%:manual"], Self.mount)
        let refusal = swarm.refusal {
            try $0.update("db") {
                $0.taskTemplate.containerSpec?.mounts = nil
                $0.mode.replicated = .init(replicas: 3)
            }
        }
        #expect(refusal.contains("which has one writer"))
    }
}
