import Jobs
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct ScheduledJobTests {
    private var swarm = JobSwarm()

    @Test mutating func `only the schedule and --force start a run, not a creation, update or rollback`() throws {
        try swarm.create("j", ["schedule": "@hourly"])
        try swarm.update("j") { $0.taskTemplate.containerSpec?.image = "alpine" }
        var (service, rollback) = (try swarm.job("j").service, ServiceUpdateOptions())
        rollback.rollback = true
        try swarm.submit(.updateService(id: service.id, version: service.version.index, service.spec, rollback))
        #expect(swarm.tasks("j").isEmpty && swarm.revisitAt == swarm.time + .seconds(3600))
        service = try swarm.job("j").service
        swarm.advance(3600)
        #expect(swarm.live("j").first?.spec.containerSpec?.env == ["SWARMD_RUN=1", "SWARMD_RUN_TIME=\(swarm.time)"])
        // The client read the service before the run began.
        let request = ControlRequest.updateService(
            id: service.id, version: service.version.index, service.spec, .init())
        try swarm.submit(request)
        #expect(throws: SwarmError.self) { try swarm.submit(request) }
        #expect(swarm.live("j").map(\.desiredState) == [.complete])
        swarm.report("j", .complete)
        try swarm.update("j") { $0.taskTemplate.forceUpdate = 1 }
        #expect(try swarm.states("j") == [.succeeded, .running])
    }

    @Test mutating func `an update reaches a task that no node takes, and costs no attempt`() throws {
        try swarm.create("j", ["schedule": "@hourly"])
        try swarm.update("j") { $0.taskTemplate.placement = Placement(constraints: ["node.labels.x==y"]) }
        try swarm.command(.trigger, "j")
        #expect(swarm.live("j").map(\.status.state) == [.pending])
        try swarm.update("j") { $0.taskTemplate.placement = nil }
        #expect(swarm.live("j").map(\.status.state) == [.assigned])
        swarm.report("j", .complete)
        #expect(try swarm.states("j") == [.succeeded])
    }

    @Test mutating func `a job without replicas is refused`() throws {
        var spec = JobSwarm.spec("j", ["schedule": "@hourly"])
        spec.mode.replicatedJob?.maxConcurrent = 0
        let error = #expect(throws: SwarmError.self) { try swarm.submit(.createService(spec, registryAuth: nil)) }
        #expect(error?.message.contains("cannot have 0 replicas") == true)
    }

    @Test mutating func `after an outage only the latest instant runs, and only within the deadline`() throws {
        try swarm.create("late", ["schedule": "@hourly"])
        try swarm.create("strict", ["schedule": "@hourly", "deadline": "5m"])
        let start = swarm.time
        swarm.advance(1000 * 3600 + 301)
        let runs = try swarm.job("late").log.runs
        #expect(runs.map(\.scheduledAt) == [start + .seconds(1000 * 3600)])
        #expect(runs.first?.missedSince == start + .seconds(3600))
        #expect(try swarm.states("strict") == [.missed] && swarm.tasks("strict").isEmpty)
    }

    @Test mutating func `the overlap policy queues, adds or replaces`() throws {
        for policy in ["forbid", "allow", "replace"] {
            try swarm.create(policy, ["schedule": "@hourly", "overlap": policy])
        }
        for _ in 0..<3 { swarm.advance(3600) }
        #expect(try swarm.states("forbid") == [.running, .skipped, .waiting])
        #expect(swarm.live("allow").count == 3)
        #expect(try swarm.states("replace") == [.replaced, .replaced, .running])
        #expect(swarm.live("replace").map(\.desiredState) == [.shutdown])
        swarm.report("replace", .shutdown)
        swarm.report("forbid", .complete)
        #expect((swarm.live("replace") + swarm.live("forbid")).map(\.jobIteration?.index) == [3, 3])
        for _ in 0..<20 { swarm.advance(3600) }
        #expect(swarm.live("allow").count == 10)
    }

    @Test mutating func `a run fails at its timeout, or when its retries are used up`() throws {
        try swarm.create("slow", ["schedule": "@hourly", "timeout": "10s"])
        try swarm.create("bad", ["schedule": "@hourly"])
        try swarm.update("bad") { $0.taskTemplate.restartPolicy = nil }
        swarm.advance(3600)
        #expect(swarm.revisitAt == swarm.time + .seconds(10))
        for _ in 0...ScheduledJob.defaultRetries {
            #expect(swarm.live("bad").map(\.desiredState) == [.complete])
            swarm.report("bad", .failed)
            #expect(swarm.live("bad").allSatisfy { $0.desiredState == .ready })
            swarm.advance(5)
        }
        #expect(try swarm.job("bad").log.runs.map(\.reason) == ["exit 1, in the last of 4 attempts"])
        #expect(try swarm.states("slow") == [.failed] && swarm.live("slow").map(\.desiredState) == [.shutdown])
    }

    @Test mutating func `a run's reason does not quote the output of a health check`() throws {
        try swarm.create("j", ["schedule": "@hourly"])
        swarm.advance(3600)
        swarm.report("j", .failed, error: "task: non-zero exit (137): password: dockerexec: unhealthy container")
        #expect(try swarm.job("j").log.runs.map(\.reason) == ["its health check failed"])
    }

    @Test(arguments: [TaskState.assigned, .running])
    mutating func `a lost node costs an attempt only if it had accepted the task`(state: TaskState) throws {
        try swarm.create("j", ["schedule": "@hourly"])
        swarm.advance(3600)
        if state == .running { swarm.report("j", state) }
        try swarm.loseNode(of: "j")
        #expect(try swarm.states("j") == [state == .running ? .failed : .running])
        #expect(swarm.live("j").count { $0.desiredState == .complete } == (state == .running ? 0 : 1))
    }

    @Test mutating func `a suspended job runs only on request, and does not catch up`() throws {
        try swarm.create("j", ["schedule": "@hourly", "suspend": "true"])
        swarm.advance(7300)
        try swarm.command(.trigger, "j")
        swarm.report("j", .complete)
        try swarm.update("j") { $0.labels?["com.swarmd.cron.suspend"] = nil }
        #expect(try swarm.job("j").log.runs.map(\.trigger) == [.manual])
        #expect(swarm.revisitAt == swarm.time + .seconds(3500))
    }

    @Test mutating func `a global job runs on each node, and old runs go with their tasks`() throws {
        var spec = JobSwarm.spec("j", ["schedule": "@hourly", "history": "2"])
        spec.mode = ServiceMode(globalJob: GlobalMode())
        try swarm.submit(.createService(spec, registryAuth: nil))
        for _ in 0..<5 {
            swarm.advance(3600)
            swarm.report("j", .complete)
        }
        #expect(swarm.tasks("j").compactMap(\.jobIteration?.index).sorted() == [4, 4, 5, 5])
        #expect(try swarm.job("j").log.total(.succeeded) == 5)
    }

    @Test mutating func `idle schedules are not read before they are due`() throws {
        for index in 0..<50 { try swarm.create("j\(index)", ["schedule": "\(index + 1) * * * *"]) }
        #expect(swarm.store.serviceIDsToCheck(at: swarm.time).isEmpty)
        #expect(swarm.store.serviceIDsToCheck(at: swarm.time + .seconds(60)) == [try swarm.job("j0").service.id])
    }

    @Test mutating func `a restore does not start missed runs`() throws {
        try swarm.create("j", ["schedule": "@hourly"])
        let now = swarm.time + .seconds(7300)
        let restored = try RestoredSwarm(
            swarm.store, epoch: 0, term: 1, takenAt: swarm.time, manager: Node(id: "m"), at: now)
        (swarm.store, swarm.time) = (restored.store, now)
        swarm.advance(0)
        #expect(try swarm.states("j").isEmpty)
    }
}
