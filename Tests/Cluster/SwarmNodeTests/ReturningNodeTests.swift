import Dispatching
import Membership
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// A worker that was cut off comes back when its tasks run elsewhere: how long the old ones stay.
@Suite struct ReturningNodeTests {
    /// A worker whose only manager the test plays, and another worker.
    private struct Worker {
        var node: NodeHarness
        /// What the task's service states.
        var stopGracePeriod: Int64?
        var mounts: [Mount]?
        /// Whom managers have let in.
        var admitted: [ObjectID] = []
        private let manager: Contact
        private let claim = LeaderClaim(epoch: 0, term: 3, nodeID: "m1")
        private var sessions: UInt64 = 0

        init() {
            func contact(_ number: Int, _ role: MemberMetadata.Role) -> Contact {
                let host = "198.18.0.1\(number)"
                return Contact(
                    address: PeerAddress(host: host, port: 7946),
                    metadata: MemberMetadata(role: role, addresses: [host]))
            }
            manager = contact(2, .manager)
            var setup = ClusterSetup()
            (setup.isFounder, setup.managers) = (false, ["m1"])
            setup.gossip = ClusterSetup.Gossip(contact: contact(1, .worker), incarnation: 1)
            node = NodeHarness(setup: setup)
            node.start(initialize: false)
            node.send(.gossip(.join(seeds: [])))
            let other = Member(id: "m1", contact: manager, incarnation: 1, status: .alive)
            node.send(.gossip(.exchangeRequested(ticket: 1, StateExchange(from: "m1", members: [other]))))
            node.advance(.milliseconds(100))
        }

        var running: Int { node.containers.values.filter(\.isRunning).count }

        /// The manager answers the last question for a session, which must have come after `count` messages.
        mutating func open(desired: TaskState, isAbandoned: Bool? = nil, after count: Int = 0) {
            var attempts: [UInt64] = []
            for case (.toManager(.open(let attempt, _, _, _)), "m1") in node.sent.dropFirst(count) {
                attempts.append(attempt)
            }
            guard let attempt = attempts.last else {
                Issue.record("the manager was not asked")
                return
            }
            sessions += 1
            let delta = AssignmentDelta(changed: [task(desired: desired, isAbandoned: isAbandoned)])
            tell(delta, base: .held(attempt: attempt), version: 1)
        }

        /// By default the first change in the session that is open.
        mutating func tell(_ delta: AssignmentDelta, base: AssignmentUpdate.Base = .version(1), version: UInt64 = 2) {
            let update = AssignmentUpdate(
                session: SessionID(leader: claim, number: sessions), base: base, version: version, delta: delta,
                managers: ["m1"], admitted: admitted)
            node.send(.peer(.toAgent(.update(update)), from: "m1"))
        }

        func task(desired: TaskState, isAbandoned: Bool?) -> AssignmentItem {
            var task = SwarmTask(id: "t1", slot: 1, nodeID: "n1", desiredState: desired)
            (task.status.state, task.isAbandoned) = (.assigned, isAbandoned)
            task.spec.containerSpec = ContainerSpec(image: "busybox", stopGracePeriod: stopGracePeriod)
            task.spec.containerSpec?.mounts = mounts
            task.networksAttachments = [
                NetworkAttachment(
                    network: AttachedNetwork(id: "app", spec: NetworkSpec(name: "app")),
                    addresses: [IPv4Subnet(IPv4Address(10 << 24 | 9), prefixLength: 24)])
            ]
            return .task(task)
        }

        /// The first datagram that gets through says that the manager lives.
        mutating func hearManager() {
            let claim = Claim(subject: "m1", incarnation: 9, content: .alive(manager))
            let datagram = GossipDatagram(from: "m1", body: .gossip, claims: [claim])
            node.send(.gossip(.received(datagram, from: manager.address)))
        }

        /// Another worker, behind the same switch.
        mutating func hearNeighbour() {
            let address = PeerAddress(host: "198.18.0.13", port: 7946)
            let metadata = MemberMetadata(role: .worker, addresses: [address.host])
            let contact = Contact(address: address, metadata: metadata)
            let claim = Claim(subject: "w2", incarnation: 1, content: .alive(contact))
            let datagram = GossipDatagram(from: "w2", body: .gossip, claims: [claim])
            node.send(.gossip(.received(datagram, from: address)))
        }
    }

