import Ports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Histories, restarts, jobs and updates, where one of them meets another.
@Suite struct OrchestrationTests {
    private func started() -> NodeHarness {
        var node = NodeHarness()
        node.start()
        return node
    }

    private func update(_ id: ObjectID, to spec: ServiceSpec, _ node: inout NodeHarness) throws {
        let version = try #require(node.store.services[id]).version.index
        try node.demand(.updateService(id: id, version: version, spec, .init()))
        node.advance(.seconds(1))
    }

    private func setNode(_ node: inout NodeHarness, _ change: (inout NodeSpec) -> Void) throws {
        let known = try #require(node.store.nodes["n1"])
        var spec = known.spec
        change(&spec)
        try node.demand(.updateNode(id: "n1", version: known.version.index, spec))
        node.advance(.seconds(1))
    }

    /// A service's oldest running task ends by itself, also a job's.
    private func end(_ id: ObjectID, _ node: inout NodeHarness, code: Int) throws {
        let task = try #require(node.tasks(id).first { $0.status.state == .running })
        let container = try #require(task.status.containerStatus?.containerID)
        node.exit(container, code: code)
        node.advance(.seconds(1))
    }

    private static func oneShot(_ replicas: UInt64 = 1) -> ServiceSpec {
        var spec = NodeHarness.spec("once", replicas: replicas)
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        return spec
    }

