import Consensus
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The swarm's feature level follows its nodes, and keeps out those that could not read its state.
@Suite struct FeatureLevelTests {
    private var leader = NodeHarness()

    init() { leader.start() }

    private static func join(_ id: ObjectID, _ level: FeatureLevel, role: String = "worker") -> ControlRequest {
        var description = NodeDescription(hostname: "host-\(id)")
        description.featureLevel = level
        return .joinSwarm(NodeJoin(nodeID: id, role: role, description: description, address: "198.18.0.12"))
    }

    private mutating func restart(_ id: ObjectID, at level: FeatureLevel) {
        leader.send(.peer(.toManager(.open(attempt: UInt64(leader.sent.count), held: [:], level: level)), from: id))
    }

    private mutating func refusal(_ request: ControlRequest) throws -> String {
        let result = leader.request(request)
        let error = try #require(throws: SwarmError.self) { try result?.get() }
        #expect(error.code == .failedPrecondition)
        return error.message
    }

    /// Stores a node, or a level in use, as another release would have.
    private mutating func store(_ id: ObjectID, at level: FeatureLevel) {
        var node = Node(id: id, spec: NodeSpec(role: "worker", availability: "active"))
        node.description.featureLevel = level
        leader.send(.bootstrap(ticket: 2, [.create(.node(node))]))
    }

    private mutating func store(inUse level: UInt32) throws {
        let record = try #require(try leader.store.recording(FeatureUse(level: FeatureLevel(rawValue: level))))
        leader.send(.bootstrap(ticket: 3, [record]))
    }

    @Test mutating func `a new swarm is at the newest level at once, and records the floor`() throws {
        #expect(leader.store.featureLevel == .newest && leader.store.featureUse?.level == .floor)
    }

    @Test mutating func `a new leader records the floor before it serves a request`() throws {
        try store(inUse: 4)
        leader.restart()
        #expect(leader.store.featureUse?.level == .floor)
    }

    @Test mutating func `the confirmation is refused, naming the nodes, until the last one is upgraded`() throws {
        for id in ["n2", "n3"] { try leader.demand(Self.join(id, .floor)) }
        let confirm = try LeaderCommand.confirmLevel.request()
        #expect(try refusal(confirm).hasSuffix("remove them from the swarm: host-n2 (n2), host-n3 (n3)"))
        restart("n2", at: .newest)
        #expect(try refusal(confirm).hasSuffix("swarm: host-n3 (n3)") && leader.store.featureLevel == .floor)
        restart("n3", at: .newest)
        #expect(leader.store.featureLevel == .newest)
        try leader.demand(confirm)
    }

    @Test mutating func `a node that is down counts with its last level until it is removed`() throws {
        try leader.demand(Self.join("n2", .floor))
        leader.advance(.seconds(90))
        leader.restart()
        #expect(try refusal(LeaderCommand.confirmLevel.request()).hasSuffix("swarm: host-n2 (n2, down)"))
        try leader.demand(.removeNode(id: "n2", force: true))
        #expect(leader.store.featureLevel == .newest)
    }

    @Test mutating func `a downgrade lowers the level, and the next rise looks at the swarm again`() throws {
        try leader.demand(Self.join("n2", .newest))
        restart("n2", at: .floor)
        #expect(leader.store.featureLevel == .floor && leader.store.nodes["n2"]?.status.state == "ready")
        var description = NodeDescription()
        description.heldUserChains = ["iptables-nft"]
        try leader.demand(.joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "")))
        restart("n2", at: .newest)
        #expect(leader.store.featureLevel == .floor)
        try leader.demand(LeaderCommand.confirmLevel.request())
        #expect(leader.store.featureLevel == .newest)
    }

    @Test(arguments: [FeatureLevel.unreported, FeatureLevel(rawValue: 16)])
    mutating func `a node below the floor cannot join, and gets no assignment`(level: FeatureLevel) throws {
        #expect(try refusal(Self.join("n3", level)).hasSuffix("supports level \(level): " + FeatureLevel.wayForward))
        store("n2", at: level)
        leader.sent = []
        restart("n2", at: level)
        _ = try leader.createService(NodeHarness.spec("web"))
        #expect(leader.sent.isEmpty && leader.store.nodes["n2"]?.status.state == "down")
        #expect(leader.store.nodes["n2"]?.status.message?.hasSuffix(FeatureLevel.wayForward) == true)
        restart("n2", at: .newest)
        #expect(leader.store.nodes["n2"]?.status.state == "ready" && leader.store.featureLevel == .newest)
    }

    @Test mutating func `a stored level below the floor cuts a node off only if gossip agrees`() throws {
        for id in ["n2", "n3", "n4"] { store(id, at: FeatureLevel(rawValue: 16)) }
        let members = [("n1", 16), ("n2", 16), ("n3", 18)].map { id, level in
            var metadata = MemberMetadata(role: .manager, version: "0.4.0")
            metadata.advertise(FeatureLevel(rawValue: UInt32(level)))
            return Member(
                id: id, contact: Contact(address: PeerAddress(host: id, port: 1), metadata: metadata), incarnation: 1,
                status: .alive)
        }
        var levels = NodeLevels()
        levels.noteOldNodes(among: members, leader.store)
        #expect(leader.store.nodes.ids.filter { levels.check($0, in: leader.store) } == ["n2"])
    }

    @Test mutating func `a manager stops at state above its level, in the log or in a snapshot`() throws {
        try store(inUse: FeatureLevel.newest.rawValue)
        var snapshot = RecoveredState()
        (snapshot.snapshot, snapshot.snapshotIndex) = (leader.codec.encode(leader.store), leader.store.index)
        var setup = ClusterSetup()
        setup.featureLevel = .floor
        for disk in [leader.disk, snapshot] {
            var machine = NodeMachine(
                nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: leader.machine.facts,
                codec: leader.codec, seed: 1, setup: setup)
            var effects = machine.receive(.recovered(disk), at: leader.now, time: leader.time)
            for case .persist(let batch) in effects {
                effects += machine.receive(.persisted(sequence: batch.sequence), at: leader.now, time: leader.time)
            }
            let errors = effects.compactMap { if case .fatal(let error) = $0 { error.message } else { nil } }
            #expect(errors.first?.contains("needs feature level 18") == true)
        }
    }
}
