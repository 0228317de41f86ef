import Admission
import Dispatching
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// What a swarm refuses while one of its nodes is at level 4.
@Suite struct AutomationLevelTests {
    private static let families: Set<Substring> = [
        "autoscale", "cron", "export", "failover", "persist", "placement", "rebalance",
    ]
    private static let autoscaling = ["com.swarmd.autoscale.max": "3", "com.swarmd.autoscale.connections": "5"]

    private var leader = NodeHarness()

    init() throws {
        leader.start()
        var description = NodeDescription(hostname: "old")
        description.featureLevel = .security
        try leader.demand(
            .joinSwarm(NodeJoin(nodeID: "n2", role: "worker", description: description, address: "198.18.0.12")))
    }

    private mutating func expectRefusal(of request: ControlRequest, naming name: String) {
        let (services, result) = (leader.store.services.sorted.map(\.spec), leader.request(request))
        let message = #expect(throws: SwarmError.self) { try result?.get() }?.message ?? ""
        #expect(message.contains("\(name) needs feature level 5") && message.hasSuffix("old (n2)"))
        #expect(leader.store.services.sorted.map(\.spec) == services && leader.store.featureLevelInUse < .automation)
    }

    private mutating func upgrade() {
        leader.send(.peer(.toManager(.open(attempt: 1, held: [:], level: .automation)), from: "n2"))
    }

    @Test mutating func `every option of the level is refused`() {
        let rows = ServiceOptionTable.rows.filter { Self.families.contains($0.key.prefix { $0 != "." }) }
            .filter { !["cron.alerts", "placement.priority"].contains($0.key) }
        #expect(rows.map(\.key) == ServiceOptionTable.rows.filter { $0.level == .automation }.map(\.key))
        for (label, value) in rows.map({ ($0.label, "1") }) + [(AllowRule.label, "web@east")] {
            var spec = NodeHarness.spec("web")
            spec.labels = [label: value]
            expectRefusal(of: .createService(spec, registryAuth: nil), naming: label)
        }
    }

    /// A manager that forwards a request to an older leader has only this to go by.
    @Test(arguments: [
        "peer", "peer-cross-signature", PlacementRequest.kind, JobCommand.kind, ScalingStep.kind, PersistOption.kind,
    ])
    func `every kind of resource of the level needs it`(kind: String) {
        let request = ControlRequest.resource(.remove(kind: kind, id: "r1"))
        #expect(request.requiredFeatures(in: leader.store).map(\.level) == [.automation])
    }

    @Test mutating func `a policy may name only the rules that every node knows`() throws {
        let known = try CustomResourceSpec(name: "bank", StackPolicy(allowed: [.hostPath]))
        try leader.demand(.resource(.create(known)))
        let newer = try CustomResourceSpec(name: "shop", StackPolicy(allowed: [.hostPath, .metricsQuery]))
        expectRefusal(of: .resource(.create(newer)), naming: "the rule metrics-query")
        upgrade()
        try leader.demand(.resource(.create(newer)))
        #expect(leader.store.featureLevelInUse == .automation)
    }

    @Test mutating func `labels that an older release has stored scale nothing until the last upgrade`() throws {
        var spec = NodeHarness.spec("web", replicas: 1)
        spec.labels = Self.autoscaling
        leader.send(.bootstrap(ticket: 2, [.create(.service(Service(id: "s1", spec: spec)))]))
        let decision = ScalingDecision(
            time: leader.time, from: 1, to: 2, metric: "connections", unit: "connections", value: 10, target: 5,
            desired: 2)
        func step(_ store: ObjectStore) throws -> ControlRequest {
            let step = ScalingStep(version: try #require(store.services["s1"]).version.index, decision: decision)
            return .resource(.create(try CustomResourceSpec(name: "s1", step)))
        }
        expectRefusal(of: try step(leader.store), naming: "autoscaling")
        upgrade()
        try leader.demand(step(leader.store))
        #expect(leader.store.services["s1"]?.spec.replicas == 2 && leader.store.featureLevelInUse == .automation)
    }
}
