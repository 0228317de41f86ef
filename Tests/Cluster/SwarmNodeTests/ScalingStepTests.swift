import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// What the leader does with the autoscaler's steps, and with clients' requests for an autoscaled service.
@Suite struct ScalingStepTests {
    private func autoscaled(_ change: (inout ServiceSpec) -> Void = { _ in }) throws -> RolloutHarness {
        try RolloutHarness { spec in
            spec.mode = ServiceMode()
            spec.labels = [StackLabel.namespace: "shop"]
            for (key, value) in [("min", "2"), ("max", "8"), ("connections", "10")] {
                spec.set("autoscale." + key, value)
            }
            change(&spec)
        }
    }

    @Test func `a step changes the count and nothing else`() throws {
        var web = try autoscaled()
        #expect(web.images == ["v1", "v1"])
        try web.deploy("v2")
        var expected = web.service
        try web.node.demand(web.step(to: 5))
        expected.spec.scale(to: 5)
        #expect(web.service.spec == expected.spec && web.service.previousSpec == expected.previousSpec)
        #expect(web.service.updateStatus == expected.updateStatus && web.service.revisionLog == expected.revisionLog)
        web.pass(30)
        #expect(web.images == Array(repeating: "v2", count: 5) && web.state == "completed")
        #expect(try web.history.count == 2)
    }

    @Test func `a canary keeps its step, and its abort keeps the count`() throws {
        var web = try autoscaled { $0.set("canary.steps", "50%:manual") }
        try web.deploy("v2")
        let canary = web.service.canary
        try web.node.demand(web.step(to: 6))
        web.pass(1)
        #expect(web.traffic == Traffic("50%", canary: 3, stable: 6) && web.service.canary == canary)
        try web.crash("v2")
        web.pass(30)
        #expect(web.images == Array(repeating: "v1", count: 6))
    }

    @Test func `a redeployment and a rollback keep the count`() throws {
        var web = try autoscaled()
        try web.update { $0.set("drain.min", "1s") }
        try web.node.demand(web.step(to: 7))
        try web.rollBack()
        #expect(web.service.spec.replicas == 7)
        try web.update { $0.mode = ServiceMode(replicated: ReplicatedMode()) }
        #expect(web.service.spec.replicas == 7)
        try web.update { $0.set("autoscale.max", "4") }
        #expect(web.service.spec.replicas == 4)
    }

    @Test(arguments: [true, false]) func `a file that resets the count gets a warning`(isFile: Bool) throws {
        var web = try autoscaled()
        try web.node.demand(web.step(to: 7))
        var spec = web.service.spec
        spec.scale(to: 3)
        if isFile { spec.taskTemplate.runtime = nil }
        let version = web.service.version.index
        let response = try web.node.request(.updateService(id: web.id, version: version, spec, .init()))?.get()
        #expect(web.service.spec.replicas == 3)
        #expect("\(response ?? .done)".contains("resets its count from 7 to 3") == isFile)
    }

    @Test func `a count by hand applies within the bounds`() throws {
        var web = try autoscaled()
        for (asked, expected) in [(5, 5), (20, 8), (1, 2), (0, 0)] as [(UInt64, UInt64)] {
            var spec = web.service.spec
            spec.scale(to: asked)
            let version = web.service.version.index
            let response = try web.node.request(.updateService(id: web.id, version: version, spec, .init()))?.get()
            #expect(web.service.spec.replicas == expected)
            #expect("\(response ?? .done)".contains("gets \(expected) instead of \(asked)") == (asked != expected))
        }
    }

    @Test func `a step that is stale or out of bounds changes nothing`() throws {
        var web = try autoscaled()
        let stale = try web.step(to: 3)
        try web.update { $0.set("drain.min", "1s") }
        #expect(web.refusal { try $0.node.demand(stale) }.contains("has changed"))
        #expect(web.refusal { try $0.node.demand($0.step(to: 9)) }.contains("outside the bounds"))
    }

    @Test func `a step goes as far as the quota allows`() throws {
        var web = try autoscaled { $0.taskTemplate.resources = .init(limits: .init(memoryBytes: 100 << 20)) }
        try web.node.demand(.resource(.create(CustomResourceSpec(name: "shop", StackPolicy(memoryBytes: 550 << 20)))))
        try web.node.demand(web.step(to: 8))
        #expect(web.service.spec.replicas == 5 && web.service.scalingDecisions?.last?.limit == "quota")
        #expect(web.refusal { try $0.node.demand($0.step(to: 8)) }.contains("above the quota of 550MiB"))
        for count in 0..<12 as Range<UInt64> { try web.node.demand(web.step(to: 2 + count % 2)) }
        #expect(web.service.scalingDecisions?.count == ScalingDecision.historyLimit)
    }
}

extension RolloutHarness {
    fileprivate func step(to count: UInt64) throws -> ControlRequest {
        let decision = ScalingDecision(
            time: Timestamp(nanoseconds: 1), from: service.spec.replicas, to: count, metric: "connections",
            unit: "connections", value: 20, target: 10, desired: count)
        let step = ScalingStep(version: service.version.index, decision: decision)
        return .resource(.create(try CustomResourceSpec(name: id, step)))
    }
}
