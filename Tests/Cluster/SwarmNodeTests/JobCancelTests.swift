import Jobs
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct JobCancelTests {
    private var swarm = JobSwarm()

    init() throws { try swarm.create("a", ["schedule": "@hourly"]) }

    private mutating func cancel(run: UInt64? = nil, all: Bool = false) throws {
        var command = JobCommand(.cancel, serviceIDs: [try swarm.job("a").service.id], run: run)
        command.cancelsAll = all
        try swarm.submit(LeaderCommand.job(command).request())
    }

    @Test mutating func `a cancelled run stops, is not restarted, and holds up its children until a retry`() throws {
        try swarm.update("a") { $0.taskTemplate.restartPolicy = RestartPolicy(condition: "on-failure") }
        try swarm.create("b", ["after": "a"])
        swarm.advance(3600)
        try cancel()
        #expect(swarm.live("a").map(\.desiredState) == [.shutdown])
        swarm.report("a", .failed)
        swarm.advance(60)
        #expect(try swarm.states("a") == [.cancelled] && swarm.live("a").isEmpty)
        #expect(try swarm.job("b").log.runs.map(\.reason) == ["a was cancelled"])
        try swarm.command(.retry, "a")
        swarm.report("a", .complete)
        #expect(try swarm.states("b") == [.skipped, .running])
    }

    @Test mutating func `the next run's task waits until the cancelled one has stopped`() throws {
        for _ in 0..<2 { try swarm.command(.trigger, "a") }
        swarm.report("a", .running)
        try cancel()
        #expect(swarm.live("a").map(\.jobIteration?.index) == [1])
        swarm.report("a", .shutdown)
        #expect(swarm.live("a").map(\.jobIteration?.index) == [2])
    }

    @Test(arguments: [false, true])
    mutating func `a run that waited for a parent stays cancelled, and its retry waits again`(retries: Bool) throws {
        try swarm.create("b", ["schedule": "@hourly"])
        try swarm.create("c", ["after": "a,b"])
        swarm.advance(3600)
        swarm.report("a", .complete)
        try swarm.command(.cancel, "c")
        if retries { try swarm.command(.retry, "c") }
        #expect(swarm.tasks("c").isEmpty)
        swarm.report("b", .complete)
        #expect(try swarm.states("c") == (retries ? [.cancelled, .running] : [.cancelled]))
    }

    @Test mutating func `a late retry starts a child whose other parent has dropped its run`() throws {
        try swarm.create("b", ["schedule": "@hourly", "history": "1"])
        try swarm.create("c", ["after": "a,b", "history": "1"])
        swarm.advance(3600)
        let first: Timestamp = swarm.time
        swarm.report("b", .complete)
        try cancel()
        swarm.report("a", .shutdown)
        swarm.advance(3600)
        for name in ["a", "b", "c"] { swarm.report(name, .complete) }
        #expect(try swarm.job("b").log.run(scheduledAt: first) == nil)
        try swarm.command(.retry, "a")
        swarm.report("a", .complete)
        #expect(try swarm.job("c").log.runs(.running).map(\.scheduledAt) == [first])
    }

    @Test mutating func `several active runs need a choice`() throws {
        #expect(throws: SwarmError.self) { try cancel() }
        try swarm.update("a") { $0.labels?["com.swarmd.cron.overlap"] = "allow" }
        for _ in 0..<3 { try swarm.command(.trigger, "a") }
        try cancel(run: 2)
        for run in [nil, 2, 9] as [UInt64?] { #expect(throws: SwarmError.self) { try cancel(run: run) } }
        #expect(try swarm.states("a") == [.running, .cancelled, .running])
        try cancel(all: true)
        #expect(try swarm.states("a") == [.cancelled, .cancelled, .cancelled])
    }
}
