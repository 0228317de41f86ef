import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// An update that only spells a specification differently replaces no task.
@Suite struct RespellingTests {
    private var node = NodeHarness()
    private let id: ObjectID
    private let tasks: [ObjectID]

    init() throws {
        node.start()
        var spec = NodeHarness.spec("web", replicas: 2)
        spec.taskTemplate.containerSpec?.env = ["B=2", "A=1"]
        id = try node.createService(spec)
        tasks = node.running(id).map(\.id)
    }

    private static func respell(_ spec: inout ServiceSpec) {
        spec.taskTemplate.containerSpec = ContainerSpec(
            image: "busybox:latest", labels: [:], command: [], args: [], hostname: "", env: ["A=1", "B=2"], dir: "",
            user: "", stopSignal: "", mounts: [], dnsConfig: DNSConfig())
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", maxAttempts: 0)
        spec.endpointSpec = EndpointSpec(ports: [])
    }

    @discardableResult private mutating func update(_ change: (inout ServiceSpec) -> Void) throws -> ServiceSpec {
        let service = try #require(node.store.services[id])
        var spec = service.spec
        change(&spec)
        try node.demand(.updateService(id: id, version: service.version.index, spec, ServiceUpdateOptions()))
        node.advance(.seconds(30))
        return try #require(node.store.services[id]).spec
    }

    @Test mutating func `the client reads back what it wrote, and no canary starts`() throws {
        try update { $0.labels = ["com.swarmd.canary.steps": "50%:manual"] }
        let stored = try update(Self.respell)
        #expect(stored.taskTemplate.containerSpec?.env == ["A=1", "B=2"])
        #expect(node.tasks(id).map(\.id) == tasks && tasks.count == 2 && node.store.services[id]?.canary == nil)
    }

    @Test mutating func `a new leader keeps tasks of both spellings`() throws {
        try update {
            Self.respell(&$0)
            $0.mode.replicated?.replicas = 3
        }
        let all = node.running(id)
        #expect(Set(all.map(\.spec)).count == 2 && all.prefix(2).map(\.id) == tasks)
        node.restart()
        node.advance(.seconds(30))
        #expect(node.tasks(id).map(\.id) == all.map(\.id))
    }

    @Test mutating func `beside a node of release 0.5, the service keeps the text that its tasks have`() throws {
        var description = NodeDescription(hostname: "old")
        description.featureLevel = .floor
        try node.demand(
            .joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "198.18.0.12")))
        let stored = try update(Self.respell)
        #expect(node.tasks(id).map(\.id) == tasks && node.tasks(id).allSatisfy { $0.spec == stored.taskTemplate })
        #expect(stored.endpointSpec == nil)
    }

    @Test mutating func `an empty log driver counts only if the swarm has a default`() throws {
        try update { $0.taskTemplate.logDriver = Driver() }
        #expect(node.tasks(id).map(\.id) == tasks)
        var cluster = try #require(node.store.cluster)
        cluster.spec.taskDefaults = TaskDefaults(logDriver: Driver(name: "none"))
        node.send(.bootstrap(ticket: 2, [.update(.cluster(cluster))]))
        try update { $0.taskTemplate.logDriver = Driver() }
        #expect(node.running(id).count == 2 && Set(node.running(id).map(\.id)).isDisjoint(with: tasks))
    }

    @Test mutating func `empty values leave the user, the command and the rest to the image`() throws {
        try update {
            Self.respell(&$0)
            $0.taskTemplate.forceUpdate = 1
        }
        let container = try #require(node.running(id).first?.status.containerStatus?.containerID)
        let spec = try #require(node.requests[container]?.spec)
        #expect(spec.image == "busybox:latest" && spec.command == nil && spec.args == nil)
        #expect([spec.user, spec.dir, spec.hostname, spec.stopSignal] == [nil, nil, nil, nil])
    }
}
