import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

/// Updates of services whose tasks do not all listen on all ports.
struct ServedPortTests {
    private var swarm = TestSwarm(nodes: 6)

    private var status: UpdateStatus? { swarm.store.services.named("web")?.updateStatus }

    private mutating func publish(_ targets: [UInt32], replicas: UInt64) {
        let ports = targets.map { PortConfig(targetPort: $0, publishedPort: 10_000 + $0, publishMode: "host") }
        swarm.create(replicas: replicas) { $0.endpointSpec = EndpointSpec(ports: ports) }
    }

    /// Plays the nodes for `seconds`. A task stays in `starting` while it lacks a port that it waits for.
    private mutating func play(_ seconds: Int, _ state: (SwarmTask, TaskPort, ObjectStore) -> Listeners.State) {
        for _ in 0..<seconds / 5 {
            for task in swarm.store.tasks.sorted where task.isWaitingStandby && task.status.state == .assigned {
                swarm.report(task, .ready)
            }
            for task in swarm.store.tasks.sorted where !task.isWanted && !task.hasEnded {
                swarm.report(task, .shutdown) { $0.listeners = task.status.listeners }
            }
            let tasks = swarm.store.tasks.sorted.sorted { $0.createdAt < $1.createdAt }
            for task in tasks where task.desiredState == .running && task.nodeID != nil && !task.hasEnded {
                let seen = Listeners(task.checkedPorts.map { Listeners.Port($0, state(task, $0, swarm.store)) })
                let isHeld = task.status.state < .running && !task.awaitedPorts.allSatisfy(seen.isOpen)
                let next: TaskState = isHeld ? .starting : .running
                guard next != task.status.state || seen != task.status.listeners else { continue }
                swarm.report(task, next) { $0.listeners = seen }
            }
            swarm.advance(5)
        }
    }

    /// Only one task listens on port 80. Other ports are always open.
    private static func lock(_ task: SwarmTask, _ port: TaskPort, _ store: ObjectStore) -> Listeners.State {
        let holder = store.tasks.sorted.first { !$0.hasEnded && $0.status.listeners?.isOpen(TaskPort(80)) == true }
        return port.number != 80 || holder == nil || holder?.id == task.id ? .open : .closed
    }

    private static func isNew(_ task: SwarmTask) -> Bool { task.spec.containerSpec?.image == "app:2" }

    private var oldListeners: Int {
        swarm.store.tasks.count { $0.isServing && !Self.isNew($0) && $0.status.listeners?.missing.isEmpty == true }
    }

    @Test(arguments: ["stop-first", "start-first"], [(2, false), (3, false), (3, true)] as [(UInt64, Bool)])
    mutating func `a service with standbys is updated, and updated again`(
        order: String, shape: (replicas: UInt64, hasMetrics: Bool)
    ) throws {
        publish(shape.hasMetrics ? [80, 9090] : [80], replicas: shape.replicas)
        play(10, Self.lock)
        for round in 1...3 {
            try swarm.update {
                $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: "rollback", order: order)
                $0.taskTemplate.forceUpdate = UInt64(round)
            }
            play(90, Self.lock)
            #expect(status?.state == "completed", "round \(round)")
            #expect(swarm.store.tasks.count { $0.isServing && $0.spec.forceUpdate == UInt64(round) } == shape.replicas)
        }
    }

    @Test(arguments: ["stop-first", "start-first"])
    mutating func `a version whose standbys never take over misses its deadline`(order: String) throws {
        publish([80], replicas: 2)
        play(10, Self.lock)
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, order: order) }
        play(700) { Self.isNew($0) ? .closed : Self.lock($0, $1, $2) }
        #expect(status?.state == "paused" && status?.message?.contains("port 80") == true)
    }

    @Test(arguments: ["stop-first", "start-first"])
    mutating func `a hung replica does not let a bad version replace all that work`(order: String) throws {
        publish([80], replicas: 3)
        play(10) { task, _, _ in task.slot == 3 ? .closed : .open }
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, order: order) }
        play(700) { task, _, _ in Self.isNew(task) || task.slot == 3 ? .closed : .open }
        #expect(status?.state == "paused" && oldListeners == 1)
    }

    @Test(arguments: ["stop-first", "start-first"], [0, 1] as [UInt64])
    mutating func `an update goes on without the port of an independent sidecar`(
        order: String, replicas: UInt64
    ) throws {
        publish([80, 81], replicas: 1)
        play(10) { _, _, _ in .open }
        swarm.create("app", replicas: replicas) {
            $0.labels = [SidecarRules.label: "web", SidecarRules.independentLabel: "true"]
        }
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, order: order) }
        play(120) { task, port, _ in Self.isNew(task) && port.number == 80 ? .closed : .open }
        #expect(status?.state == "completed")
    }

    @Test mutating func `without standbys, each slow task is waited for although another one listens`() throws {
        publish([80], replicas: 2)
        play(10) { _, _, _ in .open }
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, order: "start-first") }
        play(300) { task, _, _ in Self.isNew(task) && task.slot == 2 ? .closed : .open }
        #expect(status?.state == "updating" && oldListeners == 1)
    }

    @Test(
        arguments: ["stop-first", "start-first"],
        [
            (9090, .closed, false), (5005, .closed, true), (5005, .loopback, true), (9090, .loopback, false),
            (8080, .closed, false), (8080, .loopback, false),
        ] as [(UInt16, Listeners.State, Bool)])
    mutating func `a debugger's port may go away, but no other`(
        order: String, change: (port: UInt16, state: Listeners.State, completes: Bool)
    ) throws {
        publish([5005, 8080, 9090], replicas: 2)
        play(10) { _, _, _ in .open }
        try swarm.update { $0.updateConfig = UpdateConfig(parallelism: 1, order: order) }
        play(130) { task, port, _ in Self.isNew(task) && port.number == change.port ? change.state : .open }
        #expect(status?.state == (change.completes ? "completed" : "updating"))
        #expect((oldListeners == 0) == change.completes)
    }

    @Test mutating func `a canary of a service with standbys is a standby`() throws {
        publish([80], replicas: 2)
        play(10, Self.lock)
        try swarm.update { $0.labels?["com.swarmd.canary.steps"] = "100%:manual" }
        play(10, Self.lock)
        #expect(status?.awaitsPromotion == true)
    }

    @Test mutating func `a server on the edge's address serves its route, and the remedy names HOSTNAME`() throws {
        publish([80], replicas: 1)
        var task = try swarm.task()
        task.edgePorts = [TaskPort(80)]
        let address = try #require(IPv4Subnet("10.0.1.5/24"))
        task.networksAttachments = [
            NetworkAttachment(network: AttachedNetwork(id: "n", spec: NetworkSpec(name: "edge")), addresses: [address])
        ]
        task.status = TaskStatus(state: .running)
        task.status.listeners = Listeners(
            [Listeners.Port(TaskPort(80), .otherAddress, address: "10.0.1.5")], isOverdue: true)
        swarm.apply([.update(.task(task))])
        let ports = PortCensus(of: "id-web", in: swarm.store)
        #expect(ports.isOpenEverywhere(TaskPort(80), for: .routed) && ports.edgeProblem == nil)
        #expect(ports.gap(on: TaskPort(80), for: .published)?.remedy.contains("HOSTNAME=0.0.0.0") == true)
    }
}
