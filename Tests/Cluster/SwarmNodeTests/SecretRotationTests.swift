import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct SecretRotationTests {
    /// `a`, `b` and `c` in base 64.
    private let a: String = "YQ=="
    private let b: String = "Yg=="
    private let c: String = "Yw=="
    private let shop: [String: String] = [StackLabel.namespace: "shop"]

    /// Two replicas of `v2` with the secret `shop_key`. The previous spec has `v1` and the same secret.
    private func harness(_ change: (inout ServiceSpec) -> Void = { _ in }) throws -> RolloutHarness {
        var web: RolloutHarness = try RolloutHarness(replicas: 2, change)
        try web.node.demand(.createSecret(SecretSpec(name: "shop_key", labels: shop, data: a)))
        let id: ObjectID = try web.secret.id
        try web.update { $0.use(secret: id) }
        web.pass(30)
        try web.deploy("v2")
        web.pass(30)
        return web
    }

    @Test func `a rotation survives a restart, changes no spec, and is safe to repeat`() throws {
        var web: RolloutHarness = try harness()
        let before: Service = web.service
        try web.rotate(to: b, waiting: 0)
        web.node.restart()
        web.pass(60)
        #expect(web.values == ["b", "b"] && web.state == "completed")
        #expect(web.service.spec == before.spec && web.service.previousSpec == before.previousSpec)
        #expect(try web.secret.spec.labels == shop)
        let tasks: [ObjectID] = web.wanted.map(\.id)
        try web.rotate(to: b)
        #expect(web.wanted.map(\.id) == tasks)
        try web.rollBack()
        web.pass(30)
        #expect(web.values == ["b", "b"] && web.images == ["v1", "v1"])
        try web.rollBack(to: 3)
        #expect(web.values == ["b", "b"] && web.images == ["v2", "v2"])
    }

    @Test func `a bad value pauses the update, and a later bad version still rolls back`() throws {
        var web: RolloutHarness = try harness {
            $0.updateConfig = UpdateConfig(parallelism: 1, failureAction: "rollback")
        }
        web.node.missingImages["v2"] = "not found"
        try web.rotate(to: b)
        #expect(web.state == "paused" && web.service.spec.taskTemplate.containerSpec?.image == "v2")
        #expect(try !web.outdatedTasks.isEmpty)
        web.node.missingImages = ["v3": "not found"]
        try web.rotate(to: b)
        #expect(web.values == ["b", "b"] && web.state == "completed")
        try web.deploy("v3")
        web.pass(60)
        #expect(web.state == "rollback_completed" && web.values == ["b", "b"])
    }

    @Test func `the paused update of a bad version is not resumed`() throws {
        var web: RolloutHarness = try harness()
        web.node.missingImages["v3"] = "not found"
        try web.deploy("v3")
        web.pass(30)
        let status: UpdateStatus? = web.service.updateStatus
        try web.rotate(to: b)
        #expect(web.state == "paused" && web.service.updateStatus == status)
        try web.rollBack()
        web.pass(60)
        #expect(web.values == ["b", "b"] && web.images == ["v2", "v2"])
    }

    @Test(arguments: ["abort", "crash", "promote"])
    func `every end of a canary leaves only the new value`(end: String) throws {
        var web: RolloutHarness = try harness()
        try web.update { $0.set("canary.steps", "50%:manual") }
        try web.rotate(to: b)
        #expect(web.service.canary == nil && web.values == ["b", "b"])
        try web.deploy("v3")
        try web.rotate(to: c)
        #expect(try web.outdatedTasks.count == 3)
        switch end {
        case "abort": try web.rollBack()
        case "crash": try web.crash("v3")
        default: try web.promote()
        }
        web.pass(60)
        #expect(web.values == ["c", "c"] && web.images == (end == "promote" ? ["v3", "v3"] : ["v2", "v2"]))
    }

    @Test(arguments: [true, false]) func `finished work does not run again`(isJob: Bool) throws {
        var web: RolloutHarness = try harness()
        var spec: ServiceSpec = NodeHarness.spec("migrate")
        spec.use(secret: try web.secret.id)
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        if isJob { spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1)) }
        let id: ObjectID = try web.node.createService(spec)
        web.pass(1)
        let task: ObjectID = try #require(web.node.tasks(id).first).id
        web.node.exit(try #require(web.node.machine.agent.containerID(ofTask: task)), code: 0)
        web.pass(1)
        try web.rotate(to: b)
        #expect(web.node.tasks(id).map(\.status.state) == [.complete])
    }

    @Test func `all versions of a stack's secret change, and only a rotation brings an old value back`() throws {
        var web: RolloutHarness = try harness()
        func version(_ name: String, _ data: String, of stack: String = "shop") -> ControlRequest {
            let labels: [String: String] = [StackLabel.namespace: stack, StackLabel.versionOf: "shop_key"]
            return .createSecret(SecretSpec(name: name, labels: labels, data: data))
        }
        try web.node.demand(version("shop_key.2", b))
        try web.node.demand(version("blog_key", b, of: "blog"))
        try web.rotate(to: c)
        #expect(["shop_key.2", "blog_key"].map { web.node.store.secrets.named($0)?.spec.data } == [c, b])
        for old in [a, b] {
            #expect(web.refusal { try $0.node.demand(version("shop_key.3", old)) }.contains("a rotation has replaced"))
        }
        try web.rotate(to: a)
        #expect([a, b, c].map(try web.secret.hasRetired) == [false, true, true])
        #expect(web.values == ["a", "a"])
    }

    @Test(arguments: ["", "not base 64!"]) func `bad data changes nothing`(data: String) throws {
        var web: RolloutHarness = try harness()
        #expect(web.refusal { try $0.rotate(to: data) } != "accepted")
        #expect(try web.secret.spec.data == a)
    }
}

extension RolloutHarness {
    fileprivate var secret: Secret {
        get throws { try #require(node.store.secrets.named("shop_key")) }
    }

    fileprivate var outdatedTasks: [String] {
        get throws { SecretRotation(of: try secret, in: node.store).users(shownTo: .daemon).flatMap(\.outdatedTasks) }
    }

    /// The secret's content in each running container.
    fileprivate var values: [String] {
        node.containers.filter(\.value.isRunning).keys.flatMap { node.requests[$0]?.files ?? [] }.filter(\.isSecret)
            .map { String(decoding: $0.data, as: UTF8.self) }.sorted()
    }

    fileprivate mutating func rotate(to data: String, waiting seconds: Int = 60) throws {
        try node.demand(SecretRotation.command(for: try secret, data: data).request())
        pass(seconds)
    }
}
