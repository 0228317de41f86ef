import Allocation
import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A leader whose log has no room for any plan, as long as the test says so.
private struct CrampedLeader {
    private let codec = TableCodec()
    var machine: NodeMachine
    var plans = 0
    var isFull = false { didSet { codec.padding = 0 } }
    private var now = Instant(nanoseconds: 1_000_000_000)

    init() {
        var setup = ClusterSetup()
        setup.raft.logBytesMax = 1_000_000
        machine = NodeMachine(
            nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: AllocationFacts(), codec: codec, seed: 1,
            setup: setup)
        send(.recovered(RecoveredState()))
        var node = Node(id: "n1")
        node.spec = NodeSpec(role: "manager", availability: "active")
        send(.bootstrap(ticket: 0, [.create(.cluster(Cluster(id: "c1"))), .create(.node(node))]))
        plans = 0
    }

    mutating func pass(_ duration: Duration) {
        now = now + duration
        send(.deadlineReached)
    }

    /// Ends although one plan may follow another for ever.
    mutating func send(_ event: NodeEvent) {
        var queue = [event]
        while !queue.isEmpty, plans < 20 {
            let time = Timestamp(nanoseconds: now.nanoseconds)
            for effect in machine.receive(queue.removeFirst(), at: now, time: time) {
                switch effect {
                case .persist(let batch): queue.append(.persisted(sequence: batch.sequence))
                case .dispatch(let round): queue.append(.dispatched(round.run()))
                case .plan(let store, let facts, let limit, let seed):
                    plans += 1
                    if isFull { codec.padding = 2_000_000 }
                    let plan = Planner.plan(store, at: time, facts: facts, maximumActions: limit, seed: seed)
                    queue.append(.planned(plan))
                default: break
                }
            }
        }
    }
}

/// Other managers must get each write in one message.
@Suite struct LargeWriteTests {
    /// Nothing that was written is forgotten for a snapshot.
    private func started() -> NodeHarness {
        var setup = ClusterSetup()
        setup.snapshotBytes = 1 << 30
        var node = NodeHarness(setup: setup)
        node.start()
        return node
    }

    @Test func `of large tasks fewer are planned at once, and all of them are published`() throws {
        var node = started()
        node.codec.bytesPerObject = 300_000
        var spec = NodeHarness.spec("web", replicas: 20)
        spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        let id = try node.createService(spec)
        node.advance(.seconds(1))
        #expect(node.running(id).count == 20)
        #expect(node.running(id).allSatisfy { $0.networksAttachments?.first?.network.id == "ingress" })
        #expect(node.disk.entries.allSatisfy { $0.payload.count <= Pipeline.writeBytesMax })
        #expect(node.disk.entries.contains { $0.payload.count > Pipeline.writeBytesMax / 4 })
    }

    @Test func `what many tasks report together is written in parts and acknowledged once`() throws {
        var node = started()
        var description = NodeDescription()
        description.resources = Resources(nanoCPUs: 2_000_000_000, memoryBytes: 8 << 30)
        try node.demand(
            .joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "198.18.0.12")))
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        _ = try node.createService(NodeHarness.spec("web", replicas: 60))
        let sessions = node.sent.compactMap { letter in
            if case .toAgent(.update(let update)) = letter.message { update.session } else { nil }
        }
        let session = try #require(sessions.last)
        let tasks = node.store.tasks(onNode: "n2")
        #expect(tasks.count > 20)
        node.codec.bytesPerObject = 300_000
        let before = node.disk.entries.count
        var statuses: [ObjectID: TaskStatus] = [:]
        for task in tasks { statuses[task.id] = TaskStatus(timestamp: node.time, state: .running) }
        node.send(.peer(.toManager(.statuses(session, number: 1, statuses)), from: "n2"))
        #expect(node.store.tasks(onNode: "n2").allSatisfy { $0.status.state == .running })
        let written = node.disk.entries.dropFirst(before).map(\.payload.count)
        #expect(written.count > 1)
        #expect(written.allSatisfy { $0 <= Pipeline.writeBytesMax })
        let acknowledged = node.sent.filter { letter in
            if case .toAgent(.acknowledged) = letter.message { true } else { false }
        }
        #expect(acknowledged.count == 1)
    }

    @Test func `a request that no message can carry is refused, and the next one is not`() throws {
        var node = started()
        node.codec.padding = RaftConfiguration().payloadBytesMax
        let config = ControlRequest.createConfig(ConfigSpec(name: "large", data: "YQ=="))
        let answer = node.request(config)
        #expect(throws: SwarmError(.invalidArgument, "")) { try answer?.get() }
        node.codec.padding = 0
        try node.demand(config)
    }

    @Test func `a plan for which the log has no room is not made again at once`() throws {
        var leader = CrampedLeader()
        leader.isFull = true
        leader.send(
            .request(ticket: 1, .createService(NodeHarness.spec("web"), registryAuth: nil), freshTokens: nil))
        #expect((1...3).contains(leader.plans))
        #expect(leader.machine.store.tasks.count == 0)
        leader.isFull = false
        leader.pass(ManagerMachine.planRetry)
        #expect(leader.machine.store.tasks.count == 1)
    }
}
