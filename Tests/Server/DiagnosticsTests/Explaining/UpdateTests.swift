import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct UpdateTests {
    private let second: Int64 = 1_000_000_000

    private func running(replicas: UInt64, _ change: (inout ServiceSpec) -> Void = { _ in }) -> TestSwarm {
        var swarm = TestSwarm(nodes: 1)
        swarm.create(replicas: replicas, change)
        swarm.startTasks()
        return swarm
    }

    private func holds(_ swarm: TestSwarm) throws -> [String] {
        try swarm.explain().findings.filter { $0.topic == "update" }.map(\.reason)
    }

    @Test func `an update waits for a drain, a start, its delay and its monitor, and each ends when it says`() throws {
        var swarm = running(replicas: 2)
        let old = try swarm.task()
        try swarm.update { $0.updateConfig = UpdateConfig(delay: 20 * second, monitor: 60 * second) }
        swarm.report(old, .running) { $0.message = "draining: waiting for 3 open connections" }
        var details = try swarm.finding("update-awaits-tasks").details
        #expect(details[0].contains("waits for the previous task to stop") && details[0].contains("3 open connections"))
        #expect(details.contains("With a parallelism of 1, no other task is replaced now."))
        swarm.stopTasks()
        swarm.report(try swarm.task(), .starting) { $0.err = "not ready: connection refused" }
        details = try swarm.finding("update-awaits-tasks").details
        #expect(details[0].hasSuffix("fails its readiness probe and gets no traffic: not ready: connection refused"))
        #expect(try swarm.explain("web.1").reasons.contains("update-awaits-tasks"))
        swarm.startTasks()
        #expect(try swarm.finding("update-delay").until == swarm.now + .seconds(20))
        swarm.advance(19)
        #expect(try holds(swarm) == ["update-delay"])
        swarm.advance(1)
        #expect(try swarm.finding("update-awaits-tasks").tasks.map(\.name) == ["web.2"])
        swarm.stopTasks()
        swarm.startTasks()
        swarm.advance(20)
        #expect(try swarm.finding("update-monitor").until == swarm.now + .seconds(40))
        swarm.advance(40)
        #expect(try holds(swarm) == ["update-completed"] && swarm.explain().status == .ok)
        #expect(try swarm.finding("stopped", of: "web.1").message.hasSuffix("another version of the service"))
    }

    @Test func `the deadline that is shown is the one at which the update pauses`() throws {
        var swarm = running(replicas: 1)
        try swarm.update { spec in
            spec.constrain("node.labels.missing==yes")
            spec.updateConfig = UpdateConfig(order: "start-first")
        }
        #expect(try swarm.finding("update-awaits-tasks").until == swarm.now + .seconds(600))
        #expect(try swarm.explain().mentions("Without progress, the update pauses in 10m."))
        #expect(try swarm.explain().reasons.first == "no-suitable-node")
        swarm.advance(599)
        #expect(try holds(swarm) == ["update-awaits-tasks"])
        swarm.advance(1)
        #expect(try swarm.finding("update-paused").message.hasPrefix("update paused: no progress for 10m"))
    }

    @Test func `a paused update is shown with the failure that paused it`() throws {
        var swarm = running(replicas: 3)
        try swarm.update()
        swarm.stopTasks()
        try swarm.fail(code: 2)
        let explanation = try swarm.explain()
        #expect(explanation.reasons.prefix(2) == ["update-paused", "exited"])
        #expect(explanation.mentions("still to do: 2") && explanation.mentions("swarmctl service rollback web"))

        var service = try #require(swarm.store.services.sorted.first)
        service.isRotationUpdate = true
        swarm.apply([.update(.service(service))])
        #expect(try swarm.explain().mentions("swarmctl secret rotate"))
        #expect(try !swarm.explain().mentions("swarmctl service rollback"))
    }

    @Test func `after an automatic rollback the failure is history`() throws {
        var swarm = running(replicas: 1)
        try swarm.update { $0.updateConfig = UpdateConfig(failureAction: "rollback") }
        swarm.stopTasks()
        try swarm.fail()
        swarm.advance(1)
        #expect(try swarm.explain().mentions("Cause: update rolled back due to failure"))
        swarm.stopTasks()
        swarm.advance(5)
        swarm.startTasks()
        swarm.advance(10)
        #expect(try swarm.explain().reasons == ["rolled-back", "exited", "placement", "metadata-closed"])
        #expect(try swarm.explain().status == .ok)
    }

    @Test func `a host port that the old task holds blocks start-first, and only delays stop-first`() throws {
        var blocked = running(replicas: 1) { $0.publishOnHost(80) }
        var delayed = blocked
        try blocked.update { $0.updateConfig = UpdateConfig(order: "start-first") }
        let finding = try blocked.finding("no-suitable-node")
        #expect(finding.severity == .problem && finding.remedies[0].contains("--update-order stop-first"))
        try delayed.update()
        #expect(try delayed.explain().mentions("waits for the previous task to stop"))
    }

    @Test func `a canary starts, holds and awaits promotion, and its tasks are marked`() throws {
        var swarm = running(replicas: 4)
        try swarm.update { $0.labels = ["com.swarmd.canary.steps": "10%:1m,25%:manual"] }
        #expect(try swarm.finding("canary-starting").until == swarm.now + .seconds(600))
        swarm.startTasks()
        #expect(try swarm.finding("canary-holding").message == "the canary holds at step 1 of 2 (10%) for 1m more")
        swarm.advance(60)
        let finding = try swarm.finding("canary-awaits-promotion")
        #expect(finding.remedies[0].contains("swarmctl service promote web"))
        #expect(finding.tasks.map(\.isCanary) == [true] && finding.details == ["web.1 (canary) on node1 is running"])
        #expect(try swarm.explain().summary == "4 of 4 tasks running, and 1 canary task")
        #expect(try swarm.explain(finding.tasks[0].id).summary.hasPrefix("canary, running on node1"))
    }

    @Test func `a quarantined task that pauses an update is named with its release`() throws {
        var swarm = running(replicas: 1)
        var task = try swarm.task()
        task.quarantine = Quarantine(since: swarm.now, reason: "odd traffic")
        swarm.apply([.update(.task(task))])
        try swarm.update()
        #expect(try swarm.finding("update-paused").details.contains("Not replaced: task web.1 is quarantined."))
        #expect(try swarm.finding("quarantined").remedies[0].contains("quarantine --release \(task.id)"))
    }
}
