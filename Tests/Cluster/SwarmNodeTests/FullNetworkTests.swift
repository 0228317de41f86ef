import Allocation
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

extension NodeHarness {
    /// Sends an update of a service's specification.
    @discardableResult
    mutating func updateService(
        _ id: ObjectID, options: ServiceUpdateOptions = .init(), _ change: (inout ServiceSpec) -> Void
    ) throws -> ControlResponse? {
        let service = try #require(store.services[id])
        var spec = service.spec
        change(&spec)
        return try request(.updateService(id: id, version: service.version.index, spec, options))?.get()
    }
}

/// A healthy service keeps running on a full network while others wait for its addresses.
@Suite struct FullNetworkTests {
    private var node = NodeHarness()
    private let web: ObjectID
    /// It has two tasks, and waits for more.
    private let greedy: ObjectID

    /// A /29 has five addresses: `web` has a virtual IP and two tasks, `greedy` the rest, and `late` none.
    init() throws {
        node.start()
        var full = NetworkSpec(name: "full")
        full.ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.9.0.0/29")])
        try node.demand(.createNetwork(full))
        web = try node.createService(NodeHarness.spec("web", replicas: 2, networks: ["full"]))
        var spec = NodeHarness.spec("greedy", replicas: 12, networks: ["full"])
        spec.endpointSpec = EndpointSpec(mode: "dnsrr")
        greedy = try node.createService(spec)
        _ = try node.createService(NodeHarness.spec("late", replicas: 0, networks: ["full"]))
        try #require(node.running(web).count == 2 && node.running(greedy).count == 2)
    }

    private mutating func setAvailability(_ availability: String) throws {
        let known = try #require(node.store.nodes["n1"])
        var spec = known.spec
        spec.availability = availability
        try node.demand(.updateNode(id: "n1", version: known.version.index, spec))
        node.advance(.seconds(10))
    }

    @Test(arguments: [(1, 5), (0, 5), (1, 0)] as [(UInt64, Int64)])
    mutating func `a stop-first update keeps the service's addresses`(parallelism: UInt64, history: Int64) throws {
        let cluster = try #require(node.store.cluster)
        var spec = cluster.spec
        spec.orchestration = OrchestrationConfig(taskHistoryRetentionLimit: history)
        try node.demand(.updateSwarm(version: cluster.version.index, spec, SwarmRotation()))
        try node.updateService(web) {
            $0.taskTemplate.forceUpdate = 1
            $0.updateConfig = UpdateConfig(parallelism: parallelism)
        }
        node.advance(.seconds(30))
        #expect(node.running(web).map(\.spec.forceUpdate) == [1, 1])
        #expect(node.store.services[web]?.updateStatus?.state == "completed")
    }

    @Test mutating func `a task that keeps failing keeps its slot's address`() throws {
        let container = try #require(node.running(web).first?.status.containerStatus?.containerID)
        node.startFailures["busybox"] = "no such file"
        node.exit(container, code: 1)
        node.advance(.seconds(60))
        node.startFailures = [:]
        node.advance(.seconds(10))
        #expect(node.running(web).count == 2)
    }

    @Test mutating func `drained tasks return with their addresses`() throws {
        try setAvailability("drain")
        #expect(node.running(web).isEmpty)
        try setAvailability("active")
        #expect(node.running(web).count == 2)
        #expect(node.running(greedy).count == 2)
    }

