import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Every update ends, and says what it waited for.
@Suite struct UpdateDeadlineTests {
    private static let unschedulable: String = "is pending: no suitable node (insufficient resources on 1 node)"

    /// Two replicas whose update to `v2` asks for more CPUs than the node has.
    private func stuck(order: String, action: String, deadline: String? = "30s") throws -> RolloutHarness {
        var web: RolloutHarness = try RolloutHarness(replicas: 2)
        try web.update { spec in
            spec.set("update.deadline", deadline)
            spec.updateConfig = UpdateConfig(failureAction: action, order: order)
            spec.taskTemplate.containerSpec?.image = "v2"
            spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: 64_000_000_000))
        }
        return web
    }

    @Test(arguments: ["start-first", "stop-first"])
    func `a stuck update pauses after ten minutes and leaves only old tasks`(order: String) throws {
        var web: RolloutHarness = try stuck(order: order, action: "pause", deadline: nil)
        web.pass(595)
        #expect(web.state == "updating")
        web.pass(10)
        #expect(web.state == "paused")
        #expect(web.message == "update paused: no progress for 10m0s: task web.1 \(Self.unschedulable)")
        #expect(web.images == ["v1", "v1"])
        #expect(web.wanted.count == 2)
    }

    @Test(arguments: ["start-first", "stop-first"])
    func `a stuck update rolls back and keeps the reason`(order: String) throws {
        var web: RolloutHarness = try stuck(order: order, action: "rollback")
        web.pass(45)
        #expect(web.state == "rollback_completed")
        #expect(web.message == "rollback completed: no progress for 30s: task web.1 \(Self.unschedulable)")
        #expect(web.wanted.map(\.image) == ["v1", "v1"])
        #expect(try web.history.map(\.outcome) == ["completed", "rolled back", "completed"])
    }

    @Test(arguments: ["start-first", "stop-first"])
    func `continue tries each slot once, and pauses if old tasks remain`(order: String) throws {
        var web: RolloutHarness = try stuck(order: order, action: "continue")
        web.pass(40)
        #expect(web.wanted.filter { $0.image == "v2" }.map(\.slot) == [2])
        web.pass(40)
        #expect(web.message.hasPrefix("update paused: 2 of 2 tasks were not replaced: no progress for 30s"))
        #expect(web.wanted.map(\.image) == ["v1", "v1"])
    }

    @Test func `continue with stop-first completes and counts the tasks that wait`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 2)
        try web.update { spec in
            spec.set("update.deadline", "30s")
            spec.set("ready.tcp", "80")
            spec.updateConfig = UpdateConfig(failureAction: "continue", order: "stop-first")
            spec.taskTemplate.containerSpec?.image = "v2"
        }
        web.pass(80)
        #expect(web.state == "completed")
        #expect(web.message.hasPrefix("update completed: 2 of 2 tasks have not started: no progress for 30s"))
    }

    @Test func `start-first gives up on a slot whose new tasks keep failing`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1)
        web.node.missingImages["v2"] = "No such image: v2"
        try web.update { $0.updateConfig = UpdateConfig(failureAction: "continue", order: "start-first") }
        try web.deploy("v2")
        web.pass(30)
        #expect(web.message.hasPrefix("update paused: 1 of 1 tasks were not replaced: task web.1 ended"))
        #expect(web.tasks.count { $0.image == "v2" } == 3)
        #expect(web.images == ["v1"])
    }

    @Test func `a stuck rollback pauses`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1) { spec in
            spec.set("update.deadline", "30s")
            spec.set("ready.tcp", "80")
            spec.rollbackConfig = UpdateConfig(order: "start-first")
        }
        try web.deploy("v2")
        web.setReady("v2", true)
        web.pass(10)
        try web.rollBack()
        web.setReady("v1", false)
        web.pass(35)
        #expect(web.state == "rollback_paused")
        #expect(web.message.hasSuffix("fails its readiness probe on node n1 (not ready: status 503)"))
        #expect(web.wanted.map(\.image) == ["v2"])
    }

    @Test func `a task that waits for its predecessor's host port ends the update early`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1) { spec in
            spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 80, publishMode: "host")]
            )
            spec.updateConfig = UpdateConfig(order: "start-first")
        }
        try web.deploy("v2")
        web.pass(25)
        #expect(web.state == "paused")
        #expect(web.message.contains("host-mode port already in use") && web.message.hasSuffix("stop-first"))
        #expect(web.wanted.map(\.image) == ["v1"])
    }

    @Test func `delays and drains do not count`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 2) { spec in
            spec.set("update.deadline", "5s")
            spec.set("drain.min", "40s")
            spec.updateConfig = UpdateConfig(delay: 60_000_000_000)
        }
        try web.deploy("v2")
        web.pass(30)
        #expect(web.images == ["v1"])
        web.pass(300)
        #expect(web.message == "update completed")
        #expect(web.images == ["v2", "v2"])
    }

    @Test func `a started stop-first task is left alone when the update pauses`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1) { $0.set("update.deadline", "30s") }
        try web.update { spec in
            spec.taskTemplate.containerSpec = ContainerSpec(image: "v2")
            spec.taskTemplate.containerSpec?.healthcheck = HealthConfig(test: ["CMD", "true"])
            spec.taskTemplate.containerSpec?.healthcheck?.startPeriod = 60_000_000_000
        }
        web.pass(80)
        #expect(web.state == "updating")
        web.pass(20)
        #expect(web.message.hasSuffix("task web.1 has not passed its health check on node n1"))
        #expect(web.wanted.map(\.image) == ["v2"])
    }

    @Test func `scaling does not hide a stuck replacement`() throws {
        var web: RolloutHarness = try stuck(order: "start-first", action: "pause")
        try web.update { $0.updateConfig?.parallelism = 0 }
        try web.update { $0.set("restart.max-delay", "1m") }
        web.pass(40)
        #expect(web.state == "paused")
        #expect(web.wanted.map(\.image) == ["v1", "v1"])
    }

    @Test func `an update that finds no free address names the network`() throws {
        var web: RolloutHarness = try RolloutHarness(replicas: 1) { $0.set("update.deadline", "30s") }
        var network: NetworkSpec = NetworkSpec(name: "tiny")
        network.ipamOptions = IPAM(configs: [IPAMConfig(subnet: "10.99.0.0/29")])
        try web.node.demand(.createNetwork(network))
        _ = try web.node.createService(NodeHarness.spec("greedy", replicas: 8, networks: ["tiny"]))
        try web.update { $0.taskTemplate.networks?.append(NetworkAttachmentConfig(target: "tiny")) }
        web.pass(35)
        #expect(web.message == "update paused: no progress for 30s: no free IP address on network tiny")
    }
}
