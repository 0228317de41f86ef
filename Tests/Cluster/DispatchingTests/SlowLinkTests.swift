import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

/// A leader and an agent at the end of a link of 5 Mbit/s: what is sent down arrives once all before it is through.
@Suite struct SlowLinkTests {
    private static let claim = LeaderClaim(epoch: 0, term: 3, nodeID: "m1")
    private static let bytesPerSecond = 625_000
    private var store = ObjectStore()
    private var dispatcher = Dispatcher(claim: claim, at: .zero)
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1, managers: ["m1"])
    private var now = Instant.zero
    private var link: [(message: DispatchMessage, arrivesAt: Instant)] = []
    private var latency = Duration.zero
    /// How often the config went onto the link.
    private var copies = 0

    init() {
        change([.create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1")))])
        run(for: .seconds(2))
    }

    private mutating func change(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: Timestamp(nanoseconds: 0)), at: store.index + 1)
        send(dispatcher.storeChanged(store, managers: ["m1"], at: now))
    }

    private mutating func send(_ messages: [Dispatcher.Outgoing]) {
        for message in messages.map(\.message) {
            var bytes = 100
            if case .update(let update) = message {
                for case .config(let config) in update.delta.changed {
                    bytes += config.spec.data?.utf8.count ?? 0
                    copies += 1
                }
            }
            let free = max(link.last?.arrivesAt ?? now, now + latency)
            link.append((message, free + Duration.seconds(bytes) / Self.bytesPerSecond))
        }
    }

    /// The way up is free.
    private mutating func perform(_ effects: [AgentSession.Effect]) {
        for case .send(let message, _) in effects {
            send(dispatcher.receive(message, from: "w1", store, managers: ["m1"], at: now).messages)
        }
    }

    private mutating func run(for duration: Duration) {
        let end = now + duration
        while true {
            let next = min(agent.nextDeadline ?? end, link.first?.arrivesAt ?? end)
            guard next < end else { break }
            now = max(now, next)
            if let first = link.first, first.arrivesAt <= now {
                link.removeFirst()
                perform(agent.receive(.received(first.message, from: "m1"), at: now))
            } else {
                perform(agent.receive(.deadlineReached, at: now))
            }
        }
        now = end
    }

    /// A task with a config of so many bytes.
    private mutating func assign(bytes: Int) {
        var task = SwarmTask(id: "t1", nodeID: "w1")
        task.status.state = .assigned
        task.spec.containerSpec = ContainerSpec(configs: [ConfigReference(configID: "large", configName: "large")])
        let data = String(repeating: "A", count: bytes)
        change([
            .create(.config(Config(id: "large", spec: ConfigSpec(name: "large", data: data)))), .create(.task(task)),
        ])
    }

    private var isComplete: Bool {
        agent.assignment?.tasks.map(\.id) == ["t1"] && agent.assignment?.configs.map(\.id) == ["large"]
    }

    @Test mutating func `an assignment that takes longer than the agent's patience arrives all the same`() {
        assign(bytes: 2_000_000)
        run(for: .seconds(8))
        #expect(isComplete)
        #expect(copies == 2, "the session ended while the first was under way")
        let session = agent.session
        run(for: .seconds(20))
        #expect(session != nil && agent.session == session)
        #expect(copies == 2)
    }

    /// The leader's answers came behind the second part; each new session began at the first one again.
    @Test mutating func `what comes in parts arrives although each keeps the agent waiting`() {
        let names = (0..<12).map { "c\($0 + 10)" }
        var task = SwarmTask(id: "t1", nodeID: "w1")
        task.status.state = .assigned
        task.spec.containerSpec = ContainerSpec(configs: names.map { ConfigReference(configID: $0, configName: $0) })
        let data = String(repeating: "A", count: 500_000)
        change(names.map { .create(.config(Config(id: $0, spec: ConfigSpec(name: $0, data: data)))) } + [
            .create(.task(task)),
        ])
        run(for: .seconds(15))
        #expect(agent.assignment?.configs.map(\.id) == names)
        #expect(copies == 12)
    }

    /// The node asked again before it had heard the first part, and the second answer ended the first one's session.
    @Test mutating func `a far leader keeps the session that its first part has opened`() {
        latency = .milliseconds(300)
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2, managers: ["m1"])
        var task = SwarmTask(id: "t1", nodeID: "w1")
        task.status.state = .assigned
        let sizes = ["c1": 10, "c2": 1_300_000]
        task.spec.containerSpec = ContainerSpec(
            configs: sizes.keys.sorted().map { ConfigReference(configID: $0, configName: $0) })
        change(sizes.sorted { $0.key < $1.key }.map { name, bytes in
            .create(.config(Config(id: name, spec: ConfigSpec(name: name, data: String(repeating: "A", count: bytes)))))
        } + [.create(.task(task))])
        link = []
        perform(agent.receive(.leaderKnown(Self.claim), at: now))
        run(for: .seconds(8))
        #expect(agent.assignment?.configs.map(\.id) == ["c1", "c2"])
        #expect(copies <= 4, "each once before the agent was there, and once for it")
    }

    @Test mutating func `what is reported while a batch is under way shares the next one`() {
        func batches(_ effects: [AgentSession.Effect]) -> [[ObjectID]] {
            effects.compactMap {
                if case .send(.statuses(_, _, let statuses), _) = $0 { statuses.keys.sorted() } else { nil }
            }
        }
        let running = TaskStatus(state: .running)
        #expect(batches(agent.receive(.statuses(["t1": running]), at: now)) == [["t1"]])
        #expect(batches(agent.receive(.statuses(["t2": running]), at: now)).isEmpty)
        #expect(batches(agent.receive(.statuses(["t3": running, "t4": running]), at: now)).isEmpty)
        let answer = DispatchMessage.acknowledged(agent.session!, number: 1)
        #expect(batches(agent.receive(.received(answer, from: "m1"), at: now)) == [["t2", "t3", "t4"]])
    }

    @Test mutating func `an update that is under way is not sent again`() {
        assign(bytes: 1_000_000)
        run(for: .seconds(5))
        #expect(isComplete)
        #expect(copies == 1)
    }

    @Test mutating func `an update or an answer that got lost is sent again`() {
        assign(bytes: 10_000)
        link = []
        run(for: .seconds(4))
        #expect(isComplete)
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2, managers: ["m1"])
        perform(agent.receive(.leaderKnown(Self.claim), at: now))
        link = []
        run(for: .seconds(1))
        #expect(isComplete)
    }

    @Test mutating func `whichever copy of an answer comes first, agent and leader are in the same session`() {
        assign(bytes: 10_000)
        agent = AgentSession(nodeID: "w1", epoch: 0, seed: 2, managers: ["m1"])
        var questions = agent.receive(.leaderKnown(Self.claim), at: now)
        now = now + .seconds(1)
        questions += agent.receive(.deadlineReached, at: now)
        #expect(questions.count == 2)
        perform(Array(questions.prefix(1)))
        now = now + .seconds(1)
        perform(Array(questions.suffix(1)))
        run(for: .milliseconds(500))
        let session = agent.session
        change([.remove(.task, "t1")])
        run(for: .milliseconds(100))
        #expect(agent.assignment?.tasks.isEmpty == true)
        #expect(session != nil && agent.session == session)
    }

    @Test mutating func `what is built on an earlier epoch's versions is not taken, even from a new leader`() {
        assign(bytes: 10)
        run(for: .seconds(1))
        #expect(isComplete)
        now = now + .seconds(4)
        let question = agent.receive(.deadlineReached, at: now)
        // Made anew from the same store, it has nothing to add to what the agent says it holds.
        dispatcher = Dispatcher(claim: LeaderClaim(epoch: 1, term: 1, nodeID: "m1"), at: now)
        perform(question)
        run(for: .seconds(1))
        #expect(isComplete)
        #expect(agent.session?.leader.epoch == 1)
    }
}
