import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct VerdictTests {
    private var swarm = TestSwarm(nodes: 2)

    private var service: Service { get throws { try #require(swarm.store.services.named("web")) } }

    private func verdict() throws -> String {
        var judge = ServiceJudge(swarm.store, at: swarm.now)
        let verdict = judge.verdict(of: try service)
        #expect(try swarm.explain().verdict == verdict.state.rawValue)
        return verdict.state.rawValue + (verdict.reason.map { " " + $0.rawValue } ?? "")
    }

    private mutating func publish(_ targets: UInt32..., replicas: UInt64 = 1) {
        let ports = targets.map { PortConfig(targetPort: $0, publishedPort: 8000 + $0, publishMode: "host") }
        swarm.create(replicas: replicas) { $0.endpointSpec = EndpointSpec(ports: ports) }
    }

    private mutating func see(
        _ states: Listeners.State..., in name: String = "web.1", as state: TaskState = .running, isLate: Bool = true
    ) throws {
        let task = try swarm.task(name)
        let ports = zip(task.checkedPorts, states).map { Listeners.Port($0, $1, address: "127.0.0.1") }
        swarm.report(task, state) { $0.listeners = Listeners(ports, isOverdue: isLate) }
    }

    @Test mutating func `failing health checks are explained with their count, while the task serves`() throws {
        swarm.create()
        swarm.report(try swarm.task(), .starting) { $0.failedChecks = FailedChecks(count: 1, limit: 3) }
        #expect(try swarm.finding("failing-health-check").details[0].hasSuffix("health check failed (1 of 3)"))
        swarm.report(try swarm.task(), .running) { $0.failedChecks = FailedChecks(count: 2, limit: 3) }
        let finding = try swarm.finding("failing-health-check")
        #expect(finding.severity == .problem && finding.details[0].hasSuffix("health check failed (2 of 3)"))
        #expect(try swarm.task().isServing)
    }

    @Test mutating func `a service is down without a primary, and degraded with two`() throws {
        swarm.create(replicas: 2) { $0.labels = ["com.swarmd.primary.cmd": "role"] }
        swarm.startTasks()
        #expect(try verdict() == "starting no-primary" && PrimaryChecks(swarm.store, at: swarm.now).findings.isEmpty)
        swarm.report(try swarm.task(), .running) { $0.roleReport = RoleReport(probeFailure: "cmd: exit code 127") }
        swarm.advance(31)
        #expect(try verdict() == "down no-primary" && swarm.finding("no-primary").details[0].hasSuffix("code 127"))
        #expect(PrimaryChecks(swarm.store, at: swarm.now).findings.map(\.status) == [.problem])
        for name in ["web.1", "web.2"] { swarm.report(try swarm.task(name), .running) { $0.roleReport = RoleReport() } }
        #expect(try verdict() == "running")
        swarm.advance(3)
        #expect(try verdict() == "degraded several-primaries")
    }

    @Test mutating func `a primary that warns keeps its role, and its service is degraded`() throws {
        swarm.create { $0.labels = ["com.swarmd.primary.http": "8009/primary"] }
        swarm.startTasks()
        swarm.report(try swarm.task(), .running) { $0.roleReport = RoleReport(warning: "no replica") }
        #expect(try verdict() == "degraded primary-warns" && swarm.task().role == .primary)
        #expect(try swarm.finding("primary-warns").message.hasSuffix("no replica"))
        swarm.report(try swarm.task(), .running) { $0.roleReport = RoleReport() }
        #expect(try verdict() == "running")
    }

    @Test mutating func `only a service with a check is healthy, and a silent node proves nothing`() throws {
        swarm.create()
        #expect(try verdict() == "starting")
        swarm.startTasks()
        #expect(try verdict() == "running")
        swarm.report(try swarm.task(), .running) { $0.isChecked = true }
        #expect(try verdict() == "healthy")
        try swarm.changeNode(swarm.task().nodeID) { $0.status.state = "unknown" }
        #expect(try verdict() == "unknown node-silent")
    }

    @Test mutating func `a crashed service stays down through a long restart delay`() throws {
        swarm.create { $0.taskTemplate.restartPolicy = RestartPolicy(delay: 900_000_000_000) }
        try swarm.fail()
        swarm.advance(300)
        #expect(try verdict() == "down exited")
    }

    @Test mutating func `a restart loop counts while the task runs, and then passes`() throws {
        swarm.create()
        for _ in 0..<3 {
            try swarm.fail()
            swarm.advance(6)
            swarm.startTasks()
        }
        #expect(try verdict() == "degraded restarting")
        swarm.advance(120)
        #expect(try verdict() == "running")
    }

    @Test(arguments: [
        (true, false, "completed"), (false, false, "completed"), (true, true, "failed exited"),
        (false, true, "down exited"),
    ])
    mutating func `work that ends is judged by its last task`(isJob: Bool, fails: Bool, expected: String) throws {
        swarm.create {
            if isJob { $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode()) }
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: "none")
        }
        let name = isJob ? "web.0" : "web.1"
        if fails { try swarm.fail(name) } else { swarm.report(try swarm.task(name), .complete) }
        #expect(try verdict() == expected)
    }

    @Test mutating func `a closed port counts after a while, and an optional one only warns`() throws {
        publish(80, 443)
        try see(.closed, .closed, isLate: false)
        #expect(try verdict() == "starting not-listening")
        try see(.loopback, .closed)
        #expect(try verdict() == "unreachable loopback-only" && swarm.explain().status == .problem)
        try see(.loopback, .open)
        #expect(try verdict() == "degraded loopback-only")
        try see(.open, .closed)
        #expect(try verdict() == "running not-listening" && swarm.explain().status == .ok)
    }

    @Test(arguments: [80, 3000] as [UInt32])
    mutating func `a start-first update keeps the reachable task, and rolls back at its deadline`(target: UInt32) throws
    {
        publish(80, 443)
        try see(.open, .closed)
        let old = try swarm.task()
        try swarm.update {
            $0.updateConfig = UpdateConfig(failureAction: "rollback", order: "start-first")
            $0.endpointSpec?.ports?[0].targetPort = target
        }
        #expect(try swarm.task().awaitedPorts == [TaskPort(UInt16(target))])
        try see(.loopback, .loopback, as: .starting)
        #expect(try swarm.explain().mentions("--update-require-listening=false"))
        swarm.advance(601)
        #expect(try service.updateStatus?.cause?.contains("port \(target) only at 127.0.0.1") == true)
        #expect(swarm.store.tasks[old.id]?.isServing == true)
    }

    @Test mutating func `a stop-first update stops at its first unreachable task, and so does the next`() throws {
        publish(80, replicas: 2)
        for name in ["web.1", "web.2"] { try see(.open, in: name) }
        try swarm.update()
        swarm.stopTasks()
        try see(.loopback)
        #expect(try verdict() == "degraded loopback-only")
        swarm.advance(601)
        #expect(try service.updateStatus?.isPaused == true && service.updateStatus?.reason == .missedDeadline)
        try swarm.changeService { ($0.spec.taskTemplate.forceUpdate, $0.updateStatus) = (7, nil) }
        swarm.stopTasks()
        try see(.closed)
        swarm.advance(60)
        #expect(try swarm.task().spec.forceUpdate == 7 && swarm.task().lacksRequiredPorts)
        // A node's last report keeps what it has seen.
        let crashing = try swarm.task()
        swarm.report(crashing, .failed) { $0.listeners = crashing.status.listeners }
        #expect(try service.updateStatus?.reason == .taskFailed)
        #expect(try swarm.task("web.2").spec.containerSpec?.image == "app:1")
    }

    @Test mutating func `a renamed service names the old one, the storage and the remedy`() throws {
        for name in ["old", "web"] {
            swarm.create(name) { spec in
                spec.taskTemplate.containerSpec?.mounts = [Mount(type: "bind", source: "/srv/db", target: "/data")]
                spec.labels = name == "web" ? [OldServiceWait.label: "old"] : [:]
            }
        }
        #expect(try verdict() == "down awaits-old-service")
        let finding = try swarm.finding("awaits-old-service")
        #expect(finding.message == "task web.1 waits for the removal of service old, which has path /srv/db")
        #expect(finding.remedies.map { $0.contains("swarmctl service rm old") } == [true])
    }

    @Test(arguments: [1, VersionTargets.maximumCount + 1])
    func `new targets are warned of where they are too many for start-first to hide`(count: Int) {
        func spec(target: UInt32) -> ServiceSpec {
            let ports = (0..<UInt32(count)).map { PortConfig(targetPort: target, publishedPort: 8080 + $0) }
            return ServiceSpec(endpointSpec: EndpointSpec(ports: ports))
        }
        let old = spec(target: 80)
        var new = spec(target: 81)
        #expect(TargetChange.warning(from: old, to: new) == nil)
        new.updateConfig = UpdateConfig(order: "start-first")
        let warning = TargetChange.warning(from: old, to: new)
        #expect(count == 1 ? warning == nil : warning?.contains("8080/tcp now leads to port 81") == true)
    }

    @Test mutating func `a canary waits for the stable version's ports`() throws {
        publish(80)
        try see(.open)
        try swarm.update { $0.labels?["com.swarmd.canary.steps"] = "50%:manual" }
        #expect(try swarm.task().isCanary == true && swarm.task().awaitedPorts == [TaskPort(80)])
    }
}
