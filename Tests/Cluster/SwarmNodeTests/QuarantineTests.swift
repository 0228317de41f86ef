import LoadBalancer
import NameService
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Quarantines from the request to the node's desired networking, on virtual time.
struct QuarantineTests {
    private var node = NodeHarness()
    private var service: ObjectID = ""
    private var task: ObjectID = ""
    private var container = ""

    init() throws {
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "app")))
        service = try node.createService(NodeHarness.spec("web", replicas: 3, networks: ["app"]))
        let last = try #require(node.running(service).last)
        (task, container) = (last.id, last.status.containerStatus?.containerID ?? "")
    }

    private static func request(_ id: ObjectID) throws -> ControlRequest {
        .resource(.create(try CustomResourceSpec(name: id, QuarantineRequest(reason: "test"))))
    }

    private mutating func quarantine(_ id: ObjectID) throws { try node.demand(Self.request(id)) }
    private mutating func release(_ id: ObjectID) throws {
        try node.demand(.resource(.remove(kind: "quarantine", id: id)))
    }

    private mutating func update(_ change: (inout ServiceSpec) -> Void) throws {
        var stored = try #require(node.store.services[service])
        change(&stored.spec)
        try node.demand(.updateService(id: service, version: stored.version.index, stored.spec, ServiceUpdateOptions()))
        node.advance(.seconds(60))
    }

    private mutating func report(_ health: HealthStatus) {
        node.send(.agent(.container(.health(containerID: container, health, output: "no database"))))
        node.advance(.seconds(20))
    }

    private var isRunning: Bool { node.containers[container]?.isRunning == true }
    private var backendCount: Int { node.networking.networks.values.flatMap(\.services).flatMap(\.backends).count }

    @Test mutating func `a task leaves the balancer and loses its resolver, and returns on release`() throws {
        try quarantine(task)
        #expect(node.networking.policy.quarantined == [container] && backendCount == 2 && isRunning)
        #expect(node.names.scopes[container] == ResolverScope(networks: [], forwardsUpstream: false))
        #expect(node.running(service).count == 3)
        try release(task)
        #expect(node.networking.policy.isEmpty && backendCount == 3 && isRunning)
        #expect(node.names.scopes[container]?.forwardsUpstream == true)
    }

    @Test mutating func `a quarantine survives a restart without managers`() throws {
        try quarantine(task)
        node.restartAlone()
        #expect(node.networking.policy.quarantined == [container] && backendCount == 2)
    }

    @Test mutating func `an update replaces the other tasks and pauses`() throws {
        try quarantine(task)
        try update { $0.taskTemplate.containerSpec?.image = "new" }
        #expect(isRunning && node.running(service).map(\.spec.containerSpec?.image) == ["new", "new", "busybox"])
        let status = node.store.services[service]?.updateStatus
        #expect(status?.state == "paused" && status?.message?.contains("web.3 is quarantined") == true)
        try release(task)
        try update { _ in }
        #expect(!isRunning && node.store.services[service]?.updateStatus?.state == "completed")
    }

    @Test mutating func `scaling down stops a quarantined task only after its release`() throws {
        try quarantine(task)
        try update { $0.mode.replicated?.replicas = 1 }
        #expect(isRunning && node.running(service).count(where: \.isServing) == 1)
        try update { $0.mode.replicated?.replicas = 0 }
        #expect(node.running(service).map(\.id) == [task])
        try release(task)
        node.advance(.seconds(20))
        #expect(!isRunning)
    }

    @Test mutating func `draining the node leaves a quarantined task`() throws {
        try quarantine(task)
        var own = try #require(node.store.nodes["n1"])
        own.spec.availability = "drain"
        try node.demand(.updateNode(id: "n1", version: own.version.index, own.spec))
        node.advance(.seconds(200))
        #expect(node.running(service).map(\.id) == [task])
    }

    @Test(arguments: [false, true])
    mutating func `a failed health check counts at the release, unless it has passed since`(recovers: Bool) throws {
        try quarantine(task)
        report(.unhealthy)
        #expect(isRunning)
        if recovers { report(.healthy) }
        try release(task)
        node.advance(.seconds(20))
        #expect(isRunning == recovers)
    }

    @Test mutating func `a service's quarantine covers new tasks, and its release leaves a task's own`() throws {
        try quarantine(service)
        try update { $0.mode.replicated?.replicas = 4 }
        #expect(node.networking.policy.quarantined.count == 4 && backendCount == 0)
        #expect(throws: SwarmError.self) { try release(task) }
        try quarantine(task)
        try release(service)
        #expect(node.networking.policy.quarantined == [container])
    }

    @Test mutating func `removing the service stops its quarantined tasks`() throws {
        try quarantine(service)
        node.ignoresStopSignals = true
        try node.demand(.removeService(id: service))
        node.advance(.seconds(5))
        #expect(node.gracePeriods.count == 3 && node.networking.policy.quarantined.count == 3)
    }

    @Test mutating func `the host network has neither quarantines nor allow lists`() throws {
        var spec = NodeHarness.spec("agent", networks: ["host"])
        let id = try node.createService(spec)
        for target in [id] + node.running(id).map(\.id) {
            #expect(throws: SwarmError.self) { try quarantine(target) }
        }
        (spec.name, spec.labels) = ("guarded", [AllowRule.label: "none"])
        #expect(throws: SwarmError.self) { try node.createService(spec) }
        try quarantine(service)
        #expect(throws: SwarmError.self) { try update { $0.taskTemplate.networks = spec.taskTemplate.networks } }
    }

    @Test func `only an operator of the stack may quarantine`() throws {
        func isAllowed(_ role: Role, stacks: [String]?) throws -> Bool {
            var (handler, generator) = (
                RequestHandler(store: node.store, time: node.time, nodeID: "n1"), SeededGenerator(seed: 1)
            )
            (handler.principal.role, handler.principal.stacks) = (role, stacks)
            let request = try Self.request(task)
            return (try? handler.handle(request, using: &generator)) != nil
        }
        #expect(try isAllowed(.operator, stacks: nil))
        #expect(try !isAllowed(.deployer, stacks: nil))
        #expect(try !isAllowed(.operator, stacks: ["shop"]))
    }
}
