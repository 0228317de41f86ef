import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Dispatching

/// More than a connection takes at once: a leader that sends three configs at a time, and one agent.
@Suite struct LargeAssignmentTests {
    private static let configBytes = 1000
    private var store = ObjectStore()
    private var dispatcher: Dispatcher
    private var agent = AgentSession(nodeID: "w1", epoch: 0, seed: 1, managers: ["m1"])
    private var now = Instant.zero
    /// What the agent was told to do, one after another.
    private var assignments: [Assignment] = []
    private var parts = 0

    init() {
        var configuration = DispatchConfiguration()
        configuration.updateBytesMax = 3 * Self.configBytes
        dispatcher = Dispatcher(
            claim: LeaderClaim(epoch: 0, term: 3, nodeID: "m1"), configuration: configuration, at: .zero)
        apply([.create(.cluster(Cluster(id: "c"))), .create(.node(Node(id: "w1")))])
    }

    private mutating func apply(_ actions: [StoreAction]) {
        _ = store.apply(Transaction(actions: actions, time: .zero), at: store.index + 1)
    }

    /// A task that needs so many configs, named after it.
    private func actions(_ id: String, configs: Int) -> [StoreAction] {
        let names = (0..<configs).map { "\(id)-\($0)" }
        var task = SwarmTask(id: id, nodeID: "w1")
        task.status.state = .assigned
        task.spec.containerSpec = ContainerSpec(configs: names.map { ConfigReference(configID: $0, configName: $0) })
        let data = String(repeating: "A", count: Self.configBytes)
        return names.map { .create(.config(Config(id: $0, spec: ConfigSpec(name: $0, data: data)))) }
            + [.create(.task(task))]
    }

    /// - Parameter loses: which of the updates get lost, counted from the first one ever sent.
    private mutating func exchange(_ messages: [Dispatcher.Outgoing], losing loses: Set<Int> = []) {
        var messages = messages.filter { $0.node == "w1" }.map(\.message)
        while !messages.isEmpty {
            let message = messages.removeFirst()
            if case .update(let update) = message {
                #expect(update.delta.size <= dispatcher.configuration.updateBytesMax)
                parts += 1
                if loses.contains(parts) { continue }
            }
            messages += answers(agent.receive(.received(message, from: "m1"), at: now))
        }
    }

    private mutating func answers(_ effects: [AgentSession.Effect]) -> [DispatchMessage] {
        effects.flatMap { effect -> [DispatchMessage] in
            switch effect {
            case .assign(let assignment): assignments.append(assignment)
            case .send(let message, _):
                return dispatcher.receive(message, from: "w1", store, managers: ["m1"], at: now).messages.map(\.message)
            default: break
            }
            return []
        }
    }

    private mutating func change(_ actions: [StoreAction], losing loses: Set<Int> = []) {
        apply(actions)
        exchange(dispatcher.storeChanged(store, managers: ["m1"], at: now), losing: loses)
    }

    private mutating func run(for duration: Duration) {
        let end = now + duration
        while let next = agent.nextDeadline, next < end {
            now = max(now, next)
            exchange(answers(agent.receive(.deadlineReached, at: now)).map { .init(node: "w1", message: $0) })
        }
        now = end
    }

    private var isComplete: Bool { agent.assignment == Assignment(of: store, node: "w1") }

    @Test mutating func `an assignment that comes in parts counts once all of them are there`() {
        change(actions("t1", configs: 10))
        #expect(parts == 4)
        #expect(assignments.map(\.configs.count) == [10])
        #expect(isComplete)
        change([.remove(.task, "t1")] + actions("t2", configs: 7))
        #expect(assignments.map(\.configs.count) == [10, 7])
        #expect(isComplete)
    }

    @Test mutating func `a part that got lost is sent again`() {
        change(actions("t1", configs: 10), losing: [2])
        #expect(assignments.isEmpty)
        run(for: .seconds(5))
        #expect(assignments.map(\.configs.count) == [10])
        #expect(isComplete)
    }

    @Test mutating func `what changes between two parts is in the rest`() {
        change(actions("t1", configs: 10), losing: [3])
        change(actions("t2", configs: 1))
        change([.remove(.task, "t1")])
        #expect(assignments.isEmpty)
        run(for: .seconds(5))
        #expect(assignments.map { $0.tasks.map(\.id) } == [["t2"]])
        #expect(isComplete)
    }

    @Test mutating func `a new session begins at what counted`() {
        change(actions("t1", configs: 2))
        change(actions("t2", configs: 10), losing: [4])
        #expect(assignments.map(\.configs.count) == [2])
        dispatcher = Dispatcher(
            claim: LeaderClaim(epoch: 0, term: 4, nodeID: "m1"), configuration: dispatcher.configuration, at: now)
        exchange(dispatcher.storeChanged(store, managers: ["m1"], at: now))
        #expect(assignments.map(\.configs.count) == [2, 12])
        #expect(isComplete)
    }
}