    @Test(arguments: [false, true])
    func `tasks that were replaced while their node was cut off stop at the first word from a manager`(
        hasNeighbour: Bool
    ) {
        var worker = Worker()
        worker.open(desired: .running)
        #expect(worker.running == 1)
        for _ in 0..<120 {
            if hasNeighbour { worker.hearNeighbour() }
            worker.node.advance(.milliseconds(500))
        }
        #expect(worker.node.machine.deadNodes == ["m1"])
        #expect(worker.running == 1, "nobody has said that it was replaced")
        let sent = worker.node.sent.count
        // A second's work for the kernel, while all others come back to names and balancers.
        worker.node.isNetworkStuck = true
        worker.hearManager()
        worker.node.advance(.milliseconds(10))
        worker.open(desired: .shutdown, isAbandoned: true, after: sent)
        worker.node.advance(.milliseconds(10))
        #expect(worker.running == 0, "the others know for long that it takes nothing more")
    }

    @Test(
        arguments: [
            (nil, nil, .milliseconds(100)), (30_000_000_000, nil, .seconds(30)),
            (nil, [Mount(type: "volume", source: "data", target: "/data")], .seconds(10)),
        ] as [(Int64?, [Mount]?, Duration)])
    func `a replaced task that ignores its stop signal ends soon, unless it has files or a grace period of its own`(
        stated: Int64?, mounts: [Mount]?, granted: Duration
    ) {
        var worker = Worker()
        (worker.stopGracePeriod, worker.mounts) = (stated, mounts)
        worker.open(desired: .running)
        worker.node.advance(.seconds(60))
        let sent = worker.node.sent.count
        worker.hearManager()
        worker.node.advance(.milliseconds(10))
        worker.open(desired: .shutdown, isAbandoned: true, after: sent)
        worker.node.advance(.milliseconds(10))
        #expect(worker.node.gracePeriods == [granted])
    }

    @Test func `a cut too short for the node to notice ends its replaced tasks as soon as a long one`() {
        var worker = Worker()
        worker.open(desired: .running)
        worker.node.advance(.seconds(2))
        worker.tell(AssignmentDelta(changed: [worker.task(desired: .shutdown, isAbandoned: true)]))
        worker.node.advance(.milliseconds(10))
        #expect(worker.node.gracePeriods == [.milliseconds(100)])
    }

    @Test(
        arguments: [(nil, [.seconds(10), .milliseconds(100)]), (30_000_000_000, [.seconds(30)])]
            as [(Int64?, [Duration])])
    func `a task that was stopping when its node was cut off has no more time than one that ran`(
        stated: Int64?, granted: [Duration]
    ) {
        var worker = Worker()
        (worker.stopGracePeriod, worker.node.ignoresStopSignals) = (stated, true)
        worker.open(desired: .running)
        worker.tell(AssignmentDelta(changed: [worker.task(desired: .shutdown, isAbandoned: nil)]))
        worker.node.advance(.seconds(2))
        let abandoned = AssignmentDelta(changed: [worker.task(desired: .shutdown, isAbandoned: true)])
        for version: UInt64 in 2...3 {
            worker.tell(abandoned, base: .version(version), version: version + 1)
            worker.node.advance(.milliseconds(10))
            #expect(worker.node.gracePeriods == granted)
        }
    }

    @Test func `a task that managers have forgotten ends as one that they have replaced`() {
        var worker = Worker()
        worker.open(desired: .running)
        worker.tell(AssignmentDelta(removed: [.task("t1")]))
        worker.node.advance(.milliseconds(10))
        #expect(worker.node.gracePeriods == [.milliseconds(100)])
    }

    @Test func `when it was the managers that were away, a task has its time and the others hear of its end first`() {
        var worker = Worker()
        worker.open(desired: .running)
        worker.node.advance(.seconds(60))
        let sent = worker.node.sent.count
        worker.hearManager()
        worker.node.advance(.milliseconds(10))
        worker.open(desired: .shutdown, after: sent)
        worker.node.advance(.milliseconds(10))
        #expect(worker.running == 1)
        worker.node.advance(DrainSettings.leaderTimeout)
        #expect(worker.running == 0)
        #expect(worker.node.gracePeriods == [.seconds(10)])
    }

    @Test func `the machine of a node that is no member any more is left in peace`() {
        var worker = Worker()
        worker.node.answeringHosts = ["w2"]
        worker.hearNeighbour()
        worker.node.advance(.seconds(5))
        #expect(worker.node.machine.hosts["w2"] != nil)
        worker.admitted = ["n1", "m1"]
        worker.open(desired: .running)
        #expect(worker.node.machine.hosts["w2"] == nil)
    }
}
