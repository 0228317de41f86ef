import Consensus
import Dispatching
import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct CanaryTests {
    /// Four replicas of `v1`, and a canary of `v2` at its first step.
    private func canary(_ steps: String, _ change: (inout ServiceSpec) -> Void = { _ in }) throws -> RolloutHarness {
        var web: RolloutHarness = try RolloutHarness { spec in
            spec.set("canary.steps", steps)
            change(&spec)
        }
        web.setReady("v1", true)
        try web.deploy("v2")
        return web
    }

    /// The service's endpoints after each committed transaction.
    private func trafficHistory(of web: RolloutHarness) throws -> [Traffic] {
        var store: ObjectStore = ObjectStore()
        if !web.node.disk.snapshot.isEmpty { store = try web.node.codec.decodeImage(web.node.disk.snapshot).store }
        var states: [Traffic] = []
        for entry in web.node.disk.entries where Packed.isPacked(entry.payload) {
            _ = store.apply(try web.node.codec.decodeTransaction(entry.payload), at: entry.index)
            let endpoints: ServiceEndpoints? = Assignment(of: store, node: "n1").services.first { $0.id == web.id }
            if let state = endpoints.map({ Traffic($0) }), state != states.last { states.append(state) }
        }
        return states
    }

    @Test func `steps advance by time and by promotion, beside a stable version at full size`() throws {
        var web: RolloutHarness = try canary("5%:1h,50%:manual") { $0.set("update.deadline", "10s") }
        #expect(web.traffic == Traffic("5%", canary: 1, stable: 4))
        #expect(web.message == "canary step 1 of 2 (5%): holding for 1h0m0s")
        web.pass(1800)
        web.node.restart()
        web.pass(1790)
        #expect(web.traffic == Traffic("5%", canary: 1, stable: 4))
        web.pass(60)
        #expect(web.traffic == Traffic("50%", canary: 2, stable: 4))
        #expect(web.service.updateStatus?.awaitsPromotion == true)
        let canaries: [ObjectID] = web.wanted.filter { $0.image == "v2" }.map(\.id)
        try web.promote()
        #expect(web.service.spec.options.action == nil)
        web.pass(30)
        #expect(web.message == "update completed")
        #expect(web.traffic == Traffic(nil, canary: 0, stable: 4))
        #expect(web.images == ["v2", "v2", "v2", "v2"])
        #expect(web.wanted.count { canaries.contains($0.id) } == 2)
        #expect(web.service.previousSpec?.taskTemplate.containerSpec?.image == "v1")
        #expect(try web.history.count == 2)
    }

    @Test func `after the last step, capacity never dips and the share never falls`() throws {
        var web: RolloutHarness = try canary("10%:0s,40%:manual")
        try web.promote()
        web.pass(30)
        let states: [Traffic] = try trafficHistory(of: web).filter { $0.share != nil }
        let shares: [Share] = states.compactMap { $0.share.flatMap { Share($0) } }
        #expect(states.allSatisfy { $0.canary + $0.stable >= 4 })
        #expect(shares == shares.sorted())
        #expect(states.contains(Traffic("75%", canary: 3, stable: 1)))
        #expect(states.last == Traffic("100%", canary: 4, stable: 0))
    }

    @Test func `blue-green switches once all new tasks are ready`() throws {
        var web: RolloutHarness = try canary("100%:manual") { $0.set("ready.tcp", "80") }
        #expect(web.traffic == Traffic("0%", canary: 0, stable: 4))
        web.setReady("v2", true)
        web.pass(1)
        #expect(web.traffic == Traffic("100%", canary: 4, stable: 4))
        try web.promote()
        web.pass(10)
        #expect(web.state == "completed")
        #expect(web.tasks.count { $0.image == "v2" } == 4)
    }

    @Test func `a failing canary task takes all canary traffic away in one transaction`() throws {
        var web: RolloutHarness = try canary("50%:manual") { $0.updateConfig = UpdateConfig(failureAction: "continue") }
        let stable: [ObjectID] = web.wanted.filter { $0.image == "v1" }.map(\.id)
        web.pass(3600)
        try web.crash("v2")
        web.pass(5)
        #expect(web.message.hasPrefix("rollback completed: canary task web.1 ended on node n1"))
        #expect(web.wanted.map(\.id) == stable)
        #expect(
            try trafficHistory(of: web).suffix(2) == [
                Traffic("50%", canary: 1, stable: 4), Traffic(nil, canary: 0, stable: 4),
            ])
    }

    @Test func `a canary that stays unready is aborted, and one that recovers is not`() throws {
        var web: RolloutHarness = try canary("25%:manual") { $0.set("ready.tcp", "80") }
        for isReady in [true, false, true, false] {
            web.setReady("v2", isReady)
            web.pass(4)
        }
        #expect(web.state == "updating")
        web.pass(3)
        #expect(web.message.hasPrefix("rollback completed: canary task web.1 fails its readiness probe"))
    }

    @Test func `a canary that never gets ready misses the deadline`() throws {
        var web: RolloutHarness = try canary("25%:1s") { $0.set("ready.tcp", "80") }
        web.pass(610)
        #expect(web.message.hasPrefix("rollback completed: the canary made no progress for 10m0s: task web.1"))
        #expect(web.wanted.map(\.image) == ["v1", "v1", "v1", "v1"])
    }

    @Test func `failed and added stable tasks get the stable version, and a rollback keeps the scale`() throws {
        var web: RolloutHarness = try canary("25%:manual")
        try web.crash("v1")
        try web.update { $0.scale(to: 6) }
        web.pass(10)
        #expect(web.traffic == Traffic("25%", canary: 2, stable: 6))
        #expect(web.images.count { $0 == "v1" } == 6)
        try web.update { $0.scale(to: 2) }
        #expect(web.traffic == Traffic("25%", canary: 1, stable: 2))
        try web.rollBack()
        #expect(web.message == "rollback completed")
        #expect(web.images == ["v1", "v1"])
        // The request's own transaction ends the share, before any task is told to stop.
        #expect(try trafficHistory(of: web).contains(Traffic(nil, canary: 1, stable: 2)))
    }

    @Test func `another version starts the steps again beside the same stable version`() throws {
        var web: RolloutHarness = try canary("25%:manual,50%:manual")
        try web.promote()
        try web.deploy("v2")
        #expect(web.traffic == Traffic("50%", canary: 2, stable: 4))
        try web.deploy("v3")
        #expect(web.traffic == Traffic("25%", canary: 1, stable: 4))
        #expect(web.images == ["v1", "v1", "v1", "v1", "v3"])
        try web.deploy("v1")
        #expect(web.traffic == Traffic(nil, canary: 0, stable: 4))
        #expect(try web.history.map(\.outcome) == ["completed", "superseded", "superseded", "completed"])
    }

    @Test(arguments: [true, false])
    func `promoting all steps or removing the label finishes the update`(promotes: Bool) throws {
        var web: RolloutHarness = try canary("25%:manual,50%:manual")
        if promotes { try web.promote("promote-all") } else { try web.update { $0.set("canary.steps", nil) } }
        web.pass(30)
        #expect(web.state == "completed")
        #expect(web.images == ["v2", "v2", "v2", "v2"])
        try web.rollBack()
        web.pass(30)
        #expect(web.images == ["v1", "v1", "v1", "v1"])
    }

    @Test func `a canary holds without replicas, and goes with its service`() throws {
        var web: RolloutHarness = try canary("25%:10s")
        try web.update { $0.scale(to: 0) }
        web.pass(1000)
        #expect(web.wanted.isEmpty && web.service.updateStatus?.awaitsPromotion == true)
        try web.update { $0.set("canary.steps", "25%:manual") }
        try web.update { $0.scale(to: 2) }
        #expect(web.images == ["v1", "v1", "v2"])
        try web.node.demand(.removeService(id: web.id))
        web.pass(30)
        #expect(web.tasks.isEmpty)
    }

    @Test func `requests that a canary cannot follow change nothing`() throws {
        var web: RolloutHarness = try RolloutHarness { $0.set("canary.steps", "25%:manual") }
        #expect(web.refusal { try $0.promote() }.hasPrefix("service web has no canary to promote"))
        let ports: EndpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        let both: String = web.refusal { web in
            try web.update { ($0.endpointSpec, $0.taskTemplate.forceUpdate) = (ports, 1) }
        }
        #expect(both.hasPrefix("cannot change the ports or endpoint mode of service web together with a canary"))
        try web.deploy("v2")
        #expect(web.refusal { try $0.update { $0.taskTemplate.networks = nil } }.hasSuffix("the canary first"))
        let promotion: String = web.refusal { web in
            try web.update { spec in
                spec.set("do", "promote")
                spec.taskTemplate.forceUpdate = 1
            }
        }
        #expect(promotion.hasSuffix("send two updates"))
    }

    @Test func `a secret of the stable version cannot be removed`() throws {
        var web: RolloutHarness = try RolloutHarness()
        try web.node.demand(.createSecret(SecretSpec(name: "key", data: "YQ==")))
        let secret: ObjectID = try #require(web.node.store.secrets.named("key")).id
        try web.update { $0.use(secret: secret) }
        web.pass(30)
        try web.update { spec in
            spec.set("canary.steps", "25%:manual")
            spec.taskTemplate.containerSpec?.secrets = nil
        }
        #expect(web.refusal { try $0.node.demand(.removeSecret(id: secret)) }.contains("is in use"))
    }
}
