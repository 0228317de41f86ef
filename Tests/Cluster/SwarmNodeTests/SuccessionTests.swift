import Allocation
import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Three managers whose disks and network answer at once, on virtual time.
private struct Managers {
    static let ids: [ObjectID] = ["n1", "n2", "n3"]
    var machines: [ObjectID: NodeMachine] = [:]
    var answers: [UInt64: Result<ControlResponse, SwarmError>] = [:]
    /// Nobody hears that it is to lead.
    var losesSummons = false
    let codec: TableCodec
    private var queue: [(node: ObjectID, event: NodeEvent)] = []
    private var now = Instant(nanoseconds: 1_000_000_000)
    private var time: Timestamp { Timestamp(nanoseconds: now.nanoseconds) }

    init() throws {
        var founder = NodeHarness()
        codec = founder.codec
        founder.start()
        for id in Self.ids.dropFirst() {
            try founder.demand(.joinSwarm(NodeJoin(nodeID: id, role: "manager", address: "198.18.0.1\(id.dropFirst())")))
        }
        var state = RecoveredState()
        state.hardState = founder.disk.hardState
        (state.snapshotIndex, state.snapshotTerm) = (founder.store.index, founder.machine.term)
        state.snapshot = founder.codec.encode(founder.store)
        state.configuration = ClusterConfiguration(voters: Set(Self.ids.map { NodeMachine.memberID(of: $0) }))
        var setup = ClusterSetup()
        setup.isFounder = false
        for (seed, id) in Self.ids.enumerated() {
            machines[id] = NodeMachine(
                nodeID: id, agentFacts: NodeHarness.facts, allocationFacts: AllocationFacts(), codec: founder.codec,
                seed: UInt64(seed + 1), setup: setup)
            send(.recovered(state), to: id)
        }
        run(for: .seconds(5))
    }

    /// The one that all of them hold for the leader.
    var leader: ObjectID? {
        let known = Set(Self.ids.compactMap { machines[$0]?.leaderID })
        return known.count == 1 ? known.first : nil
    }

    /// Comes after all that was sent before.
    mutating func send(_ event: NodeEvent, to node: ObjectID) { queue.append((node, event)) }

    mutating func createConfig(_ ticket: UInt64, through node: ObjectID) {
        let request = ControlRequest.createConfig(ConfigSpec(name: "config-\(ticket)", data: "YQ=="))
        send(.request(ticket: ticket, request, freshTokens: nil), to: node)
    }

    /// A leader holds a node for dead, and is to look at all of them.
    mutating func lose(_ node: ObjectID, by leader: ObjectID) {
        let (now, time) = (self.now, self.time)
        _ = machines[leader]?.lost(node, hasLeft: false, at: now, time)
        machines[leader]?.manager?.checkNodesAt = now
    }

    /// How long that node would sleep now.
    func patience(of node: ObjectID) -> Duration? { machines[node]?.nextDeadline(now: now, time: time) }

    mutating func run(for duration: Duration) {
        let end = now + duration
        deliver()
        while now < end {
            let waits = Self.ids.compactMap { machines[$0]?.nextDeadline(now: now, time: time) }
            now = min(end, now + max(waits.min() ?? duration, .milliseconds(1)))
            for id in Self.ids { send(.deadlineReached, to: id) }
            deliver()
        }
    }

    private mutating func deliver() {
        while !queue.isEmpty {
            let (node, event) = queue.removeFirst()
            let (now, time) = (self.now, self.time)
            for effect in machines[node]?.receive(event, at: now, time: time) ?? [] { perform(effect, of: node) }
        }
    }

    private mutating func perform(_ effect: NodeEffect, of node: ObjectID) {
        switch effect {
        case .persist(let batch): send(.persisted(sequence: batch.sequence), to: node)
        case .plan: send(.planned(Plan(actions: [])), to: node)
        case .dispatch(let round): send(.dispatched(round.run()), to: node)
        case .respond(let ticket, let result): answers[ticket] = result
        case .send(.raft(let message, _), _) where losesSummons && message.body == .timeoutNow: break
        case .send(let message, let route): send(.peer(message, from: node), to: route.nodeID)
        default: break
        }
    }
}

/// How one leader follows another when nothing has failed.
@Suite struct SuccessionTests {
    @Test(arguments: [SwarmModel.Role.viewer, .deployer])
    func `the leader learns the caller of a forwarded request`(role: SwarmModel.Role) throws {
        var managers = try Managers()
        let leader = try #require(managers.leader)
        let follower = try #require(Managers.ids.first { $0 != leader })
        let caller = Principal(.certificate(name: "ci", address: "192.0.2.7:4000"), role: role)
        let request = ControlRequest.createConfig(ConfigSpec(name: "c", data: "YQ=="))
        managers.send(.request(ticket: 1, request, freshTokens: nil, principal: caller), to: follower)
        managers.run(for: .seconds(1))
        var refusal: String?
        if case .failure(let error) = try #require(managers.answers[1]) { refusal = error.message }
        #expect(refusal == (role == .viewer ? "\(caller) has the role viewer, which cannot change the swarm" : nil))
    }

    @Test(arguments: [false, true])
    func `what is asked for while leadership is handed over is done by whoever leads then`(isInVain: Bool) throws {
        var managers = try Managers()
        let former = try #require(managers.leader)
        managers.losesSummons = isInVain
        // What the others are asked for reaches the leader when it has begun to hand over.
        let others = Managers.ids.filter { $0 != former }
        for (ticket, node) in others.enumerated() { managers.createConfig(UInt64(ticket), through: node) }
        managers.send(.standDown, to: former)
        managers.createConfig(2, through: former)
        managers.run(for: .seconds(5))
        let leader = try #require(managers.leader)
        #expect((leader == former) == isInVain)
        #expect(managers.answers.count == 3)
        for answer in managers.answers.values { #expect(throws: Never.self) { try answer.get() } }
        #expect(managers.machines[leader]?.store.configs.count == 3)
    }

    @Test func `while leadership is handed over nothing is proposed, and all of it when that was in vain`() throws {
        var managers = try Managers()
        let former = try #require(managers.leader)
        let other = try #require(Managers.ids.first { $0 != former })
        managers.losesSummons = true
        managers.send(.standDown, to: former)
        managers.run(for: .milliseconds(1))
        let count = managers.codec.transactionCount
        managers.lose(other, by: former)
        managers.run(for: .milliseconds(500))
        #expect(managers.codec.transactionCount == count)
        let patience = try #require(managers.patience(of: former))
        #expect(patience > .zero, "nor does it wake for what must wait")
        managers.run(for: .seconds(5))
        #expect(managers.machines[former]?.store.nodes[other]?.status.state == "unknown")
    }

    @Test func `a request that a leader has refused waits for the next one`() throws {
        var managers = try Managers()
        let former = try #require(managers.leader)
        let other = try #require(Managers.ids.first { $0 != former })
        // Asked, and refused before the leader has answered.
        let number = try #require(managers.machines[other]?.nextForward)
        managers.createConfig(1, through: other)
        managers.send(.peer(.refused(number: number), from: former), to: other)
        managers.run(for: .seconds(1))
        #expect(managers.answers.isEmpty)
        managers.send(.standDown, to: former)
        managers.run(for: .seconds(5))
        #expect(managers.answers.count == 1)
    }
}
