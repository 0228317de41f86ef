import Allocation
import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Who becomes a manager, and who may cease to be one.
@Suite struct RoleTests {
    /// Whether a node that consensus has just taken in answers its leader.
    private func answers(leaving: Bool, isMember: Bool) -> Bool {
        var setup = ClusterSetup()
        setup.isFounder = false
        var node = NodeMachine(
            nodeID: "n2", agentFacts: NodeHarness.facts, allocationFacts: .init(), codec: TableCodec(), seed: 1,
            setup: setup)
        let (now, time) = (Instant(nanoseconds: 1), Timestamp(nanoseconds: 1_800_000_000_000_000_000))
        let (leader, own) = (NodeMachine.memberID(of: "n1"), NodeMachine.memberID(of: "n2"))
        var state = RecoveredState()
        if isMember {
            let both = ClusterConfiguration(voters: [leader, own])
            state.entries = [Entry(term: 1, index: 1, kind: .configuration, payload: both.encoded())]
        }
        _ = node.receive(.recovered(state), at: now, time: time)
        if leaving { _ = node.receive(.leave, at: now, time: time) }
        let append = RaftMessage.Body.append(previousIndex: 0, previousTerm: 0, entries: [], commit: 0, round: 1)
        let message = RaftMessage(from: leader, to: own, term: 1, body: append)
        var effects = node.receive(.peer(.raft(message, epoch: 0), from: "n1"), at: now, time: time)
        for case .persist(let batch) in effects {
            effects += node.receive(.persisted(sequence: batch.sequence), at: now, time: time)
        }
        return effects.contains { if case .send(.raft, _) = $0 { true } else { false } }
    }

    @Test func `a node that was promoted on its way out never comes to vote`() {
        // The simulator's varied seed 702135: the leader, which had not heard the farewell, waited for its vote for ever.
        #expect(answers(leaving: false, isMember: false))
        #expect(!answers(leaving: true, isMember: false))
    }

    @Test func `a manager that leaves votes until it is none any more`() {
        #expect(answers(leaving: true, isMember: true))
    }

