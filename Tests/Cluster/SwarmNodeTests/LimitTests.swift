import Allocation
import LoadBalancer
import Overlay
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A store that takes requests without planning any task.
private struct Manager {
    var store = ObjectStore()
    private var generator = SeededGenerator(seed: 1)

    init() {
        var ingress = Network(id: "ingress")
        ingress.spec = NetworkSpec(name: "ingress", ingress: true)
        var node = Node(id: "n1")
        node.spec = NodeSpec(role: "manager", availability: "active")
        apply([.create(.cluster(Cluster(id: "c"))), .create(.network(ingress)), .create(.node(node))])
    }

    mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }

    /// - Returns: the error's message, or "accepted".
    mutating func send(_ request: ControlRequest) -> String {
        do throws(SwarmError) {
            apply(
                try RequestHandler(store: store, time: .zero, nodeID: "n1").handle(request, using: &generator).actions)
            return "accepted"
        } catch {
            return error.message
        }
    }

    mutating func create(_ name: String = "web", _ change: (inout ServiceSpec) -> Void) -> String {
        var spec = NodeHarness.spec(name)
        change(&spec)
        return send(.createService(spec, registryAuth: nil))
    }

    mutating func update(_ name: String = "web", rollback: Bool = false, _ change: (inout ServiceSpec) -> Void)
        -> String
    {
        guard var service = store.services.named(name) else { return "not found" }
        change(&service.spec)
        var options = ServiceUpdateOptions()
        options.rollback = rollback
        return send(.updateService(id: service.id, version: service.version.index, service.spec, options))
    }
}

private func replicas(_ count: UInt64) -> (inout ServiceSpec) -> Void {
    { $0.mode = ServiceMode(replicated: ReplicatedMode(replicas: count)) }
}

private func ports(_ numbers: Range<UInt32>, isDynamic: Bool = false) -> (inout ServiceSpec) -> Void {
    let ports = numbers.map { PortConfig(targetPort: $0, publishedPort: isDynamic ? nil : $0) }
    return { $0.endpointSpec = EndpointSpec(ports: ports) }
}

private func job(concurrent: UInt64, completions: UInt64) -> (inout ServiceSpec) -> Void {
    {
        $0.mode = ServiceMode(
            replicatedJob: ReplicatedJobMode(maxConcurrent: concurrent, totalCompletions: completions))
    }
}

private func text(_ count: Int) -> String { String(repeating: "x", count: count) }

@Suite struct LimitTests {
    private var manager = Manager()

    @Test mutating func `a service beyond a limit is rejected with the limit's name`() {
        let many = Dictionary(uniqueKeysWithValues: (0...1024).map { ("label\($0)", "") })
        let cases: [(String, (inout ServiceSpec) -> Void)] = [
            ("30000 replicas per service: it needs 1000000000", replicas(1_000_000_000)),
            ("30000 completions per job", job(concurrent: 1, completions: 30_001)),
            ("30000 concurrent tasks per job", job(concurrent: 30_001, completions: 1)),
            ("16384 published ports per service", ports(1..<16_386)),
            ("2768 automatically numbered ports per swarm", ports(1..<2770, isDynamic: true)),
            ("1024 labels per object", { $0.labels = many }),
            ("262144 bytes of labels per object", { $0.taskTemplate.containerSpec?.labels = ["a": text(256 << 10)] }),
            ("1048576 bytes per specification", { $0.taskTemplate.containerSpec?.args = [text(1 << 20)] }),
        ]
        for (limit, change) in cases {
            let message = manager.create("web", change)
            #expect(message.contains("service web exceeds the limit of " + limit))
        }
        #expect(manager.store.services.isEmpty)
    }

    @Test mutating func `the swarm's totals follow creation, scaling and removal`() throws {
        let created = ["a", "b", "c", "d"].map { manager.create($0, replicas(30_000)) }
        #expect(created.prefix(3).allSatisfy { $0 == "accepted" })
        #expect(created[3].contains("100000 tasks per swarm: it needs 120000"))
        var results = [manager.create("d", replicas(10_000)), manager.update("d", replicas(10_001))]
        let id = try #require(manager.store.services.named("a")).id
        results += [manager.send(.removeService(id: id)), manager.update("d", replicas(10_001))]
        #expect(results.map { $0 == "accepted" } == [true, false, true, true])
        #expect(StoreImage(manager.store).store.usage.tasks(nodes: 1) == 70_001)
    }

    @Test mutating func `a large specification limits the number of tasks`() {
        let created = manager.create { $0.labels = ["a": text(200_000)] }
        let scaled = manager.update("web", replicas(1000))
        #expect(created == "accepted")
        #expect(scaled.contains("bytes of task specifications per swarm"))
    }

