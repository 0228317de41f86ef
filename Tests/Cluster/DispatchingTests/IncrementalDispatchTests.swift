import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Dispatching

/// A dispatcher with two agents. The test decides when each round begins and ends.
struct DispatchHarness {
    static let claim = LeaderClaim(epoch: 0, term: 1, nodeID: "m1")

    var store = ObjectStore()
    var dispatcher = Dispatcher(claim: claim, at: .zero)
    var agents = ["w1", "w2"].map { AgentSession(nodeID: $0, epoch: 0, seed: 1) }
    var now = Instant.zero
    var round: DispatchRound?
    var steps = 0

    init() {
        apply([.create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1"))), .create(.node(Node(id: "w2")))])
        for name in ["a", "b", "ingress"] {
            apply([.create(.network(Network(id: name, spec: NetworkSpec(name: name, ingress: name == "ingress"))))])
        }
        settle()
    }

    /// What the agents would have to be sent.
    func outdated(against store: ObjectStore) -> [AssignmentDelta] {
        agents.compactMap { agent in
            let wanted = Assignment(of: store, node: agent.nodeID)
            return agent.assignment == wanted ? nil : wanted.delta(from: agent.assignment?.fingerprints ?? [:])
        }
    }

    mutating func apply(_ actions: [StoreAction]) {
        dispatcher.note(store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1))
        deliver(dispatcher.follow(store, managers: ["m1"], at: now))
    }

    mutating func put(_ object: StoreObject) {
        apply([store.object(object.kind, object.id) == nil ? .create(object) : .update(object)])
    }

    mutating func begin() { if let next = dispatcher.beginRound(store, at: now) { round = next } }

    mutating func finish() {
        guard let result = round.take()?.run() else { return }
        steps += result.steps
        deliver(dispatcher.finishRound(result, at: now))
    }

    /// Returns the steps that it took.
    @discardableResult
    mutating func settle() -> Int {
        steps = 0
        repeat {
            finish()
            begin()
        } while round != nil
        return steps
    }

    mutating func deliver(_ messages: [Dispatcher.Outgoing]) {
        for outgoing in messages {
            guard let index = agents.firstIndex(where: { $0.nodeID == outgoing.node }) else { continue }
            var effects = agents[index].receive(.received(outgoing.message, from: "m1"), at: now)
            if agents[index].nextDeadline == now { effects += agents[index].receive(.deadlineReached, at: now) }
            for case .send(let answer, _) in effects {
                deliver(dispatcher.receive(answer, from: outgoing.node, store, at: now).messages)
            }
        }
    }
}

/// Rounds read only what has changed, and give the result of a full derivation.
@Suite struct IncrementalDispatchTests {
    private var swarm = DispatchHarness()
    private var generator = SeededGenerator(seed: 0)
    private var taskIDs: [ObjectID] = (0..<8).map { "t\($0)" }

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    private mutating func putOrRemove(_ object: StoreObject) {
        if pick(4) == 0 { swarm.apply([.remove(object.kind, object.id)]) } else { swarm.put(object) }
    }

    private mutating func changeService(_ id: ObjectID) {
        var service = swarm.store.services[id] ?? Service(id: id)
        service.spec.name = id
        service.spec.labels = pick(4) == 0 ? ["com.swarmd.external.addresses": "192.0.2.1"] : nil
        service.spec.taskTemplate.networks = ["a", "b"].filter { _ in pick(2) == 0 }.map {
            NetworkAttachmentConfig(target: $0)
        }
        let address = IPv4Subnet(IPv4Address(UInt32(pick(3))), prefixLength: 24)
        let port = PortConfig(targetPort: UInt32(80 + pick(2)), publishedPort: 8080)
        service.endpoint.ports = pick(3) == 0 ? [port] : nil
        service.endpoint.virtualIPs = [EndpointVirtualIP(networkID: ["a", "ingress"][pick(2)], addr: address)]
        putOrRemove(.service(service))
    }