    @Test func `the last voter stays, however many were promoted that do not vote yet`() throws {
        // The simulator's varied seed 901325: the one that was promoted left before it voted.
        var node = NodeHarness()
        node.start()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "manager", address: "198.18.0.12")))
        let known = try #require(node.store.nodes["n1"])
        var spec = known.spec
        spec.role = "worker"
        guard case .failure(let error)? = node.request(.updateNode(id: "n1", version: known.version.index, spec))
        else { return #expect(Bool(false), "the only voter was demoted") }
        #expect(error.code == .failedPrecondition)
        #expect(error.message.contains("the other managers do not vote yet"))
        #expect(node.store.nodes["n1"]?.spec.role == "manager")
    }

    @Test func `a tenth manager is refused with advice, promoted or joining`() throws {
        var node = NodeHarness()
        node.start()
        for number in 2...9 {
            try node.demand(
                .joinSwarm(NodeJoin(nodeID: "n\(number)", role: "manager", address: "198.18.0.\(10 + number)")))
        }
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n10", role: "worker", address: "198.18.0.20")))
        let worker = try #require(node.store.nodes["n10"])
        var spec = worker.spec
        spec.role = "manager"
        let requests: [ControlRequest] = [
            .updateNode(id: "n10", version: worker.version.index, spec),
            .joinSwarm(NodeJoin(nodeID: "n11", role: "manager", address: "198.18.0.21")),
        ]
        for request in requests {
            guard case .failure(let error)? = node.request(request) else {
                Issue.record("a tenth manager was accepted")
                continue
            }
            #expect(error.code == .failedPrecondition)
            #expect(error.message.contains("a swarm has at most 9 managers: demote one first, or "))
        }
        #expect(node.store.nodes["n11"] == nil)
        // Those that are there say again where they are.
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n9", role: "manager", address: "198.18.0.99")))
    }

    @Test func `a leader that leaves lets nobody go whose place its own vote would take`() throws {
        var node = NodeHarness()
        node.start()
        for (id, role) in [("n2", "manager"), ("n3", "worker"), ("n4", "worker")] {
            try node.demand(.joinSwarm(NodeJoin(nodeID: id, role: role, address: "198.18.0.1\(id.dropFirst())")))
        }
        let manager = try #require(node.machine.manager)
        let all = ClusterConfiguration(voters: Set(["n1", "n2", "n3", "n4"].map { NodeMachine.memberID(of: $0) }))
        var view = ClusterView(nodeID: "n1", dead: [], left: [], configuration: all, isForced: false)
        #expect(manager.wantedVoters(node.store, view)?.count == 2)
        view.left = ["n1"]
        #expect(manager.wantedVoters(node.store, view) == nil)
    }

    @Test func `a dead manager goes before a new one comes, which may not be able to catch up`() throws {
        var node = NodeHarness()
        node.start()
        for (id, role) in [("n2", "manager"), ("n3", "manager"), ("n4", "worker")] {
            try node.demand(.joinSwarm(NodeJoin(nodeID: id, role: role, address: "198.18.0.1\(id.dropFirst())")))
        }
        var manager = try #require(node.machine.manager)
        // Only n1 has a session here: it is the new one, and n4 the one that was demoted.
        func wanted(_ voters: [String], dead: Set<ObjectID>, absent: Set<ObjectID> = []) -> Set<MemberID>? {
            let configuration = ClusterConfiguration(voters: Set(voters.map { NodeMachine.memberID(of: $0) }))
            return manager.wantedVoters(
                node.store,
                ClusterView(
                    nodeID: "n2", dead: dead, left: [], configuration: configuration, isForced: false, absent: absent))
        }
        func members(_ ids: String...) -> Set<MemberID> { Set(ids.map { NodeMachine.memberID(of: $0) }) }
        #expect(wanted(["n2", "n3", "n4"], dead: ["n4"]) == members("n2", "n3"))
        #expect(wanted(["n2", "n3"], dead: ["n4"]) == members("n1", "n2", "n3"))
        #expect(wanted(["n2", "n3", "n4"], dead: []) == members("n1", "n2", "n3"))
        // Nor does a change wait for a new manager whose daemon alone is away.
        #expect(wanted(["n2", "n3", "n4"], dead: [], absent: ["n1"]) == members("n2", "n3"))
        // Nor for one that was waited for in vain: what else is to change takes turns with it.
        manager.membershipsInVain = 1
        #expect(wanted(["n2", "n3", "n4"], dead: []) == members("n1", "n2", "n3"))
        manager.membershipsInVain = 2
        #expect(wanted(["n2", "n3", "n4"], dead: []) == members("n2", "n3"))
        #expect(wanted(["n2", "n3"], dead: []) == members("n1", "n2", "n3"))
    }

    @Test func `whether a node is a manager is its leader's word, and nobody's while it has no leader`() {
        // Its certificate is compared with this again and again, so that one refused request is made up for.
        var session = AgentSession(nodeID: "n2", epoch: 0, seed: 1, managers: ["n1"])
        let now = Instant(nanoseconds: 1)
        let claim = LeaderClaim(epoch: 0, term: 1, nodeID: "n1")
        let asked = session.receive(.leaderKnown(claim), at: now)
        #expect(session.isManager == nil, "what it remembers is not the leader's word")
        guard case .send(.open(let attempt, _, _, _), _)? = asked.first else { return #expect(Bool(false)) }
        var update = AssignmentUpdate(
            session: SessionID(leader: claim, number: 1), base: .held(attempt: attempt), version: 1,
            delta: AssignmentDelta(), managers: ["n1", "n2"])
        _ = session.receive(.received(.update(update), from: "n1"), at: now)
        #expect(session.isManager == true)
        (update.base, update.version, update.managers) = (.version(1), 2, ["n1"])
        _ = session.receive(.received(.update(update), from: "n1"), at: now)
        #expect(session.isManager == false)
        _ = session.receive(.leaderKnown(LeaderClaim(epoch: 0, term: 2, nodeID: "n3")), at: now)
        #expect(session.isManager == nil)
    }

    @Test func `who is no manager any more is not served, whatever its certificate says`() throws {
        var node = NodeHarness()
        node.start()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.12")))
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n3", role: "manager", address: "198.18.0.13")))
        let claim = try #require(node.machine.manager?.claim)
        for id in ["n2", "n3", "removed"] {
            let request = ControlRequest.createNetwork(NetworkSpec(name: "of-\(id)"))
            node.send(.peer(.request(number: 1, request, freshTokens: nil, leader: claim), from: id))
        }
        #expect(node.store.networks.named("of-n3") != nil, "it is promoted, whether or not it votes yet")
        #expect(node.store.networks.named("of-n2") == nil)
        #expect(node.store.networks.named("of-removed") == nil)
        let refused = node.sent.compactMap { sent -> ObjectID? in
            guard case .answer(_, .failure(let error)) = sent.message else { return nil }
            return error.code == .permissionDenied ? sent.node : nil
        }
        #expect(refused == ["n2", "removed"])
    }

    @Test func `a manager among others can certify itself by its snapshot alone`() throws {
        // All were off until their certificates had ended: none believed another, and none had the CA's key.
        var node = NodeHarness()
        node.start()
        var cluster = try #require(node.store.cluster)
        cluster.rootKey = "secret"
        node.send(.bootstrap(ticket: 2, [.update(.cluster(cluster))]))
        #expect(node.disk.snapshotIndex == 0, "who is alone agrees with itself on its whole log")
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "manager", address: "198.18.0.12")))
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        var state = node.disk
        state.configuration = ClusterConfiguration(voters: Set(["n1", "n2"].map { NodeMachine.memberID(of: $0) }))
        state.entries = []
        var again = NodeMachine(
            nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: .init(), codec: node.codec, seed: 2)
        _ = again.receive(.recovered(state), at: node.now, time: node.time)
        #expect(!again.isLeader)
        #expect(again.store.cluster?.rootKey == "secret")
        #expect(again.store.nodes["n1"]?.spec.role == "manager")
        // Another root needs another snapshot: an older one's certificates are not believed any more.
        let first = node.disk.snapshotIndex
        cluster = try #require(node.store.cluster)
        cluster.rootEpoch = 1
        node.send(.bootstrap(ticket: 3, [.update(.cluster(cluster))]))
        #expect(node.disk.snapshotIndex > first)
    }
}
