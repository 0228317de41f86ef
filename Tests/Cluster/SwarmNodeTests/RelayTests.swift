import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// An agent that does not reach its leader speaks to it through another manager, which vouches for it.
@Suite struct RelayTests {
    /// A leader that knows another manager, n2, and three workers.
    private func cluster() throws -> NodeHarness {
        var leader = NodeHarness()
        leader.start()
        for (id, role) in [("n2", "manager"), ("n3", "worker"), ("n4", "worker"), ("n5", "worker")] {
            try leader.demand(.joinSwarm(NodeJoin(nodeID: id, role: role, address: "198.18.0.1\(id.dropFirst())")))
        }
        return leader
    }

    /// Assignments for n3, and to whom they went.
    private func updates(by leader: NodeHarness) -> [(update: AssignmentUpdate, node: ObjectID)] {
        leader.sent.compactMap { sent -> (update: AssignmentUpdate, node: ObjectID)? in
            switch sent.message {
            case .relayToAgent(.update(let update), of: "n3"): (update: update, node: sent.node)
            case .toAgent(.update(let update)) where sent.node == "n3": (update: update, node: sent.node)
            default: nil
            }
        }
    }

    @Test func `a manager speaks for other nodes, and a worker for itself alone`() throws {
        var leader = try cluster()
        func ways() -> [ObjectID] { updates(by: leader).map { $0.node } }
        leader.send(.peer(.relayToLeader(.open(attempt: 1, held: [:]), of: "n3"), from: "n4"))
        #expect(ways() == [])
        leader.send(.peer(.relayToLeader(.open(attempt: 1, held: [:]), of: "n3"), from: "n2"))
        #expect(Set(ways()) == ["n2"])
        #expect(leader.store.nodes["n3"]?.status.state == "ready")
        leader.send(.peer(.toManager(.open(attempt: 2, held: [:])), from: "n3"))
        #expect(ways().last == "n3", "the way is free again")
    }

    @Test func `a leader goes on to speak to a node itself until two beats have come through others alone`() throws {
        var leader = try cluster()
        leader.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n3"))
        let session = try #require(updates(by: leader).last?.update.session)
        let beat = AgentMessage.beat(session, version: .max)
        // It was slow for a second: now both copies are there, the one that came the longer way last.
        leader.advance(.seconds(2))
        leader.send(.peer(.toManager(beat), from: "n3"))
        leader.send(.peer(.relayToLeader(beat, of: "n3"), from: "n2"))
        try leader.demand(.removeNode(id: "n4", force: true))
        let first = updates(by: leader).last { $0.update.removed == ["n4"] }
        #expect(first?.node == "n3")
        leader.advance(.seconds(2))
        leader.send(.peer(.relayToLeader(beat, of: "n3"), from: "n2"))
        try leader.demand(.removeNode(id: "n5", force: true))
        let second = updates(by: leader).last { $0.update.removed == ["n5"] }
        #expect(second?.node == "n2")
    }

    /// A manager that follows `m1`.
    private func follower() throws -> (node: NodeHarness, leader: LeaderClaim) {
        var setup = ClusterSetup()
        setup.isFounder = false
        var node = NodeHarness(setup: setup)
        let (own, other) = (NodeMachine.memberID(of: "n1"), NodeMachine.memberID(of: "m1"))
        let both = ClusterConfiguration(voters: [own, other])
        node.disk.entries = [Entry(term: 1, index: 1, kind: .configuration, payload: both.encoded())]
        node.start(initialize: false)
        let append = RaftMessage.Body.append(previousIndex: 0, previousTerm: 0, entries: [], commit: 0, round: 1)
        node.send(.peer(.raft(RaftMessage(from: other, to: own, term: 1, body: append), epoch: 0), from: "m1"))
        let attempts = node.sent.compactMap { sent -> UInt64? in
            guard case .toManager(.open(let attempt, _, _, _)) = sent.message, sent.node == "m1" else { return nil }
            return attempt
        }
        let claim = LeaderClaim(epoch: 0, term: 1, nodeID: "m1")
        let update = AssignmentUpdate(
            session: SessionID(leader: claim, number: 1), base: .held(attempt: try #require(attempts.last)),
            version: 1, delta: AssignmentDelta(), managers: ["m1", "n1"])
        node.send(.peer(.toAgent(.update(update)), from: "m1"))
        return (node, claim)
    }

    @Test func `a manager passes on what is for the leader that it follows, and only once`() throws {
        let made = try follower()
        let leader = made.leader
        var node = made.node
        func last() -> (message: PeerMessage, node: ObjectID)? { node.sent.last }
        let beat = AgentMessage.beat(SessionID(leader: leader, number: 7), version: 3)
        for message in [beat, .open(attempt: 5, held: [:], unanswered: leader)] {
            node.send(.peer(.toManager(message), from: "w1"))
            #expect(last()?.message == .relayToLeader(message, of: "w1"))
            #expect(last()?.node == "m1")
        }
        node.send(.peer(.toManager(.open(attempt: 6, held: [:])), from: "w1"))
        #expect(last()?.message == .toAgent(.notLeader(leader)))
        let count = node.sent.count
        node.send(.peer(.relayToLeader(beat, of: "w1"), from: "m1"))
        node.send(.peer(.relayToAgent(.beatAnswered(SessionID(leader: leader, number: 7)), of: "w1"), from: "w2"))
        #expect(node.sent.count == count)
        node.send(.peer(.relayToAgent(.beatAnswered(SessionID(leader: leader, number: 7)), of: "w1"), from: "m1"))
        #expect(last()?.message == .toAgent(.beatAnswered(SessionID(leader: leader, number: 7))))
        #expect(last()?.node == "w1")
    }
}