    @Test mutating func `ports are limited per swarm, and a conflict names the first one`() {
        let results = [10_000..<20_000, 19_990..<20_010, 20_000..<30_000, 40_000..<40_001].map {
            (range: Range<UInt32>) in
            manager.create("s\(range.lowerBound)", ports(range))
        }
        #expect(results[0] == "accepted" && results[2] == "accepted")
        #expect(results[1].contains("port '19990' is already in use by service 's10000'"))
        #expect(results[3].contains("20000 published ports per swarm"))
    }

    @Test mutating func `labels are limited on every kind of object`() throws {
        let labels = ["a": text(256 << 10)]
        var (node, cluster) = (try #require(manager.store.nodes["n1"]), try #require(manager.store.cluster))
        (node.spec.labels, cluster.spec.labels) = (labels, labels)
        let requests: [ControlRequest] = [
            .createNetwork(NetworkSpec(name: "n", labels: labels)),
            .createSecret(SecretSpec(name: "s", labels: labels, data: "YQ==")),
            .createConfig(ConfigSpec(name: "c", labels: labels, data: "YQ==")),
            .updateNode(id: "n1", version: node.version.index, node.spec),
            .updateSwarm(version: cluster.version.index, cluster.spec, SwarmRotation()),
        ]
        for request in requests {
            let message = manager.send(request)
            #expect(message.contains("bytes of labels per object"))
        }
    }

    @Test mutating func `secrets and configs have a total size`() {
        let data = text(1 << 20)
        let stored = (0..<511).map { number -> StoreAction in
            var config = Config(id: "c\(number)")
            config.spec = ConfigSpec(name: config.id, data: data)
            return .create(.config(config))
        }
        manager.apply(stored)
        let next = ControlRequest.createConfig(ConfigSpec(name: "next", data: data))
        let results = [manager.send(next), manager.send(.removeConfig(id: "c0")), manager.send(next)]
        #expect(results[0].contains("bytes of secrets and configs per swarm"))
        #expect(results[2] == "accepted")
    }

    @Test mutating func `a stored service beyond a limit can shrink but cannot grow or roll back`() {
        var service = Service(id: "old")
        service.spec = NodeHarness.spec("web", replicas: 1_000_000_000)
        manager.apply([.create(.service(service))])
        #expect(manager.store.usage.slotLimit(of: "old") == SwarmLimit.replicas.maximum)
        let results = [
            manager.create("other", replicas(3)), manager.update("web", replicas(1_000_000_001)),
            manager.update("web", replicas(500_000)), manager.update("web", replicas(3)),
            manager.update(rollback: true) { _ in },
        ]
        #expect(results.map { $0 == "accepted" } == [true, false, true, true, false])
    }

    @Test(arguments: [false, true])
    mutating func `the leader makes a bounded number of tasks for a stored service beyond the limits`(isJob: Bool) {
        var service = Service(id: "old")
        service.spec = NodeHarness.spec("web", replicas: 1_000_000_000)
        if isJob { job(concurrent: 1_000_000_000, completions: 1_000_000_000)(&service.spec) }
        service.spec.labels = ["a": text(4 << 20)]
        manager.apply([.create(.service(service))])
        for seed in 0..<4 as Range<UInt64> {
            manager.apply(Planner.plan(manager.store, at: .zero, facts: AllocationFacts(), seed: seed).actions)
        }
        // 128 MiB hold 31 copies of the label and the rest of the specification.
        #expect(manager.store.tasks.count == 31)
    }

    @Test func `tasks do not copy thousands of ports, and are still replaced when one changes`() throws {
        var node = NodeHarness()
        node.start()
        var spec = NodeHarness.spec("web", replicas: 2)
        ports(20_000..<21_100)(&spec)
        let id = try node.createService(spec)
        let first = node.running(id)
        #expect(node.networking.publishedPorts.map(\.backends.count) == Array(repeating: 2, count: 1100))
        #expect(first.map { SwarmLimit.size(of: $0) < 4096 } == [true, true])
        try node.updateService(id) { $0.labels = ["a": "b"] }
        node.advance(.seconds(30))
        #expect(node.running(id).map(\.id) == first.map(\.id))
        try node.updateService(id) { $0.endpointSpec?.ports?[500].targetPort = 80 }
        node.advance(.seconds(30))
        #expect(node.running(id).count == 2)
        #expect(Set(node.running(id).map(\.id)).isDisjoint(with: first.map(\.id)))
    }

    @Test mutating func `dynamic ports keep their numbers when another is added before them`() throws {
        func allocate(_ manager: inout Manager) -> [UInt32?] {
            manager.apply(Planner.plan(manager.store, at: .zero, facts: AllocationFacts(), seed: 1).actions)
            return manager.store.services.named("web")?.endpoint.ports?.map(\.publishedPort) ?? []
        }
        _ = manager.create("web", ports(81..<83, isDynamic: true))
        let before = allocate(&manager)
        _ = manager.update("web", ports(80..<83, isDynamic: true))
        let after = allocate(&manager)
        #expect(before == [30_000, 30_001])
        #expect(after == [30_002, 30_000, 30_001])
    }
}
