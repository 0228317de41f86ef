import Allocation
import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The state that a restore starts from, and how its manager and the surviving nodes find each other.
@Suite struct RestoredSwarmTests {
    /// A manager with two tasks, and a worker.
    private func swarm() throws -> NodeHarness {
        var node = NodeHarness()
        node.start()
        _ = try node.createService(NodeHarness.spec("web", replicas: 2))
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.12")))
        return node
    }

    private func restore(
        _ node: NodeHarness, epoch: UInt64 = 0, on id: ObjectID = "new", after age: Duration = .seconds(60)
    ) throws(SwarmError) -> RestoredSwarm {
        var manager = Node(id: id)
        manager.spec = NodeSpec(role: "manager")
        return try RestoredSwarm(
            node.store, epoch: epoch, term: node.machine.term, takenAt: node.time, manager: manager,
            at: node.time + age)
    }

    @Test func `the new node is the only manager, and services and tasks are unchanged`() throws {
        let node = try swarm()
        let restored = try restore(node)
        #expect(restored.store.nodes.sorted.map(\.spec.role) == ["worker", "worker", "manager"])
        #expect(restored.store.nodes["n1"]?.status.state == "unknown")
        #expect(restored.configuration.voters == [NodeMachine.memberID(of: "new")])
        #expect(restored.store.services.sorted == node.store.services.sorted)
        #expect(restored.store.tasks.sorted == node.store.tasks.sorted)
        #expect(restored.store.index > node.store.index + 1_000_000)
        #expect(restored.term > node.machine.term + 1000)
    }

    @Test func `a later restore outranks an earlier one, even from an older backup`() throws {
        let node = try swarm()
        let first = try restore(node)
        let second = try restore(node, epoch: first.epoch, after: .seconds(70))
        let third = try restore(node, after: .seconds(80))
        #expect(first.epoch < second.epoch && second.epoch < third.epoch)
        #expect(first.store.index < third.store.index)
        #expect(first.store.cluster?.rootEpoch ?? 0 < third.store.cluster?.rootEpoch ?? 0)
        // A clock that is far behind still raises the epoch.
        #expect(try restore(node, epoch: first.epoch, after: .seconds(-1_000_000)).epoch > first.epoch)
    }

    @Test func `an empty store, a counter out of range and a known node ID are refused`() throws {
        #expect(throws: SwarmError.self) { try restore(NodeHarness()) }
        let node = try swarm()
        #expect(throws: SwarmError.self) { try restore(node, epoch: .max) }
        #expect(throws: SwarmError.self) { try restore(node, on: "n2") }
    }

    @Test func `the leader of a new epoch announces itself until a node opens a session`() throws {
        var setup = ClusterSetup()
        setup.epoch = 7
        var node = NodeHarness(setup: setup)
        node.start()
        try node.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", address: "198.18.0.12")))
        let announcement = PeerMessage.toAgent(.leader(try #require(node.machine.manager?.claim)))
        node.advance(.seconds(100))
        node.sent = []
        node.advance(.seconds(20))
        #expect(node.sent.map(\.message) == [announcement, announcement])
        node.send(.peer(.toManager(.open(attempt: 1, held: [:])), from: "n2"))
        node.sent = []
        node.advance(.seconds(20))
        #expect(!node.sent.contains { $0.message == announcement })
    }

    @Test func `a former manager keeps its containers and reports what happened after the backup`() throws {
        var node = try swarm()
        let restored = try restore(node)
        let ended = try #require(node.store.tasks.sorted.first)
        node.exit(try #require(ended.status.containerStatus?.containerID), code: 3)
        let running = Set(node.containers.filter(\.value.isRunning).keys)
        #expect(running.count == 1)

        let claim = LeaderClaim(epoch: restored.epoch, term: restored.term, nodeID: "new")
        var dispatcher = Dispatcher(claim: claim, at: node.now)
        _ = dispatcher.follow(restored.store, managers: ["new"], at: node.now)
        var reported: [ObjectID: TaskStatus] = [:]
        node.sent = []
        node.send(.peer(.toAgent(.leader(claim)), from: "new"))
        while !node.sent.isEmpty {
            guard case (.toManager(let message), "new") = node.sent.removeFirst() else { continue }
            var outcome = dispatcher.receive(message, from: "n1", restored.store, at: node.now)
            if let round = dispatcher.beginRound(restored.store, at: node.now) {
                outcome.messages += dispatcher.finishRound(round.run(), at: node.now)
            }
            reported.merge(outcome.statuses) { _, newer in newer }
            for reply in outcome.messages { node.send(.peer(.toAgent(reply.message), from: "new")) }
        }
        #expect(!node.machine.isManager)
        #expect(node.machine.session.session?.leader == claim)
        #expect(Set(node.containers.filter(\.value.isRunning).keys) == running)
        #expect(reported[ended.id]?.state == .failed)
    }

    @Test func `a manager that restarts without a quorum captures its whole log`() throws {
        let node = try swarm()
        var state = node.disk
        state.configuration = ClusterConfiguration(voters: Set(["n1", "n2"].map(NodeMachine.memberID)))
        var alone = NodeMachine(
            nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: .init(), codec: node.codec, seed: 2)
        _ = alone.receive(.recovered(state), at: node.now, time: node.time)
        #expect(alone.store.services.isEmpty)
        #expect(StoreImage(try alone.capture.newestStore(codec: node.codec)) == StoreImage(node.store))
    }
}
