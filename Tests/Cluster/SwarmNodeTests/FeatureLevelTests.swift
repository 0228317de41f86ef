import Consensus
import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// The swarm's feature level follows its nodes, and holds back what some of them could not read.
@Suite struct FeatureLevelTests {
    private var leader = NodeHarness()

    init() { leader.start() }

    private static func join(_ id: ObjectID, _ level: FeatureLevel, role: String = "worker") -> ControlRequest {
        var description = NodeDescription(hostname: "host-\(id)")
        description.featureLevel = level
        return .joinSwarm(NodeJoin(nodeID: id, role: role, description: description, address: "198.18.0.12"))
    }

    private static func gated(_ name: String = "web") -> ServiceSpec {
        var spec = NodeHarness.spec(name)
        spec.labels = ["com.swarmd.restart.max-delay": "1m"]
        return spec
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

    @Test mutating func `a new swarm is at the newest level at once`() throws {
        #expect(leader.store.featureLevel == .newest && leader.store.featureLevelInUse == .base)
        _ = try leader.createService(Self.gated())
        #expect(leader.store.featureLevelInUse == .extensions)
    }

    @Test mutating func `a feature is refused, naming the nodes, until the last one is upgraded`() throws {
        for id in ["n2", "n3"] { try leader.demand(Self.join(id, .base)) }
        let create = ControlRequest.createService(Self.gated(), registryAuth: nil)
        #expect(
            try refusal(create)
                == "the label com.swarmd.restart.max-delay needs feature level 2, but the swarm is at level 1. Upgrade "
                + "swarmd on these nodes, or remove them from the swarm: host-n2 (n2), host-n3 (n3)")
        restart("n2", at: .newest)
        #expect(try refusal(create).hasSuffix("swarm: host-n3 (n3)"))
        #expect(leader.store.services.isEmpty && leader.store.resources.isEmpty)
        restart("n3", at: .newest)
        #expect(leader.store.featureLevel == .newest)
        try leader.demand(create)
    }

    @Test mutating func `a node that is down counts with its last level until it is removed`() throws {
        try leader.demand(Self.join("n2", .base))
        try leader.demand(Self.join("n3", .newest))
        leader.advance(.seconds(90))
        leader.restart()
        let create = ControlRequest.createService(Self.gated(), registryAuth: nil)
        #expect(try refusal(create).hasSuffix("swarm: host-n2 (n2, down)"))
        try leader.demand(.removeNode(id: "n2", force: true))
        try leader.demand(create)
    }

    @Test mutating func `a downgrade lowers the level while no feature has been used`() throws {
        try leader.demand(Self.join("n2", .newest))
        restart("n2", at: .base)
        #expect(leader.store.featureLevel == .base && leader.store.nodes["n2"]?.status.state == "ready")
    }

    @Test mutating func `once a feature is used, an older node cannot join and gets no assignment`() throws {
        try leader.demand(Self.join("n2", .newest))
        restart("n2", at: .newest)
        try leader.demand(.removeService(id: leader.createService(Self.gated())))
        #expect(try refusal(Self.join("n3", .base)).contains("supports level 1: upgrade it"))

        restart("n2", at: .base)
        leader.sent = []
        restart("n2", at: .base)
        _ = try leader.createService(Self.gated("other"))
        #expect(leader.sent.isEmpty)
        #expect(leader.store.featureLevel == .extensions && leader.store.nodes["n2"]?.status.state == "down")
        #expect(leader.store.nodes["n2"]?.status.message?.contains("upgrade it") == true)

        restart("n2", at: .newest)
        #expect(leader.store.nodes["n2"]?.status.state == "ready" && !leader.sent.isEmpty)
    }

    @Test mutating func `an old manager that relays a message does not lower its sender's level`() throws {
        try leader.demand(Self.join("n2", .base, role: "manager"))
        try leader.demand(Self.join("n3", .newest))
        leader.send(.peer(.relayToLeader(.open(attempt: 1, held: [:], level: .base), of: "n3"), from: "n2"))
        #expect(leader.store.nodes["n3"]?.status.state == "ready")
        #expect(leader.store.nodes["n3"]?.description.featureLevel == .newest)
    }

    @Test mutating func `a service that had the label before the upgrade can still be scaled`() throws {
        try leader.demand(Self.join("n2", .base))
        leader.send(.bootstrap(ticket: 2, [.create(.service(Service(id: "s1", spec: Self.gated())))]))
        var spec = Self.gated()
        spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 2))
        let version = try #require(leader.store.services["s1"]).version.index
        try leader.demand(.updateService(id: "s1", version: version, spec, .init()))
        #expect(leader.store.featureLevelInUse == .base)
    }

    @Test mutating func `a manager stops at state above its level, in the log or in a snapshot`() throws {
        _ = try leader.createService(Self.gated())
        var snapshot = RecoveredState()
        (snapshot.snapshot, snapshot.snapshotIndex) = (leader.codec.encode(leader.store), leader.store.index)
        var setup = ClusterSetup()
        setup.featureLevel = .base
        for disk in [leader.disk, snapshot] {
            var machine = NodeMachine(
                nodeID: "n1", agentFacts: NodeHarness.facts, allocationFacts: leader.machine.facts,
                codec: leader.codec, seed: 1, setup: setup)
            var effects = machine.receive(.recovered(disk), at: leader.now, time: leader.time)
            for case .persist(let batch) in effects {
                effects += machine.receive(.persisted(sequence: batch.sequence), at: leader.now, time: leader.time)
            }
            let errors = effects.compactMap { if case .fatal(let error) = $0 { error.message } else { nil } }
            #expect(errors.first?.contains("needs feature level 2") == true)
        }
    }

    @Test mutating func `a node that gossip reports as upgraded is not named`() throws {
        for id in ["n2", "n3"] { try leader.demand(Self.join(id, .base)) }
        var metadata = MemberMetadata(role: .worker, version: "0.1.0")
        #expect(metadata.advertisedLevel == .base)
        metadata.advertise(.newest)
        let store = leader.store
        let error = #expect(throws: SwarmError.self) {
            try store.require(Feature("it", level: .newest), advertised: ["n2": metadata.advertisedLevel])
        }
        #expect(error?.message.hasSuffix("swarm: host-n3 (n3)") == true)
    }
}
