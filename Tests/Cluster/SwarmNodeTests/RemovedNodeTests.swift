import Consensus
import Dispatching
import Membership
import Overlay
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Nodes that were removed and go on: their certificates, and the gossip's keys, outlast that.
@Suite struct RemovedNodeTests {
    private func contact(_ number: Int) -> Contact {
        let host = "198.18.0.1\(number)"
        return Contact(
            address: PeerAddress(host: host, port: 7946), metadata: MemberMetadata(role: .worker, addresses: [host]))
    }

    /// A leader that has gossiped with a worker.
    private func pair() throws -> NodeHarness {
        var setup = ClusterSetup()
        setup.gossip = ClusterSetup.Gossip(contact: contact(1), incarnation: 1)
        var facts = NodeHarness.facts
        facts.dataPathAddress = IPv4Address("198.18.0.11")
        var node = NodeHarness(setup: setup, facts: facts)
        node.start()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.12")))
        node.send(.gossip(.join(seeds: [])))
        gossip(with: &node)
        return node
    }

    private func gossip(with node: inout NodeHarness) {
        let other = Member(id: "n2", contact: contact(2), incarnation: 1, status: .alive)
        node.send(.gossip(.exchangeRequested(ticket: 1, StateExchange(from: "n2", members: [other]))))
    }

    @Test func `a removed node that keeps gossiping has no tunnel any more`() throws {
        var node = try pair()
        #expect(node.machine.agent.peers["n2"] == IPv4Address("198.18.0.12"))
        try node.demand(.removeNode(id: "n2", force: true))
        #expect(node.machine.agent.peers.isEmpty)
        gossip(with: &node)
        #expect(node.machine.gossip?.member("n2")?.isPresent == true)
        #expect(node.machine.agent.peers.isEmpty)
    }

    @Test func `gossip does not take in a removed node that a peer still remembers`() throws {
        var node = try pair()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n3", role: "worker", address: "198.18.0.13")))
        try node.demand(.removeNode(id: "n3", force: true))
        invent(["n3"], at: contact(3), with: &node)
        #expect(node.machine.gossip?.member("n3") == nil)
        #expect(node.machine.gossip?.strangers.isEmpty == true)
    }

    @Test func `nothing is kept about a removed node that gossip has forgotten`() throws {
        var node = try pair()
        for id in ["n3", "n4"] {
            try node.demand(.joinSwarm(NodeJoin(nodeID: id, role: "worker", address: "198.18.0.13")))
            node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: id))
            _ = node.machine.lost(id, hasLeft: true, at: .zero, .zero)
            node.machine.nodeIDs[NodeMachine.memberID(of: id)] = id
        }
        try node.demand(.removeNode(id: "n3", force: true))
        #expect(node.machine.deadNodes == ["n4"] && node.machine.leftNodes == ["n4"])
        #expect(Set(node.machine.nodeIDs.values) == ["n1", "n2", "n4"])
    }

    /// One datagram in which n2 tells of members that nobody else knows.
    private func invent(_ names: [String], at contact: Contact, with node: inout NodeHarness) {
        let claims = names.map { Claim(subject: $0, incarnation: 1, content: .alive(contact)) }
        let datagram = GossipDatagram(from: "n2", body: .gossip, claims: claims)
        node.send(.gossip(.received(datagram, from: self.contact(2).address)))
    }

    @Test func `who is made up by somebody is no member, and the leader knows of it`() throws {
        var node = try pair()
        let known = try #require(IPv4Address("198.18.0.12"))
        #expect(node.networking.tunnel?.peers == [known])
        #expect(node.machine.inventedMembers.isEmpty)
        invent(["ghost"], at: contact(6), with: &node)
        #expect(node.machine.gossip?.member("ghost") == nil)
        #expect(node.networking.tunnel?.peers == [known])
        #expect(node.machine.inventedMembers.map(\.id) == ["ghost"])
    }

    @Test func `managers that somebody has made up are turned to by nobody`() throws {
        var node = try pair()
        var ghost = contact(6)
        ghost.metadata.role = .manager
        invent((10..<74).map { "a\($0)" }, at: ghost, with: &node)
        #expect(node.machine.likelyPeers.map(\.id) == ["n2"])
    }

    @Test func `gossip of a new node may be faster than the leader's word of it`() throws {
        var node = try pair()
        invent(["n3"], at: contact(3), with: &node)
        #expect(node.machine.gossip?.member("n3") == nil)
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n3", role: "worker", address: "198.18.0.13")))
        #expect(node.machine.gossip?.member("n3")?.isPresent == true)
        #expect(node.machine.inventedMembers.isEmpty)
    }

    @Test func `what a node says of itself after its removal does not bring it back`() throws {
        var node = try pair()
        let announcement = ControlRequest.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.22"))
        try node.demand(announcement)
        #expect(node.store.nodes["n2"]?.status.addr == "198.18.0.22")
        try node.demand(.removeNode(id: "n2", force: true))
        let answer = node.request(announcement)
        #expect(answer == .failure(SwarmError(.permissionDenied, "")))
        #expect(node.store.nodes["n2"] == nil)
    }

    @Test func `a removed node is not heard as a manager, whatever its certificate says, and is told why`() throws {
        var node = try pair()
        try node.demand(.removeNode(id: "n2", force: true))
        let term = node.machine.term
        let append = RaftMessage.Body.append(previousIndex: 0, previousTerm: 0, entries: [], commit: 0, round: 1)
        let message = RaftMessage(
            from: NodeMachine.memberID(of: "n2"), to: NodeMachine.memberID(of: "n1"), term: term + 9, body: append)
        node.send(.peer(.raft(message, epoch: 0), from: "n2"))
        node.send(.peer(.toAgent(.leader(LeaderClaim(epoch: 7, term: 1, nodeID: "n2"))), from: "n2"))
        #expect(node.machine.isLeader)
        #expect(node.machine.term == term)
        #expect(node.machine.epoch == 0)
        #expect(node.machine.unheard == ["n2": 2])
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        let last = try #require(node.sent.last)
        guard case .toAgent(.nodeUnknown) = last.message, last.node == "n2" else {
            Issue.record("it was told \(last)")
            return
        }
        // Neither does a restart make it a member again.
        node.restart()
        #expect(node.machine.isExpelled("n2"))
    }

    @Test func `a manager from before the cluster was made anew hears who leads the new one`() throws {
        var setup = ClusterSetup()
        setup.epoch = 2
        var node = NodeHarness(setup: setup)
        node.start()
        let append = RaftMessage(
            from: NodeMachine.memberID(of: "n2"), to: NodeMachine.memberID(of: "n1"), term: 9,
            body: .append(previousIndex: 0, previousTerm: 0, entries: [], commit: 0, round: 1))
        node.send(.peer(.raft(append, epoch: 1), from: "n2"))
        let last = try #require(node.sent.last)
        guard case .toAgent(.leader(let claim)) = last.message else {
            Issue.record("it was told \(last)")
            return
        }
        #expect(last.node == "n2" && claim.epoch == 2 && claim.nodeID == "n1")
    }
}