    @Test mutating func `a start-first update waits, says why, and gets the next free address`() throws {
        try node.updateService(web) {
            $0.taskTemplate.forceUpdate = 1
            $0.updateConfig = UpdateConfig(order: "start-first")
        }
        node.advance(.seconds(300))
        #expect(node.running(web).map(\.spec.forceUpdate) == [0, 0])
        #expect(node.tasks(web).contains { $0.status.err?.contains("available IP on network full") == true })
        try node.updateService(greedy) { $0.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1)) }
        node.advance(.seconds(30))
        #expect(node.running(web).map(\.spec.forceUpdate) == [1, 1])
    }

    @Test(arguments: ["vip", "dnsrr"])
    mutating func `an update that adds a full network stops nothing until there is room`(mode: String) throws {
        try node.demand(.createNetwork(NetworkSpec(name: "roomy")))
        var spec = NodeHarness.spec("other", networks: ["roomy"])
        spec.endpointSpec = EndpointSpec(mode: mode)
        let other = try node.createService(spec)
        let before = node.running(other).map(\.id)
        try node.updateService(other) { $0.taskTemplate.networks?.append(NetworkAttachmentConfig(target: "full")) }
        node.advance(.seconds(300))
        #expect(node.running(other).map(\.id) == before)
        #expect(
            node.store.services[other]?.updateStatus?.message
                == "update is waiting for a free IP address on network full")
        try node.demand(.removeService(id: greedy))
        try node.demand(.removeService(id: web))
        node.advance(.seconds(30))
        #expect(node.running(other).map(\.networksAttachments?.count) == [2])
    }

    @Test mutating func `a new service that must wait gets a warning`() throws {
        let spec = NodeHarness.spec("next", replicas: 0, networks: ["full"])
        let response = try node.request(.createService(spec, registryAuth: nil))?.get()
        guard case .created(_, let warnings)? = response else { throw SwarmError(.internal, "not created") }
        #expect(warnings.count == 1)
        #expect(warnings.first?.contains("network full has 0 free, and the service needs 1") == true)
    }

    @Test func `the replacement of a task on a dead node takes over its address`() throws {
        var store = node.store
        let addresses = Set(node.running(web).compactMap(\.networksAttachments?.first?.addresses))
        var dead = try #require(store.nodes["n1"])
        var spare = dead
        (dead.status.state, spare.id) = ("down", "n2")
        var actions: [StoreAction] = [.update(.node(dead)), .create(.node(spare))]
        for seed in 0..<5 as Range<UInt64> {
            _ = store.apply(Transaction(actions: actions, time: node.time), at: store.index + 1)
            actions = Planner.plan(store, at: node.time, facts: AllocationFacts(), seed: 1000 + seed).actions
        }
        let live = store.tasks(ofService: web).filter { !$0.status.state.isTerminal }
        #expect(live.map(\.nodeID) == ["n2", "n2"])
        #expect(Set(live.compactMap(\.networksAttachments?.first?.addresses)) == addresses)
    }
}

@Suite struct IngressSubnetTests {
    /// The subnets of the ingress network and of the next networks; "none" for a network that gets no subnet.
    private func subnets(pool: String?, routes: [String] = [], ingress: String? = nil, count: Int = 1) -> [String] {
        var store = ObjectStore()
        func apply(_ actions: [StoreAction]) {
            _ = store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
        }
        apply([.create(.cluster(Cluster(id: "c", defaultAddrPool: pool.map { [$0] })))])
        let facts = AllocationFacts(hostRoutes: routes.compactMap { IPv4Subnet($0) })
        return (0...count).map { number in
            var network = Network(id: "n\(number)")
            network.spec = NetworkSpec(name: network.id, ingress: number == 0)
            if number == 0 { network.subnet = ingress.flatMap { IPv4Subnet($0) } }
            apply([.create(.network(network))])
            apply(Planner.plan(store, at: .zero, facts: facts, seed: 1).actions)
            return store.networks[network.id]?.subnet?.description ?? "none"
        }
    }

    @Test func `a new swarm's ingress network is large, and other networks are numbered as in Docker`() {
        #expect(subnets(pool: nil, count: 2) == ["10.255.0.0/17", "10.0.1.0/24", "10.0.2.0/24"])
        #expect(subnets(pool: "172.30.0.0/16") == ["172.30.224.0/19", "172.30.1.0/24"])
    }

    @Test func `an existing ingress network keeps its subnet`() {
        #expect(subnets(pool: nil, ingress: "10.0.0.0/24") == ["10.0.0.0/24", "10.0.1.0/24"])
    }

    @Test func `the ingress network avoids the host's routes and shrinks if it must`() {
        #expect(subnets(pool: nil, routes: ["10.255.3.0/24", "10.254.200.1/32"])[0] == "10.254.0.0/17")
        let routes = ["10.8.128.0/17", "10.8.64.0/18", "10.8.32.0/19", "10.8.0.0/24"]
        #expect(subnets(pool: "10.8.0.0/16", routes: routes) == ["10.8.16.0/20", "10.8.1.0/24"])
    }

    @Test(arguments: [["10.0.0.0/8"], ["0.0.0.0/1", "128.0.0.0/1"]])
    func `a route that covers the whole pool does not use it up`(routes: [String]) {
        #expect(subnets(pool: nil, routes: routes + ["10.0.1.0/24"]) == ["10.255.0.0/17", "10.0.2.0/24"])
    }

    @Test func `a small pool is used completely`() {
        #expect(subnets(pool: "10.8.0.0/23", count: 2) == ["10.8.0.0/24", "10.8.1.0/24", "none"])
        let all = subnets(pool: "10.8.0.0/20", count: 15)
        #expect(all.first == "10.8.14.0/23")
        #expect(all.suffix(3) == ["10.8.13.0/24", "10.8.0.0/24", "none"])
    }
}
