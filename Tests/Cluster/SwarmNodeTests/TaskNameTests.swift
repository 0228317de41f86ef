import Dispatching
import Execution
import LoadBalancer
import NameService
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Which tasks have their slot name and host name, on their own node and on another.
@Suite struct TaskNameTests {
    private var node: NodeHarness = NodeHarness()
    private let service: ObjectID
    private let network: ObjectID

    /// The one task of `db` has started, and has yet to pass its probe.
    init() throws {
        var node: NodeHarness = NodeHarness()
        node.start()
        try node.demand(.createNetwork(NetworkSpec(name: "app")))
        var spec: ServiceSpec = NodeHarness.spec("db", networks: ["app"])
        spec.labels = ["com.swarmd.ready.tcp": "80"]
        spec.taskTemplate.containerSpec?.hostname = "db-{{.Task.Slot}}"
        service = try node.createService(spec)
        network = try #require(node.store.networks.named("app")).id
        self.node = node
    }

    private var ownRecord: ServiceRecord? { node.names.directory.networks[network]?.services[id: service] }

    /// What a second node on the network makes of the same services.
    private func elsewhere(unreachable: Set<ObjectID> = []) -> (record: ServiceRecord?, network: DesiredNetwork?) {
        var assignment: Assignment = Assignment(of: node.store, node: "n1")
        (assignment.nodeID, assignment.tasks) = ("n2", TaskList())
        let facts: AgentFacts = AgentFacts(hostname: "n2", namespaceDirectory: "/run", dataPathAddress: IPv4Address(2))
        var agent: AgentMachine = AgentMachine(facts: facts, seed: 1)
        let events: [AgentEvent] = [.found([]), .unreachable(unreachable), .assigned(assignment)]
        for case .applyNetworking(let wanted, let names, _) in events.flatMap({ agent.receive($0, at: node.time) }) {
            return (names.directory.networks[network]?.services[id: service], wanted.networks[network])
        }
        return (nil, nil)
    }

    private func expect(_ claims: Set<NameClaim>, serving: Int = 0, at place: SourceLocation = #_sourceLocation) {
        for record in [ownRecord, elsewhere().record] {
            let ranks: [Int]? = record?.fallbacks.compactMap(\.fallbackRank).sorted()
            #expect(ranks == claims.map(\.rawValue).sorted(), sourceLocation: place)
            #expect(record?.endpoints.count == serving, sourceLocation: place)
        }
        for wanted in [node.networking.networks[network], elsewhere().network] {
            #expect(wanted?.services[id: service]?.backends.count == serving, sourceLocation: place)
        }
    }

    private mutating func report(isReady: Bool) throws {
        let task: SwarmTask = try #require(node.tasks(service).first)
        node.send(.agent(.task(task.id, .readiness(isReady: isReady))))
    }

    @Test mutating func `a task has its names before it is ready, and while its probe fails`() throws {
        expect([.starting])
        let record: EndpointRecord = try #require(ownRecord?.fallbacks.first)
        #expect(record.taskName == "db.1" && record.aliases == ["db-1"])
        #expect(elsewhere().record?.fallbacks == [record])
        #expect(elsewhere().network?.remotes[record.address] != nil)
        try report(isReady: true)
        expect([], serving: 1)
        try report(isReady: false)
        expect([.running])
    }

    @Test func `a task on a node that gossip reports dead has no names`() {
        #expect(elsewhere(unreachable: ["n1"]).record?.fallbacks == [])
    }

    @Test mutating func `a stopping task outranks its prepared successor until it has exited`() throws {
        try report(isReady: true)
        node.ignoresStopSignals = true
        let container: String = try #require(ownRecord?.endpoints.first).containerID
        let stored: Service = try #require(node.store.services[service])
        var spec: ServiceSpec = stored.spec
        spec.taskTemplate.containerSpec?.image = "newer"
        try node.demand(.updateService(id: service, version: stored.version.index, spec, ServiceUpdateOptions()))
        node.advance(.seconds(1))
        expect([.stopping, .waiting])
        #expect(NameClaim.stopping.rawValue < NameClaim.waiting.rawValue)
        node.exit(container, code: 0)
        node.advance(.seconds(1))
        expect([.starting])
    }

    @Test func `a task that will not answer has no claim`() throws {
        var task: SwarmTask = try #require(node.tasks(service).first)
        var host: Node = try #require(node.store.nodes["n1"])
        #expect(TaskEndpoint(seenFromAfar: task, on: host)?.nameClaim == .starting)
        #expect(NameClaim(task.status, desired: .running, isQuarantined: true) == nil)
        host.status.state = "down"
        #expect(TaskEndpoint(seenFromAfar: task, on: host)?.nameClaim == nil)
        (task.status.state, task.status.containerStatus) = (.preparing, nil)
        #expect(NameClaim(task.status, desired: .running, isQuarantined: false) == .waiting)
        #expect(NameClaim(task.status, desired: .shutdown, isQuarantined: false) == nil)
    }
}
