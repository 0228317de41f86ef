import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

/// A leader's dispatcher and one agent, with everything that goes between them in the test's hands.
@Suite struct DispatchingTests {
    private static let claim = LeaderClaim(epoch: 0, term: 3, nodeID: "m1")
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: claim, at: .zero)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1)
    private var now = Instant.zero

    init() {
        apply([
            .create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1"))),
            .create(.node(Node(id: "w2"))),
        ])
    }

    private mutating func apply(_ actions: [StoreAction]) {
        dispatcher.note(store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1))
    }

    private func task(_ id: String, on node: String) -> SwarmTask {
        var task = SwarmTask(id: id)
        task.nodeID = node
        task.status.state = .assigned
        return task
    }

    private mutating func changed() -> [DispatchMessage] {
        dispatcher.storeChanged(store, managers: ["m1"], by: [], at: now).filter { $0.node == "w1" }.map(\.message)
    }

    @discardableResult
    private mutating func deliver(_ messages: [DispatchMessage]) -> [AgentSession.Effect] {
        messages.flatMap { agent.receive(.received($0, from: "m1"), at: now) }
    }

    private mutating func answer(_ effects: [AgentSession.Effect], from node: String = "w1")
        -> Dispatcher.Outcome
    {
        var all = Dispatcher.Outcome()
        for case .send(let message, _) in effects {
            let outcome = dispatcher.receive(message, from: node, store, managers: ["m1"], at: now)
            all.messages += outcome.messages
            all.statuses.merge(outcome.statuses) { $1 }
            all.receipt = outcome.receipt ?? all.receipt
        }
        return all
    }

    private mutating func open() {
        let asked = deliver(changed())
        deliver(answer(asked).messages.map(\.message))
    }

    private var held: [String]? { agent.assignment?.tasks.map(\.id) }

    @Test mutating func `a full set first, then only what changed`() {
        apply([.create(.task(task("t1", on: "w1"))), .create(.task(task("t2", on: "w2")))])
        open()
        #expect(held == ["t1"])
        apply([.create(.task(task("t3", on: "w1")))])
        let messages = changed()
        guard case .update(let update)? = messages.first else { return #expect(Bool(false)) }
        #expect(update.delta.changed.map(\.key) == [.task("t3")])
        deliver(messages)
        #expect(held == ["t1", "t3"])
    }

    @Test mutating func `a node is given the secrets and configs of its own live tasks alone`() {
        for (id, node, state) in [("t1", "w1", TaskState.assigned), ("t2", "w2", .assigned), ("t3", "w1", .complete)] {
            var task = task(id, on: node)
            task.status.state = state
            task.spec.containerSpec = ContainerSpec()
            task.spec.containerSpec?.secrets = [SecretReference(secretID: "secret-" + id, secretName: id)]
            task.spec.containerSpec?.configs = [ConfigReference(configID: "config-" + id, configName: id)]
            apply([
                .create(.secret(Secret(id: "secret-" + id))), .create(.config(Config(id: "config-" + id))),
                .create(.task(task)),
            ])
        }
        open()
        #expect(agent.assignment?.secrets.map(\.id) == ["secret-t1"])
        #expect(agent.assignment?.configs.map(\.id) == ["config-t1"])
    }

    @Test mutating func `a doubled step changes nothing and a lost one leads to a full set`() {
        open()
        apply([.create(.task(task("t1", on: "w1")))])
        let first = changed()
        apply([.create(.task(task("t2", on: "w1")))])
        let second = changed()
        let complaint = deliver(second)
        #expect(held == [])
        deliver(answer(complaint).messages.map(\.message))
        #expect(held == ["t1", "t2"])
        #expect(deliver(first + second).isEmpty)
        #expect(held == ["t1", "t2"])
    }

    @Test mutating func `a new leader sends only what the agent does not hold`() {
        apply([.create(.task(task("t1", on: "w1")))])
        open()
        let next = LeaderClaim(epoch: 0, term: 4, nodeID: "m1")
        dispatcher = Dispatcher(claim: next, at: now)
        apply([.create(.task(task("t2", on: "w1")))])
        let answers = answer(deliver(changed())).messages.map(\.message)
        guard case .update(let update)? = answers.first else { return #expect(Bool(false)) }
        #expect(update.delta.changed.map(\.key) == [.task("t2")])
        deliver(answers)
        #expect(held == ["t1", "t2"])
    }

    @Test mutating func `a node that comes back asks only for what changed while it was away`() throws {
        apply([.create(.task(task("t1", on: "w1"))), .create(.task(task("t2", on: "w1")))])
        open()
        let kept = try #require(agent.held)
        apply([.create(.task(task("t3", on: "w1"))), .remove(.task, "t1")])
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2)
        agent.restore(kept, at: now)
        let answers = answer(deliver([.leader(Self.claim)])).messages.map(\.message)
        guard case .update(let update)? = answers.first else { return #expect(Bool(false)) }
        #expect(update.delta.changed.map(\.key) == [.task("t3")])
        #expect(update.delta.removed == [.task("t1")])
        deliver(answers)
        #expect(held == ["t2", "t3"])
    }

    @Test mutating func `what was held in an earlier epoch is not taken for this one's`() throws {
        apply([.create(.task(task("t1", on: "w1")))])
        open()
        var kept = try #require(agent.held)
        kept.epoch = 7
        kept.assignment.tasks.append(task("t9", on: "w1"))
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2)
        agent.restore(kept, at: now)
        #expect(held == ["t1", "t9"])
        deliver(answer(deliver([.leader(Self.claim)])).messages.map(\.message))
        #expect(held == ["t1"])
    }

    @Test mutating func `the answer to a question from before is not mixed with what was restored`() throws {
        apply([.create(.task(task("t1", on: "w1"))), .create(.task(task("t2", on: "w1")))])
        open()
        let kept = try #require(agent.held)
        apply([.remove(.task, "t1")])
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2)
        let early = answer(deliver([.leader(Self.claim)])).messages.map(\.message)
        agent.restore(kept, at: now)
        deliver(early)
        #expect(agent.session == nil)
        #expect(agent.nextDeadline == now)
        deliver(answer(agent.receive(.deadlineReached, at: now)).messages.map(\.message))
        #expect(held == ["t2"])
    }

    @Test mutating func `another node's assignment is not taken over`() throws {
        open()
        var kept = try #require(agent.held)
        kept.assignment.nodeID = "w2"
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2)
        agent.restore(kept, at: now)
        #expect(agent.assignment == nil)
    }

    @Test mutating func `what a deposed leader still sends is not taken`() {
        open()
        apply([.create(.task(task("t1", on: "w1")))])
        let late = changed()
        _ = agent.receive(.leaderKnown(LeaderClaim(epoch: 0, term: 9, nodeID: "m2")), at: now)
        #expect(deliver(late).isEmpty)
        #expect(held == [])
    }

    @Test mutating func `statuses count only from the node that runs the task`() {
        apply([.create(.task(task("t1", on: "w1"))), .create(.task(task("t2", on: "w2")))])
        open()
        let status = TaskStatus(state: .running)
        let outcome = answer(agent.receive(.statuses(["t1": status, "t2": status]), at: now))
        #expect(outcome.statuses.keys.sorted() == ["t1"])
        #expect(dispatcher.refusedStatuses.values.reduce(0, +) == 1)
    }

    @Test mutating func `statuses go out again until they are in the log`() {
        apply([.create(.task(task("t1", on: "w1")))])
        open()
        let sent = agent.receive(.statuses(["t1": TaskStatus(state: .running)]), at: now)
        let receipt = answer(sent).receipt
        now = now + .milliseconds(2500)
        let again = agent.receive(.deadlineReached, at: now)
        #expect(again.contains { if case .send(.statuses, _) = $0 { true } else { false } })
        deliver(dispatcher.committed([receipt].compactMap { $0 }).map(\.message))
        now = now + .milliseconds(400)
        #expect(
            !agent.receive(.deadlineReached, at: now).contains {
                if case .send(.statuses, _) = $0 { true } else { false }
            })
    }

    @Test mutating func `a report that was overtaken on its way says nothing any more`() throws {
        // The simulator's seed 600258: a task that ran was taken for one in preparation, for ever.
        apply([.create(.task(task("t1", on: "w1")))])
        open()
        let first = agent.receive(.statuses(["t1": TaskStatus(state: .preparing)]), at: now)
        let receipt = try #require(answer(first).receipt)
        deliver(dispatcher.committed([receipt]).map(\.message))
        let second = agent.receive(.statuses(["t1": TaskStatus(state: .running)]), at: now)
        #expect(answer(second).statuses["t1"]?.state == .running)
        let late = answer(first)
        #expect(late.statuses.isEmpty && late.receipt == nil)
        #expect(answer(second).receipt != nil)
    }

    @Test mutating func `every node is told who was removed, once, and again after it has restarted`() throws {
        open()
        var cluster = try #require(store.cluster)
        cluster.expel("w2", at: Timestamp(nanoseconds: 0))
        apply([.remove(.node, "w2"), .update(.cluster(cluster))])
        deliver(changed())
        #expect(agent.removed == ["w2"])
        #expect(changed().isEmpty)
        // Hundreds that go one after the other would else be told of again and again, to every node.
        cluster = try #require(store.cluster)
        cluster.expel("w9", at: Timestamp(nanoseconds: 0))
        apply([.update(.cluster(cluster))])
        let messages = changed()
        guard case .update(let update)? = messages.first else { return #expect(Bool(false)) }
        #expect(update.removed == ["w9"])
        deliver(messages)
        #expect(agent.removed == ["w2", "w9"])
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2)
        deliver(answer(deliver([.leader(Self.claim)])).messages.map(\.message))
        #expect(agent.removed == ["w2", "w9"])
    }

    @Test mutating func `a node that was removed believes it only after a while`() {
        open()
        apply([.remove(.node, "w1")])
        #expect(!deliver(changed()).contains(.removed))
        now = now + .seconds(4)
        #expect(deliver([.nodeUnknown(Self.claim)]).contains(.removed))
        now = now + .milliseconds(100)
        #expect(!deliver([.nodeUnknown(Self.claim)]).contains(.removed), "it is about it")
        now = now + .seconds(3)
        #expect(deliver([.nodeUnknown(Self.claim)]).contains(.removed), "whoever was to leave was busy")
    }

    @Test mutating func `nodes have time to come back after a change of leader`() {
        let later = Instant.zero + .seconds(20)
        #expect(dispatcher.presence(of: "w2", .unknown, at: .zero + .seconds(1)) == .unknown)
        #expect(dispatcher.presence(of: "w2", .unknown, at: later) == .doubted)
        #expect(dispatcher.presence(of: "w2", .dead, at: later) == .silent)
        #expect(dispatcher.presence(of: "w2", .unknown, at: .zero + .seconds(31)) == .silent)
    }

    @Test func `a node that others hear is down only after minutes without a session`() {
        let limit = Instant.zero + .seconds(300)
        #expect(dispatcher.presence(of: "w2", .alive, at: .zero + .seconds(299)) == .doubted)
        #expect(dispatcher.presence(of: "w2", .alive, at: limit) == .silent)
        #expect(dispatcher.nextChange(of: "w2", .alive, at: .zero + .seconds(3)) == limit)
    }

    @Test mutating func `a longer heartbeat stretches every delay`() throws {
        open()
        var cluster = try #require(store.cluster)
        cluster.spec.dispatcher = DispatcherConfig(heartbeatPeriod: 20_000_000_000)
        apply([.update(.cluster(cluster))])
        _ = changed()
        for (liveness, limit) in [(Dispatcher.Liveness.dead, 62), (.absent, 120), (.alive, 1200)] {
            #expect(dispatcher.presence(of: "w1", liveness, at: now + .seconds(limit - 1)) == .doubted)
            #expect(dispatcher.presence(of: "w1", liveness, at: now + .seconds(limit + 1)) == .silent)
        }
    }

    // MARK: Coming back

    @Test mutating func `a node that was cut off asks a manager that it hears again at once, and not in its turn`() {
        open()
        let healed = now + .seconds(60)
        while let due = agent.nextDeadline, due < healed {
            now = due
            _ = agent.receive(.deadlineReached, at: now)
        }
        #expect(agent.session == nil)
        now = healed
        agent.managerReturned("m2", audience: 2, at: now)
        agent.managerReturned("m1", audience: 3, at: now)
        now = now + .milliseconds(6)
        let asked = agent.receive(.deadlineReached, at: now)
        // Of the two the one that led, although it came second.
        guard case .send(.open, to: "m1")? = asked.first else {
            Issue.record("it did \(asked)")
            return
        }
        deliver(answer(asked).messages.map(\.message))
        #expect(agent.session != nil)
        agent.managerReturned("m2", audience: 4, at: now)
        #expect(agent.receive(.deadlineReached, at: now + .milliseconds(8)).isEmpty, "who has a session asks nobody")
    }

    @Test func `a thousand nodes do not ask a manager that comes back in the same moment`() {
        let back = Instant.zero + .seconds(60)
        let waits = (0..<1000 as Range<UInt64>).map { seed -> Duration in
            var agent = AgentSession(nodeID: "w\(seed)", epoch: 0, seed: seed, managers: ["m1"])
            agent.start(at: .zero)
            while let due = agent.nextDeadline, due < back { _ = agent.receive(.deadlineReached, at: due) }
            agent.managerReturned("m1", audience: 1000, at: back)
            return (agent.nextDeadline ?? back) - back
        }
        // Evenly spread, with those whose turn it was anyway, these are a little more than a hundred.
        let soon = waits.count { $0 < .milliseconds(100) }
        #expect(soon < 200)
        #expect(waits.allSatisfy { $0 <= .seconds(2) })
    }

    // MARK: Endpoints

    private func service(_ id: String) -> Service {
        var service = Service(id: id, spec: ServiceSpec(name: id))
        service.spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "app")]
        return service
    }

    private func member(_ id: String, of service: String, on node: String, _ state: TaskState) -> SwarmTask {
        var task = task(id, on: node)
        task.serviceID = service
        task.status.state = state
        task.networksAttachments = [
            NetworkAttachment(
                network: AttachedNetwork(id: "app"),
                addresses: [IPv4Subnet(IPv4Address(10 << 24 | 9), prefixLength: 24)])
        ]
        return task
    }

    private mutating func share() {
        apply([
            .create(.network(Network(id: "app", spec: NetworkSpec(name: "app")))),
            .create(.service(service("web"))), .create(.service(service("db"))),
            .create(.task(member("mine", of: "web", on: "w1", .running))),
            .create(.task(member("other", of: "db", on: "w2", .assigned))),
        ])
        open()
    }

    private func endpoint(_ id: String) -> TaskEndpoint? {
        agent.assignment?.services.flatMap(\.endpoints).first { $0.taskID == id }
    }

    private mutating func move(_ id: String, to state: TaskState) {
        guard var task = store.tasks[id] else { return }
        task.status.state = state
        apply([.update(.task(task))])
    }

    @Test mutating func `a task is reachable from its assignment to its end and serves only while it runs`() {
        share()
        #expect(endpoint("other")?.isServing == false)
        for (state, isServing) in [(TaskState.starting, false), (.running, true)] {
            move("other", to: state)
            let messages = dispatcher.storeChanged(store, managers: ["m1"], by: [], at: now)
            deliver(messages.filter { $0.node == "w1" }.map(\.message))
            #expect(endpoint("other")?.isServing == isServing)
            #expect(agent.assignment == Assignment(of: store, node: "w1"))
        }
        move("other", to: .failed)
        deliver(changed())
        #expect(endpoint("other") == nil)
        #expect(agent.assignment?.services.map(\.id) == ["db", "web"])
    }

    @Test mutating func `a node on which nothing changed is sent only the endpoints that did`() {
        share()
        move("other", to: .running)
        let messages = dispatcher.storeChanged(store, managers: ["m1"], by: [], at: now)
        guard case .update(let update)? = messages.first(where: { $0.node == "w1" })?.message else {
            return #expect(Bool(false))
        }
        #expect(update.delta.changed.map(\.key) == [.endpoints("db")])
        // What is the same as before is not sent at all.
        #expect(dispatcher.storeChanged(store, managers: ["m1"], by: [], at: now).isEmpty)
    }

    @Test mutating func `tasks of a node that is down are reachable but serve nobody`() {
        share()
        move("other", to: .running)
        deliver(changed())
        #expect(endpoint("other")?.isServing == true)
        guard var node = store.nodes["w2"] else { return }
        (node.status.state, node.status.addr) = ("down", "198.18.0.2")
        apply([.update(.node(node))])
        deliver(changed())
        #expect(endpoint("other")?.isServing == false)
        #expect(endpoint("other")?.nodeAddress == IPv4Address("198.18.0.2"))
    }

    /// `db` has a task on w2 and publishes a port; w1 is on the ingress network alone.
    private mutating func publish() {
        let address = IPv4Subnet(IPv4Address(10 << 24 | 2), prefixLength: 24)
        var db = service("db")
        db.spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "app", aliases: ["store"])]
        db.endpoint.ports = [PortConfig(proto: "tcp", targetPort: 80, publishedPort: 8080, publishMode: "ingress")]
        db.endpoint.virtualIPs = ["app", "mesh"].map { EndpointVirtualIP(networkID: $0, addr: address) }
        var task = member("other", of: "db", on: "w2", .running)
        task.status.containerStatus = ContainerStatus(containerID: "c1")
        task.spec.containerSpec = ContainerSpec(hostname: "store-1")
        task.networksAttachments?.append(
            NetworkAttachment(network: AttachedNetwork(id: "mesh"), addresses: [address]))
        apply([
            .create(.network(Network(id: "app", spec: NetworkSpec(name: "app")))),
            .create(.network(Network(id: "mesh", spec: NetworkSpec(name: "ingress", ingress: true)))),
            .create(.service(db)), .create(.task(task)),
        ])
        open()
    }

    private var database: ServiceEndpoints? { agent.assignment?.services.first { $0.id == "db" } }

    @Test mutating func `a node is told nothing of a published service on networks that it is not on`() throws {
        publish()
        let told = try #require(database)
        #expect(told.networks.isEmpty && told.aliases.isEmpty)
        #expect(told.virtualIPs.keys.sorted() == ["mesh"])
        // All that balancing its port takes.
        #expect(told.ports.map(\.publishedPort) == [8080])
        let endpoint = try #require(told.endpoints.first)
        #expect(endpoint.addresses == ["mesh": IPv4Address(10 << 24 | 2)])
        #expect(endpoint.isServing && endpoint.nodeID == "w2")
        #expect(endpoint.containerID.isEmpty && endpoint.hostname.isEmpty)
    }

    @Test mutating func `a node that joins a network is told the rest, and one that leaves it the less`() throws {
        publish()
        let part = try #require(database)
        apply([.create(.task(member("mine", of: "web", on: "w1", .running)))])
        deliver(changed())
        let whole = try #require(database)
        #expect(whole.networks == ["app"] && whole.aliases == ["app": ["store"]])
        #expect(whole.virtualIPs.keys.sorted() == ["app", "mesh"])
        #expect(whole.endpoints.first?.addresses.keys.sorted() == ["app", "mesh"])
        #expect(whole.endpoints.first?.containerID == "c1" && whole.endpoints.first?.hostname == "store-1")
        move("mine", to: .failed)
        deliver(changed())
        #expect(database == part)
    }

    @Test mutating func `a node hears of a published service's tasks only what changes on its own networks`() throws {
        publish()
        var task = try #require(store.tasks["other"])
        task.networksAttachments?[0].addresses = [IPv4Subnet(IPv4Address(10 << 24 | 7), prefixLength: 24)]
        apply([.update(.task(task))])
        #expect(changed().isEmpty)
        move("other", to: .starting)
        deliver(changed())
        #expect(database?.endpoints.first?.isServing == false)
        #expect(database?.endpoints.first?.addresses.keys.sorted() == ["mesh"])
        #expect(agent.assignment == Assignment(of: store, node: "w1"))
    }

    @Test mutating func `endpoints cost what has changed and not the size of the cluster`() {
        var actions: [StoreAction] = [.create(.network(Network(id: "app", spec: NetworkSpec(name: "app"))))]
        for number in 100..<400 { actions.append(.create(.node(Node(id: "n\(number)")))) }
        for number in 100..<130 { actions.append(.create(.service(service("s\(number)")))) }
        for number in 10_000..<19_000 {
            let node = "n\(100 + number % 300)"
            actions.append(
                .create(.task(member("t\(number)", of: "s\(100 + number % 30)", on: node, .running))))
        }
        apply(actions)
        _ = changed()
        for node in store.nodes.ids {
            var question = AgentMessage.open(attempt: 1, held: [:])
            while case .update(let part)? = answer([.send(question, to: "m1")], from: node).messages.last?.message {
                question = .beat(part.session, version: part.version)
            }
        }
        move("t10000", to: .failed)
        var sent = 0
        let time = threadTime {
            sent = dispatcher.storeChanged(store, managers: ["m1"], by: [], at: now).count
        }
        #expect(sent >= 300)
        print("one of 9,000 tasks ends, 300 nodes told: \(time)")
        #expect(time < .seconds(1))
    }
}
