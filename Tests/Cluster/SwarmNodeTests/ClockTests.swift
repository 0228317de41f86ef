import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

/// Nodes whose wall clocks are two hours apart.
@Suite struct ClockTests {
    @Test(arguments: [-7200, 7200])
    func `what a node with a wrong clock reports is dated by the leader's`(seconds: Int) throws {
        let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        var store = ObjectStore()
        var task = SwarmTask(id: "t")
        task.status = TaskStatus(timestamp: start, state: .assigned)
        _ = store.apply(Transaction(actions: [.create(.task(task))], time: start), at: 1)
        var status = TaskStatus(timestamp: start + .seconds(seconds), state: .running, message: "started")
        func report(after wait: Int) -> SwarmTask? {
            let now = start + .seconds(wait)
            let actions = StatusUpdate.statusActions(store, updates: [(taskID: "t", status: status)], at: now)
            guard !actions.isEmpty else { return nil }
            _ = store.apply(Transaction(actions: actions, time: now), at: store.index + 1)
            return store.tasks["t"]
        }
        let running = try #require(report(after: 3))
        #expect(running.status.timestamp == start + .seconds(3))
        #expect(running.runningSince == start + .seconds(3))
        // Told again, it is no news; another word is.
        #expect(report(after: 5) == nil)
        status.err = TaskStatus.unhealthy
        #expect(report(after: 9)?.status.timestamp == start + .seconds(9))
    }

    @Test(arguments: [false, true])
    func `a restarted agent's readiness counts although its date is older`(isReady: Bool) {
        let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        var (store, task) = (ObjectStore(), SwarmTask(id: "t"))
        task.status = TaskStatus(timestamp: start + .seconds(5), state: .running)
        task.status.isNotReady = isReady ? true : nil
        _ = store.apply(Transaction(actions: [.create(.task(task))], time: start), at: 1)
        var status = TaskStatus(timestamp: start + .seconds(1), state: .running)
        status.isNotReady = isReady ? nil : true
        let now = start + .seconds(9)
        let actions = StatusUpdate.statusActions(store, updates: [(taskID: "t", status: status)], at: now)
        _ = store.apply(Transaction(actions: actions, time: now), at: 2)
        #expect(store.tasks["t"]?.status.isReady == isReady)
        #expect(store.tasks["t"]?.status.timestamp == start + .seconds(5))
    }

    @Test(arguments: [false, true])
    func `dates by a leader's clock that was two hours ahead keep nothing waiting`(isReplaced: Bool) throws {
        var node = NodeHarness()
        node.start()
        var seed: UInt64 = 10
        /// The clock is set right, or another leader has one that is.
        func correct() {
            node.time = node.time + .seconds(-7200)
            seed += 1
            if isReplaced { node.restart(seed: seed) } else { node.send(.deadlineReached) }
        }
        var spec = NodeHarness.spec("web", replicas: 3)
        let id = try node.createService(spec)
        spec.taskTemplate.containerSpec?.env = ["A=1"]
        spec.updateConfig = UpdateConfig(parallelism: 1, delay: 1_000_000_000)
        let version = try #require(node.store.services[id]).version.index
        try node.demand(.updateService(id: id, version: version, spec, .init()))
        #expect(node.store.services[id]?.updateStatus?.state == "updating")
        correct()
        node.advance(.seconds(15))
        #expect(node.running(id).count { $0.spec.containerSpec?.env == ["A=1"] } == 3)
        #expect(node.store.services[id]?.updateStatus?.state == "completed")

        node.exit(try #require(node.running(id).first?.status.containerStatus?.containerID), code: 1)
        node.send(.deadlineReached)
        #expect(node.running(id).count == 2)
        correct()
        // The restart policy's delay of five seconds holds nevertheless.
        node.advance(.seconds(4))
        #expect(node.running(id).count == 2)
        node.advance(.seconds(3))
        #expect(node.running(id).count == 3)
        #expect(node.tasks(id).allSatisfy { $0.createdAt <= node.time })
    }
}