    private static func job() -> ServiceSpec {
        var spec = NodeHarness.spec("job")
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1, totalCompletions: 1))
        return spec
    }

    /// Every leader died of the list of them.
    @Test func `the largest job costs what its running ones do`() throws {
        var node = started()
        var spec = Self.job()
        spec.mode.replicatedJob = ReplicatedJobMode(maxConcurrent: 2, totalCompletions: 30_000)
        let id = try node.createService(spec)
        #expect(node.tasks(id).map(\.status.state) == [.running, .running])
        try end(id, &node, code: 0)
        #expect(node.tasks(id).map(\.status.state).sorted() == [.running, .running, .complete])
    }

    // MARK: Histories and restarts

    @Test func `what has ended for good is not run again where no history is kept`() throws {
        var node = started()
        let cluster = try #require(node.store.cluster)
        var settings = cluster.spec
        settings.orchestration = OrchestrationConfig(taskHistoryRetentionLimit: 0)
        try node.demand(.updateSwarm(version: cluster.version.index, settings, SwarmRotation()))
        let id = try node.createService(Self.oneShot())
        let task = try #require(node.running(id).first)
        try end(id, &node, code: 0)
        node.advance(.seconds(10))
        #expect(node.tasks(id).map(\.id) == [task.id])
    }

    @Test func `restarts end at their limit, also when each waits longer than their window`() throws {
        var node = started()
        var spec = NodeHarness.spec("web")
        spec.taskTemplate.restartPolicy = RestartPolicy(
            condition: "any", delay: 5_000_000_000, maxAttempts: 2, window: 1_000_000_000)
        let id = try node.createService(spec)
        var starts = 0
        while starts < 9, !node.running(id).isEmpty {
            starts += 1
            try end(id, &node, code: 1)
            node.advance(.milliseconds(4100))
        }
        #expect(starts == 3)
    }

    // MARK: Jobs

    @Test func `earlier runs of a job are history, which is cut`() throws {
        var node = started()
        var spec = Self.job()
        let id = try node.createService(spec)
        for round in 1...8 {
            try end(id, &node, code: 0)
            spec.taskTemplate.forceUpdate = UInt64(round)
            try update(id, to: spec, &node)
        }
        #expect(node.tasks(id).count == 5)
        #expect(node.containers.count <= 5)
    }

    @Test func `a job that is rolled back runs again`() throws {
        var node = started()
        var spec = Self.job()
        let id = try node.createService(spec)
        try end(id, &node, code: 0)
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        try update(id, to: spec, &node)
        try end(id, &node, code: 0)
        var options = ServiceUpdateOptions()
        options.rollback = true
        let version = try #require(node.store.services[id]).version.index
        try node.demand(.updateService(id: id, version: version, spec, options))
        node.advance(.seconds(1))
        let running = node.tasks(id).filter { $0.status.state == .running }
        #expect(running.map { $0.spec.containerSpec?.env == ["A=1"] } == [false])
        #expect(node.store.services[id]?.updateStatus == nil)
    }

    // MARK: Updates

    @Test func `a paused update that starts first leaves no slot with two tasks`() throws {
        var node = started()
        var spec = NodeHarness.spec("web", replicas: 2)
        let id = try node.createService(spec)
        let before = node.running(id).map(\.id)
        spec.taskTemplate.containerSpec?.healthcheck = HealthConfig(test: ["CMD", "true"])
        spec.updateConfig = UpdateConfig(parallelism: 2, order: "start-first")
        try update(id, to: spec, &node)
        let fresh = node.tasks(id).filter { !before.contains($0.id) }
        let containers = fresh.compactMap { node.machine.agent.containerID(ofTask: $0.id) }
        try #require(containers.count == 2)
        node.exit(containers[0], code: 1)
        node.advance(.seconds(1))
        #expect(node.store.services[id]?.updateStatus?.state == "paused")
        #expect(node.running(id).map(\.id) == before)
        node.send(.agent(.container(.health(containerID: containers[1], .healthy, output: ""))))
        node.advance(.seconds(1))
        #expect(node.running(id).map(\.id) == [before[0], fresh[1].id])
    }

    @Test func `a paused node keeps a global service's task through an update, and gets none in its place`() throws {
        var node = started()
        var spec = NodeHarness.spec("everywhere")
        spec.mode = ServiceMode(global: GlobalMode())
        let id = try node.createService(spec)
        let before = node.running(id).map(\.id)
        try setNode(&node) { $0.availability = "pause" }
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        try update(id, to: spec, &node)
        node.advance(.seconds(10))
        #expect(node.running(id).map(\.id) == before)
        #expect(before.count == 1)
        try end(id, &node, code: 1)
        node.advance(.seconds(10))
        #expect(node.tasks(id).map(\.id) == before)
        try setNode(&node) { $0.availability = "active" }
        #expect(node.running(id).map(\.spec.containerSpec?.env) == [["A=1"]])
    }

    @Test func `on a full node a successor gets the room of the task before it`() throws {
        var node = started()
        var spec = NodeHarness.spec("web")
        spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(nanoCPUs: 1_500_000_000))
        let id = try node.createService(spec)
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        try update(id, to: spec, &node)
        node.advance(.seconds(10))
        #expect(node.running(id).map(\.spec.containerSpec?.env) == [["A=1"]])
    }

    @Test func `what the restart policy makes of an updated slot is no failure of the update`() throws {
        var node = started()
        var spec = NodeHarness.spec("web", replicas: 4)
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", delay: 100_000_000)
        let id = try node.createService(spec)
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        spec.updateConfig = UpdateConfig(parallelism: 1, delay: 10_000_000_000, monitor: 12_000_000_000)
        try update(id, to: spec, &node)
        node.advance(.seconds(18))
        // The first slot's task has outlived its monitoring time; the next one does not.
        for _ in 0..<2 { try end(id, &node, code: 1) }
        #expect(node.store.services[id]?.updateStatus?.state == "updating")
        node.advance(.seconds(60))
        #expect(node.store.services[id]?.updateStatus?.state == "completed")
    }

    @Test func `an update runs finished one-shot tasks again one by one, and for a new placement none`() throws {
        var node = started()
        var spec = Self.oneShot(3)
        let id = try node.createService(spec)
        for _ in 0..<3 { try end(id, &node, code: 0) }
        spec.taskTemplate.placement = Placement(constraints: ["node.role==manager"])
        try update(id, to: spec, &node)
        node.advance(.seconds(10))
        #expect(node.tasks(id).count == 3)
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        spec.updateConfig = UpdateConfig(parallelism: 1, delay: 10_000_000_000)
        try update(id, to: spec, &node)
        for _ in 0..<3 {
            #expect(node.running(id).count == 1)
            #expect(node.store.services[id]?.updateStatus?.state == "updating")
            try end(id, &node, code: 0)
        }
        #expect(node.running(id).isEmpty)
        #expect(node.tasks(id).count == 6)
        #expect(node.store.services[id]?.updateStatus?.state == "completed")
    }

    @Test func `a task that could stay in spite of new constraints goes when its node no longer meets them`() throws {
        var node = started()
        try setNode(&node) { $0.labels = ["zone": "a"] }
        var spec = NodeHarness.spec("web")
        let id = try node.createService(spec)
        let task = try #require(node.running(id).first)
        spec.taskTemplate.placement = Placement(constraints: ["node.labels.zone==a"])
        try update(id, to: spec, &node)
        node.advance(.seconds(10))
        #expect(node.running(id).map(\.id) == [task.id])
        try setNode(&node) { $0.labels = ["zone": "b"] }
        #expect(node.running(id).isEmpty)
        #expect(node.store.tasks[task.id]?.status.err == SwarmTask.unfitError)
    }
}