    private mutating func changeTask(_ number: Int) {
        // As in a swarm, no identifier is used for a second task.
        if !swarm.store.tasks.contains(taskIDs[number]) { taskIDs[number] = "t\(number)-\(swarm.store.index)" }
        let id = taskIDs[number]
        var task = swarm.store.tasks[id] ?? SwarmTask(id: id)
        if task.networksAttachments == nil {
            let address = IPv4Subnet(IPv4Address(UInt32(10 + pick(100))), prefixLength: 24)
            task.networksAttachments = [["a"], ["b"], ["a", "ingress"]][pick(3)].map {
                NetworkAttachment(network: AttachedNetwork(id: $0), addresses: [address])
            }
            if pick(5) == 0 {
                task.spec.networkAttachmentSpec = NetworkAttachmentSpec(containerID: id)
            } else {
                task.serviceID = "s\(pick(6))"
                task.spec.containerSpec = ContainerSpec(hostname: "{{.Node.Hostname}}")
                task.spec.containerSpec?.configs = [ConfigReference(configID: "c\(pick(2))", configName: "c")]
            }
        }
        task.nodeID = task.nodeID ?? [nil, "w1", "w2", "w3"][pick(4)]
        task.status.state = [.pending, .assigned, .running, .failed][pick(4)]
        putOrRemove(.task(task))
    }

    private mutating func changeSomething() {
        switch pick(10) {
        case 0, 1: changeService("s\(pick(6))")
        case 2:
            let id = "w\(1 + pick(3))"
            var node = swarm.store.nodes[id] ?? Node(id: id)
            switch pick(3) {
            case 0: node.status.state = ["ready", "unknown", "down"][pick(3)]
            case 1: node.status.addr = "192.0.2.\(pick(3))"
            default: node.description.hostname = "host\(pick(3))"
            }
            if id == "w3" { putOrRemove(.node(node)) } else { swarm.put(.node(node)) }
        case 3:
            let id = ["a", "b", "a", "b", "ingress"][pick(5)]
            let new = Network(id: id, spec: NetworkSpec(name: id, ingress: id == "ingress"))
            putOrRemove(.network(swarm.store.networks[id] ?? new))
        case 4: if let config = swarm.store.configs["c\(pick(2))"] { swarm.put(.config(config)) }
        default: changeTask(pick(8))
        }
    }

    @Test(arguments: 0..<12 as Range<UInt64>)
    mutating func `after every round the nodes hold what a full derivation gives`(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        for id in ["c0", "c1"] { swarm.put(.config(Config(id: id, spec: ConfigSpec(name: id)))) }
        swarm.settle()
        for _ in 0..<400 {
            swarm.begin()
            let seen = swarm.store
            for _ in 0..<pick(4) { changeSomething() }
            swarm.finish()
            #expect(swarm.outdated(against: seen) == [])
        }
    }

    // MARK: Costs

    private static func task(_ number: Int) -> SwarmTask {
        var task = SwarmTask(id: "t\(number)", serviceID: "s0", nodeID: "w1", status: TaskStatus(state: .running))
        task.networksAttachments = [NetworkAttachment(network: AttachedNetwork(id: "a"))]
        return task
    }

