import Allocation
import Consensus
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// What a node believes of a member that fell silent, by what that member's machine says.
@Suite struct HostWatchTests {
    private static func contact(_ number: Int) -> Contact {
        Contact(
            address: PeerAddress(host: "192.0.2.\(number)", port: 7946), metadata: MemberMetadata(role: .worker))
    }

    /// A leader that has heard `n2` once; the machine there answers, and its daemon does not.
    private static func leader() throws -> NodeHarness {
        var setup = ClusterSetup()
        setup.gossip = ClusterSetup.Gossip(contact: contact(1), incarnation: 1)
        var node = NodeHarness(setup: setup)
        node.answeringHosts = ["n2"]
        node.start()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "192.0.2.2")))
        node.send(.gossip(.join(seeds: [])))
        let other = Member(id: "n2", contact: contact(2), incarnation: 1, status: .alive)
        node.send(.gossip(.exchangeRequested(ticket: 1, StateExchange(from: "n2", members: [other]))))
        return node
    }

    private struct Pair {
        var node: NodeMachine
        var now = Instant(nanoseconds: 1_000_000_000)
        var time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        var isMachineThere = true
        /// When questions that nothing answers are given up.
        var silences: [Instant] = []

        init() {
            var setup = ClusterSetup()
            setup.gossip = ClusterSetup.Gossip(contact: HostWatchTests.contact(1), incarnation: 1)
            node = NodeMachine(
                nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: .init(), codec: TableCodec(),
                seed: 1,
                setup: setup)
            step(.recovered(.init()))
            step(.gossip(.join(seeds: [])))
            let other = Member(id: "n2", contact: HostWatchTests.contact(2), incarnation: 1, status: .alive)
            step(.gossip(.exchangeRequested(ticket: 1, StateExchange(from: "n2", members: [other]))))
        }

        mutating func step(_ event: NodeEvent) {
            for effect in node.receive(event, at: now, time: time) {
                guard case .askHost(let id, _) = effect else { continue }
                if isMachineThere {
                step(.hostProbed(id, .accepted))
            } else {
                silences.append(now + NodeMachine.hostAnswerMax)
            }
            }
        }

        /// The member says nothing for so long.
        mutating func pass(_ duration: Duration) {
            let end = now + duration
            while true {
                let wait = node.nextDeadline(now: now, time: time) ?? duration
                let next = min(now + max(wait, .milliseconds(1)), max(silences.first ?? end, now))
                guard next < end else { break }
                (now, time) = (next, time + (next - now))
                if silences.first.map({ $0 <= now }) == true {
                    silences.removeFirst()
                    step(.hostProbed("n2", .silent))
                } else {
                    step(.deadlineReached)
                }
            }
            (now, time) = (end, time + (end - now))
        }
    }

    @Test func `a machine that is gone is noticed in two seconds`() {
        var pair = Pair()
        pair.isMachineThere = false
        pair.pass(.seconds(2))
        #expect(pair.node.deadNodes == ["n2"])
    }

    @Test func `a daemon that is away costs its node nothing while the machine answers`() {
        var pair = Pair()
        pair.pass(.seconds(20))
        #expect(pair.node.deadNodes == [])
        #expect(pair.node.absentNodes == ["n2"], "it is known to be away")
        pair.isMachineThere = false
        pair.pass(.milliseconds(1300))
        #expect(pair.node.deadNodes == ["n2"], "now the machine is gone, too")
    }

    @Test func `answers that a busy machine hears late are no silence`() {
        // Fifteen nodes on two cores: questions were asked in time, and for a second nobody read the answers.
        var pair = Pair()
        pair.pass(.seconds(20))
        pair.isMachineThere = false
        pair.pass(.milliseconds(400))
        pair.silences = []
        pair.now = pair.now + .seconds(2)
        pair.step(.deadlineReached)
        #expect(pair.node.deadNodes == [])
        pair.isMachineThere = true
        pair.pass(.seconds(2))
        #expect(pair.node.absentNodes == ["n2"])
    }

    @Test func `a member that others have given up is lost here once its machine was asked`() {
        var pair = Pair()
        let dead = Member(id: "n2", contact: Self.contact(2), incarnation: 1, status: .dead)
        #expect(pair.node.givenUp(dead, at: pair.now, pair.time).count == 1)
        #expect(pair.node.deadNodes == [] && pair.node.absentNodes == ["n2"])
        pair.step(.hostProbed("n2", .silent))
        #expect(pair.node.deadNodes == [], "one question may have been lost on its way")
        pair.step(.hostProbed("n2", .silent))
        #expect(pair.node.deadNodes == ["n2"])
    }

    @Test func `a machine that answered before one question was lost is there`() {
        // The loser's verdict is read late, behind a stall: the answer of the next question is old by then.
        var pair = Pair()
        pair.pass(.seconds(20))
        pair.now = pair.now + NodeMachine.hostAnswerMax * 2
        pair.step(.hostProbed("n2", .silent))
        #expect(pair.node.deadNodes == [])
    }

    @Test func `a daemon that stays away is given up when a leader had the time to replace its tasks`() throws {
        var node = try Self.leader()
        node.advance(.seconds(30))
        #expect(node.machine.absentNodes == ["n2"])
        node.advance(NodeMachine.hostPatience)
        #expect(node.machine.deadNodes == ["n2"])
        #expect(node.machine.hosts.isEmpty, "nobody asks for ever")
    }

    @Test func `while nobody leads, a machine keeps its tasks for as long as it answers`() {
        // All managers were stopped for 90 s: the workers dropped the healthy tasks beside them, which nobody replaced.
        var pair = Pair()
        pair.pass(NodeMachine.hostPatience * 3)
        #expect(pair.node.deadNodes == [])
        pair.isMachineThere = false
        pair.pass(.milliseconds(1300))
        #expect(pair.node.deadNodes == ["n2"])
    }

    @Test func `a node whose daemon does not answer is not promoted`() throws {
        var node = try Self.leader()
        node.advance(.seconds(5))
        let worker = try #require(node.store.nodes["n2"])
        #expect(worker.status.state != "down", "its tasks are not given up yet")
        var spec = worker.spec
        spec.role = "manager"
        guard case .failure(let error)? = node.request(.updateNode(id: "n2", version: worker.version.index, spec))
        else {
            Issue.record("a node that cannot vote was promoted")
            return
        }
        #expect(error.code == .failedPrecondition)
        #expect(error.message.contains("node n2 does not answer and can't be promoted: "))
    }

    @Test func `a node that was held for dead is shown at once how far its stream has got`() throws {
        var node = try Self.leader()
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        node.answeringHosts = []
        node.advance(.seconds(5))
        #expect(node.machine.deadNodes == ["n2"])
        let sent = node.sent.count
        let back = Claim(subject: "n2", incarnation: 9, content: .alive(Self.contact(2)))
        let datagram = GossipDatagram(from: "n2", body: .gossip, claims: [back])
        node.send(.gossip(.received(datagram, from: Self.contact(2).address)))
        var deltas: [AssignmentDelta] = []
        for case (.toAgent(.update(let update)), "n2") in node.sent.dropFirst(sent) { deltas.append(update.delta) }
        #expect(deltas == [AssignmentDelta()])
    }

    @Test func `a daemon that comes back is watched no more`() {
        var pair = Pair()
        pair.pass(.seconds(5))
        let address = PeerAddress(host: "192.0.2.2", port: 7946)
        let contact = Contact(address: address, metadata: MemberMetadata(role: .worker))
        let back = Claim(subject: "n2", incarnation: 9, content: .alive(contact))
        pair.step(
            .gossip(.received(GossipDatagram(from: "n2", body: .gossip, claims: [back]), from: address)))
        #expect(pair.node.absentNodes == [])
        #expect(pair.node.deadNodes == [])
    }
}
