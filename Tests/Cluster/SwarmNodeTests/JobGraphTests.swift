import Jobs
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct JobGraphTests {
    private var swarm = JobSwarm()

    /// The children come first, as they may from Docker's client.
    private mutating func createDiamond() throws {
        guard case .created(_, let warnings) = try swarm.create("d", ["after": "b,c"], stack: "s") else {
            Issue.record("the job was not created")
            return
        }
        #expect(warnings.count == 2)
        for name in ["b", "c"] { try swarm.create(name, ["after": "a"], stack: "s") }
        try swarm.create("a", ["schedule": "@hourly"], stack: "s")
    }

    @Test mutating func `a failure skips the descendants, and a retry continues from the failed job`() throws {
        try createDiamond()
        try swarm.create("e", ["after": "s/d"])
        swarm.advance(3600)
        #expect(swarm.live("s_b").isEmpty)
        swarm.report("s_a", .complete)
        swarm.report("s_c", .complete)
        #expect(try swarm.states("s_d") == [.waiting] && swarm.tasks("s_d").isEmpty)
        swarm.report("s_b", .failed)
        #expect(try swarm.job("e").log.runs.map(\.reason) == ["s_d was skipped"])
        for name in ["s_a", "s_d"] { #expect(throws: SwarmError.self) { try swarm.command(.retry, name) } }
        try swarm.update("s_b") { $0.labels?["com.swarmd.do"] = "retry" }
        for name in ["s_b", "s_d", "e"] { swarm.report(name, .complete) }
        #expect(try swarm.states("e") == [.skipped, .succeeded])
        #expect(try swarm.job("e").log.runs.allSatisfy { $0.scheduledAt == swarm.time })
        #expect(swarm.tasks("s_a").count == 1 && swarm.tasks("s_c").count == 1)
        #expect(try swarm.job("s_b").service.spec.labels?["com.swarmd.do"] == nil)
        #expect(throws: SwarmError.self) { try swarm.command(.retry, "s_b") }
    }

    @Test mutating func `parents on different schedules meet at the instants that they share`() throws {
        try swarm.create("fast", ["schedule": "@hourly", "history": "1"])
        try swarm.create("slow", ["schedule": "@every 2h"])
        try swarm.create("both", ["after": "fast,slow"])
        let shared = swarm.time + .seconds(7200)
        for _ in 0..<3 {
            swarm.advance(3600)
            swarm.report("fast", .complete)
        }
        #expect(try swarm.job("fast").log.run(scheduledAt: shared) == nil)
        swarm.report("slow", .complete)
        swarm.report("both", .complete)
        #expect(try swarm.job("both").log.runs.map(\.scheduledAt) == [shared])
        try swarm.command(.trigger, "fast", "slow")
        for name in ["fast", "slow"] { swarm.report(name, .complete) }
        #expect(try swarm.states("both") == [.succeeded, .running])
    }

    @Test mutating func `a new child does not run for its parent's past`() throws {
        try swarm.create("a", ["schedule": "@hourly"])
        swarm.advance(3600)
        swarm.report("a", .complete)
        try swarm.create("b", ["after": "a"])
        #expect(try swarm.states("b").isEmpty)
    }

    @Test(arguments: [
        (["schedule": "61 * * * *"], "cron.schedule: in the minute field"), (["schedule": "0 0 30 2 *"], "never comes"),
        (["schedule": "@daily", "timezone": "Mars/Base"], "cron.timezone: unknown time zone"),
        (["after": "nobody"], "cron.after: its parent nobody does not exist"), (["after": "x"], "cycle: x after x"),
        (["after": "plain"], "not scheduled"), (["after": "plain", "schedule": "@daily"], "cannot be used together"),
        (["timeout": "1s"], "no effect by itself"),
    ])
    mutating func `bad labels are refused with the key and the reason`(options: [String: String], text: String) throws {
        try swarm.create("plain", [:])
        let error = #expect(throws: SwarmError.self) { try swarm.create("x", options) }
        #expect(error?.code == .invalidArgument && error?.message.contains(text) == true, "\(error?.message ?? "")")
    }

    @Test mutating func `the step that closes a cycle is refused, in any order`() throws {
        try swarm.create("a", ["after": "c"], stack: "s")
        try swarm.create("c", ["after": "b"], stack: "s")
        let error = #expect(throws: SwarmError.self) { try swarm.create("b", ["after": "a"], stack: "s") }
        #expect(error?.message.contains("s_b after s_a after s_c after s_b") == true)
    }

    @Test mutating func `a caller with a stack limit can neither run nor follow another stack's job`() throws {
        try swarm.create("j7", ["schedule": "@daily"], stack: "s")
        swarm.principal = Principal(.daemon, role: .deployer, stacks: ["t"])
        #expect(#expect(throws: SwarmError.self) { try swarm.command(.trigger, "s_j7") }?.code == .notFound)
        let errors = ["s/j7", "s/j8"].map { parent in
            #expect(throws: SwarmError.self) { try swarm.create("x", ["after": parent], stack: "t") }?.message ?? ""
        }
        #expect(errors[0].filter { $0 != "7" } == errors[1].filter { $0 != "8" })
        try swarm.create("own", ["schedule": "@daily"], stack: "t")
        try swarm.command(.trigger, "t_own")
        #expect(swarm.live("t_own").count == 1)
    }

    @Test mutating func `no run waits for a parent that was created after its time`() throws {
        try swarm.create("a", ["schedule": "@hourly"])
        try swarm.create("b", ["after": "a"])
        swarm.advance(3600)
        swarm.report("a", .complete)
        try swarm.create("c", ["after": "a"])
        try swarm.create("d", ["after": "b,c"])
        swarm.report("b", .complete)
        #expect(try swarm.states("b") == [.succeeded] && swarm.states("d").isEmpty)
    }

    @Test func `a job that is placed with its parent runs where the parent has completed`() throws {
        var swarm = JobSwarm()
        try swarm.create("dump", ["schedule": "@yearly"])
        var spec = JobSwarm.spec("upload", ["after": "dump"])
        spec.set("placement.with", "dump")
        try swarm.submit(.createService(spec, registryAuth: nil))
        try swarm.command(.trigger, "dump")
        let node = try #require(swarm.live("dump").first?.nodeID)
        swarm.report("dump", .complete)
        #expect(swarm.live("upload").map(\.nodeID) == [node])
    }
}
