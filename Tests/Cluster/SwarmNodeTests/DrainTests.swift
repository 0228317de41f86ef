import Dispatching
import LoadBalancer
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A leader that runs one task behind a published port, and a worker whose daemon the test plays.
@Suite struct DrainTests {
    private var node = NodeHarness()
    private var spec = NodeHarness.spec("web")
    private var service: ObjectID = ""
    private var reports: UInt64 = 0

    init() { spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 8080)]) }

    private mutating func start(withWorker: Bool = true) throws {
        node.start()
        service = try node.createService(spec)
        guard withWorker else { return }
        var description = NodeDescription()
        description.resources = Resources(nanoCPUs: 2_000_000_000, memoryBytes: 8 << 30)
        try node.demand(
            .joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "1.2.3.4")))
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        node.send(.agent(.peers(["n2": IPv4Address(0x0102_0304)])))
        pass(seconds: 1)
    }

    private var session: SessionID? {
        for case (.toAgent(.update(let update)), "n2") in node.sent.reversed() { return update.session }
        return nil
    }

    private mutating func pass(seconds: Int) {
        for _ in 0..<seconds {
            node.advance(.seconds(1))
            if let session { node.send(.peer(.toManager(.beat(session, version: .max)), from: "n2")) }
        }
    }

    private mutating func confirm() {
        for case (.toAgent(.confirmRoutes(let position)), "n2") in node.sent.reversed() {
            return node.send(.peer(.toManager(.routesConfirmed(position)), from: "n2"))
        }
    }

    private mutating func update(_ change: (inout ServiceSpec) -> Void) throws {
        change(&spec)
        let version = try #require(node.store.services[service]).version.index
        try node.demand(.updateService(id: service, version: version, spec, .init()))
    }

    private mutating func scaleToZero() throws {
        try update { $0.mode = ServiceMode(replicated: ReplicatedMode(replicas: 0)) }
    }

    private mutating func setAvailability(_ availability: String) throws {
        var own = try #require(node.store.nodes["n1"])
        own.spec.availability = availability
        try node.demand(.updateNode(id: "n1", version: own.version.index, own.spec))
    }

    private mutating func reportReplacement(_ state: TaskState) throws {
        let (task, id) = (try #require(replacement), try #require(session))
        reports += 1
        let status = TaskStatus(timestamp: node.time, state: state)
        node.send(.peer(.toManager(.statuses(id, number: reports, [task.id: status])), from: "n2"))
    }

    private var replacement: SwarmTask? { node.store.tasks(onNode: "n2").first { $0.desiredState <= .running } }
    private var isSignalled: Bool { !node.gracePeriods.isEmpty }
    private var isOldTaskWanted: Bool { node.running(service).contains { $0.nodeID == "n1" } }

    @Test mutating func `a quiet task is signalled as soon as the other node has confirmed`() throws {
        try start()
        try scaleToZero()
        pass(seconds: 5)
        #expect(!isSignalled)
        #expect(node.networking.publishedPorts.map(\.backends) == [[]])
        confirm()
        #expect(isSignalled)
    }

    @Test mutating func `a node confirms only what its kernel has applied`() throws {
        try start(withWorker: false)
        node.isNetworkStuck = true
        try scaleToZero()
        node.advance(.seconds(5))
        #expect(node.tasks(service).map(\.isUnrouted) == [nil])
        node.ignoresStopSignals = true
        node.send(.agent(.networkApplied(version: node.machine.agent.networkVersion, failures: [:], ports: [:])))
        #expect(node.tasks(service).map(\.isUnrouted) == [true])
    }

    @Test mutating func `a drain waits for connections across a restart, and then runs the pre-stop command once`()
        throws
    {
        spec.labels = ["com.swarmd.drain.timeout": "1m", "com.swarmd.drain.pre-stop": "bye"]
        try start(withWorker: false)
        (node.connections, node.ignoresStopSignals) = (3, true)
        try scaleToZero()
        node.advance(.seconds(5))
        node.restart()
        node.advance(.seconds(5))
        #expect(node.tasks(service).map(\.status.message) == ["draining: waiting for 3 open connections"])
        #expect(!isSignalled && node.preStopCommands.isEmpty && node.networking.sandboxes.count == 1)
        node.connections = 0
        node.advance(.seconds(1))
        #expect(isSignalled)
        node.restart(seed: 3)
        node.advance(.seconds(1))
        #expect(node.preStopCommands == ["bye"])
    }

    @Test mutating func `a stop-first replacement waits for a long drain`() throws {
        spec.labels = ["com.swarmd.drain.timeout": "5m"]
        try start(withWorker: false)
        node.connections = 1
        try update { $0.taskTemplate.containerSpec?.image = "next" }
        node.advance(.seconds(299))
        #expect(!isSignalled && node.running(service).isEmpty)
        node.advance(.seconds(2))
        #expect(isSignalled && node.running(service).count == 1)
    }

    @Test mutating func `with start-first the old task is withdrawn after all nodes route to the new one`() throws {
        spec.updateConfig = UpdateConfig(order: "start-first")
        try start()
        try update { $0.taskTemplate.containerSpec?.image = "next" }
        try reportReplacement(.running)
        pass(seconds: 5)
        #expect(isOldTaskWanted)
        confirm()
        #expect(!isOldTaskWanted)
    }

    @Test(arguments: ["drain", "active"])
    mutating func `a drained node's task serves until its replacement is routed`(later: String) throws {
        try start()
        try setAvailability("drain")
        try setAvailability(later)
        #expect(replacement?.desiredState == .running)
        try reportReplacement(.running)
        pass(seconds: 5)
        #expect(isOldTaskWanted)
        confirm()
        #expect(node.running(service).map(\.nodeID) == ["n2"])
    }

    @Test mutating func `a failing replacement is retried, and holds the drain for a limited time`() throws {
        try start()
        try setAvailability("drain")
        try reportReplacement(.failed)
        pass(seconds: 119)
        #expect(isOldTaskWanted && replacement?.desiredState == .running)
        pass(seconds: 2)
        #expect(!isOldTaskWanted)
    }

    @Test mutating func `a task whose replacement has no node stops at once`() throws {
        try start(withWorker: false)
        try setAvailability("drain")
        #expect(isSignalled)
    }

    @Test(arguments: ["path", "path with start-first", "host port", "limit", "slot", "no port"])
    mutating func `a task that must not run twice stops before its replacement starts`(reason: String) throws {
        switch reason {
        case "host port": spec.endpointSpec?.ports?[0].publishMode = "host"
        case "limit": spec.taskTemplate.placement = Placement(maxReplicas: 1)
        case "slot": spec.taskTemplate.containerSpec?.env = ["ID={{.Task.Slot}}"]
        case "no port": spec.endpointSpec = nil
        default: spec.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: "/srv", target: "/data")]
        }
        if reason.hasSuffix("start-first") { spec.updateConfig = UpdateConfig(order: "start-first") }
        try start()
        node.ignoresStopSignals = true
        try setAvailability("drain")
        pass(seconds: 5)
        #expect(isOldTaskWanted, "until the new task has its image and its container")
        try reportReplacement(.ready)
        #expect(!isOldTaskWanted)
        #expect(replacement?.desiredState == .ready)
    }
}