    /// The steps of some small changes, in a swarm with so many services, and so many tasks of one service on one node.
    private static func costs(among size: Int) throws -> [String: Int] {
        var swarm = DispatchHarness()
        for number in 0..<size {
            var service = Service(id: "s\(number)")
            service.spec.name = service.id
            service.spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "a")]
            swarm.apply([.create(.service(service)), .create(.task(task(number)))])
        }
        swarm.put(.config(Config(id: "unused", spec: ConfigSpec(name: "unused"))))
        swarm.settle()
        var (ended, node) = (try #require(swarm.store.tasks["t0"]), try #require(swarm.store.nodes["w1"]))
        var service = try #require(swarm.store.services["s0"])
        (ended.status.state, node.status.state) = (.failed, "unknown")
        (node.spec.labels, service.spec.labels) = (["a": "b"], ["a": "b"])
        let changes: [(String, StoreAction)] = [
            ("new network", .create(.network(Network(id: "unused", spec: NetworkSpec(name: "unused"))))),
            ("removed network", .remove(.network, "unused")), ("removed config", .remove(.config, "unused")),
            ("node", .update(.node(node))), ("service label", .update(.service(service))),
            ("ended task", .update(.task(ended))), ("new task", .create(.task(task(size)))),
            ("removed task", .remove(.task, "t0")),
        ]
        var costs: [String: Int] = [:]
        for (name, action) in changes {
            swarm.apply([action])
            costs[name] = swarm.settle()
        }
        #expect(swarm.outdated(against: swarm.store) == [])
        return costs
    }

    @Test func `a small change takes as many steps in a large swarm as in a small one`() throws {
        let costs = try Self.costs(among: 300)
        #expect(try Self.costs(among: 3) == costs)
        #expect(["new network", "removed network", "removed config", "node"].map { costs[$0] } == [0, 0, 0, 0])
        #expect(costs["ended task"] != 0)
    }

    // MARK: Rounds

    @Test mutating func `commits during a round share one update in the next`() {
        swarm.put(.task(Self.task(0)))
        swarm.begin()
        let version = swarm.agents[0].version
        for number in 1..<20 {
            swarm.put(.task(Self.task(number)))
            #expect(swarm.dispatcher.beginRound(swarm.store, at: .zero) == nil)
        }
        swarm.finish()
        #expect(swarm.dispatcher.index == swarm.store.index - 19)
        swarm.settle()
        #expect(swarm.agents[0].version == version + 2 && swarm.dispatcher.index == swarm.store.index)
        #expect(swarm.outdated(against: swarm.store) == [])
    }

    @Test func `too many changes are replaced by a comparison of everything`() {
        var (changes, store) = (StoreChanges(), ObjectStore())
        let commit = store.apply(Transaction(actions: [.create(.node(Node(id: "w1")))], time: .zero), at: 1)
        for _ in 0..<StoreChanges.countMax { changes.add(commit) }
        #expect(!changes.isEverything)
        changes.add(commit)
        #expect(changes.isEverything && changes.nodes.isEmpty)
    }

    @Test mutating func `a heartbeat starts no round, even after a slow one`() throws {
        let old = try #require(swarm.dispatcher.position(of: "w1"))
        swarm.put(.task(Self.task(0)))
        swarm.begin()
        swarm.now = .zero + .seconds(5)
        swarm.finish()
        // The first has crossed the update on its way.
        for version in [old.version, old.version + 1] {
            let beat = AgentMessage.beat(old.session, version: version)
            let outcome = swarm.dispatcher.receive(beat, from: "w1", swarm.store, at: swarm.now)
            #expect(outcome.messages.map(\.message) == [.beatAnswered(old.session)])
            #expect(swarm.dispatcher.beginRound(swarm.store, at: swarm.now) == nil)
        }
    }

    @Test mutating func `a session that ends during a round is sent nothing`() {
        swarm.put(.task(Self.task(0)))
        swarm.begin()
        swarm.dispatcher.endSession(of: "w1")
        swarm.settle()
        #expect(!swarm.dispatcher.hasSession("w1") && swarm.agents[0].assignment?.tasks.isEmpty == true)
    }

    @Test mutating func `the round of a former leadership is dropped`() throws {
        swarm.put(.task(Self.task(0)))
        swarm.begin()
        var next = Dispatcher(claim: LeaderClaim(epoch: 0, term: 2, nodeID: "m1"), at: .zero)
        #expect(next.beginRound(swarm.store, at: .zero) != nil)
        let result = try #require(swarm.round).run()
        #expect(!result.messages.isEmpty && next.finishRound(result, at: .zero).isEmpty && !next.hasSession("w1"))
    }
}
