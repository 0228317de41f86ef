import Reports
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Diagnostics

struct RestartTests {
    private func running(_ change: (inout ServiceSpec) -> Void = { _ in }) -> TestSwarm {
        var swarm = TestSwarm(nodes: 1)
        swarm.create("web", change)
        swarm.startTasks()
        swarm.advance(60)
        return swarm
    }

    @Test func `a healthy service has only its placement and its rules to show`() throws {
        let explanation = try running().explain()
        #expect(explanation.status == .ok && explanation.reasons == ["placement", "metadata-closed"])
        #expect(explanation.summary == "1 of 1 task running")
    }

    @Test func `a crash is a problem until the replacement runs`() throws {
        var swarm = running()
        let crashed = try swarm.task()
        try swarm.fail(code: 139)
        swarm.advance(2)
        let finding = try swarm.finding("exited")
        #expect(finding.severity == .problem && finding.message == "task web.1 exited with code 139, SIGSEGV")
        #expect(finding.details[0] == "Task \(crashed.id) ended on node1 2s ago, after running for 1m.")
        #expect(finding.exit == Explanation.Exit(code: 139, signal: "SIGSEGV", isOutOfMemory: false))
        #expect(try swarm.explain().wantedOutput.map(\.taskID) == [crashed.id])
        let delay = try swarm.finding("restart-delay")
        #expect(delay.details == ["web.1 on node1: starts in 3s, after a delay of 5s"])
        #expect(delay.until == swarm.now + .seconds(3))
        swarm.advance(3)
        swarm.startTasks()
        #expect(try swarm.explain().status == .ok)
        #expect(try swarm.finding("exited", of: "web.1").message == "the previous task exited with code 139, SIGSEGV")
        #expect(try swarm.explain(crashed.id).mentions("It was replaced by \(swarm.task().id), which is running"))
    }

    @Test func `a crash loop is a problem even while a task runs, and stops being one`() throws {
        var swarm = running()
        for code in 1...3 {
            try swarm.fail(code: code)
            swarm.advance(5)
            swarm.startTasks()
        }
        let finding = try swarm.finding("exited", of: "web.1")
        #expect(finding.severity == .problem && finding.exit?.code == 3)
        #expect(finding.details.count { $0.hasPrefix("Before that") } == 2)
        #expect(try swarm.explain().mentions("At least 3 tasks of this slot have ended in the last 5m"))
        swarm.advance(300)
        #expect(try swarm.explain().status == .ok)
    }

    @Test func `an out-of-memory kill names the limit, or its absence`() throws {
        var limited = running { $0.taskTemplate.resources = .init(limits: ResourceLimit(memoryBytes: 64 << 20)) }
        try limited.fail(code: 137, suffix: ": out of memory")
        let finding = try limited.finding("out-of-memory")
        #expect(finding.exit == Explanation.Exit(code: 137, signal: "SIGKILL", isOutOfMemory: true))
        #expect(
            finding.details.contains("Its memory limit is 64MiB.") && finding.remedies[0].contains("--limit-memory"))
        var unlimited = running()
        try unlimited.fail(code: 137, suffix: ": out of memory")
        #expect(try unlimited.finding("out-of-memory").remedies[0].contains("--reserve-memory"))
    }

    @Test(arguments: [
        ("No such image: app:1", "image-unavailable"),
        ("No such image: app:1: registry-1.docker.io: toomanyrequests: Rate exceeded", "registry-limit"),
        ("unauthorized: authentication required: r.io refused the credentials given for app", "registry-login-refused"),
        ("invalid mount config for type \"bind\": bind source path does not exist: /x", "mount-failed"),
        ("port 80/tcp is already in use by another process on this host", "port-in-use"),
        ("exec: \"serve\": executable file not found in $PATH", "command-not-started"), ("disk on fire", "failed"),
    ])
    func `a task that never ran shows its error and has no output`(error: String, reason: String) throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create()
        swarm.report(try swarm.task(), .rejected) { $0.err = error }
        let finding = try swarm.finding(reason)
        #expect(finding.details.contains("Error: \(error)") && finding.remedies.count == 1)
        #expect(finding.exit == nil && finding.output == nil)
    }

    @Test func `slots that fail alike share a finding, and further causes are counted`() throws {
        var swarm = TestSwarm(nodes: 1)
        swarm.create(replicas: 9)
        swarm.startTasks()
        for slot in 1...9 { try swarm.fail("web.\(slot)", code: min(slot, 7)) }
        let findings = try swarm.explain().findings.filter { $0.reason == "exited" }
        #expect(findings.map(\.taskCount) == [3, 1, 1, 1, 1] && findings[0].output?.task == "web.9")
        #expect(try swarm.finding("more-failures").message.hasPrefix("tasks ended in 2 more ways"))
        #expect(try swarm.explain(listsAll: true).findings.count { $0.reason == "exited" } == 7)
    }

    @Test func `exhausted restart attempts are named`() throws {
        var swarm = running { $0.taskTemplate.restartPolicy = RestartPolicy(delay: 0, maxAttempts: 2) }
        for _ in 0..<3 {
            #expect(try !swarm.explain().reasons.contains("restarts-exhausted"))
            try swarm.fail()
            swarm.startTasks()
        }
        let message = "task web.1 is not restarted: the limit of 2 restart attempts is reached"
        #expect(try swarm.finding("restarts-exhausted").message == message)
        #expect(try swarm.explain("web.1").reasons == ["exited", "restarts-exhausted"])
    }

    @Test func `a command that finishes is a problem only if it is restarted`() throws {
        var restarted = running()
        restarted.report(try restarted.task(), .complete)
        #expect(try restarted.finding("completed").remedies[0].contains("keep running in the foreground"))
        var once = running { $0.taskTemplate.restartPolicy = RestartPolicy(condition: "on-failure") }
        once.report(try once.task(), .complete)
        #expect(try once.explain().reasons == ["restart-condition", "metadata-closed"] && once.explain().status == .ok)
    }

    @Test func `a job counts completions, and a failure that was retried is history`() throws {
        var swarm = running { $0.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 1)) }
        try swarm.fail("web.0")
        #expect(try swarm.explain().status == .problem)
        swarm.advance(5)
        swarm.report(try swarm.task("web.0"), .complete)
        let explanation = try swarm.explain()
        #expect(explanation.status == .ok && explanation.summary == "1 of 1 task completed, 0 running")
    }

    @Test func `a task replaced after its node went down says so`() throws {
        var swarm = running()
        swarm.addNode(2)
        try swarm.changeNode("id-node1") { $0.status.state = "down" }
        swarm.startTasks()
        let finding = try swarm.finding("stopped", of: "web.1")
        #expect(finding.message == "the previous task was stopped because its node went down")
        #expect(try swarm.explain().status == .ok && swarm.finding("node-down").severity == .info)
    }

    @Test func `a node's evidence is added within its limits`() throws {
        var swarm = running()
        let id = try swarm.task().id
        try swarm.fail(code: 137)
        var (explanation, evidence) = (try swarm.explain(), TaskEvidence())
        evidence.isOutOfMemory = true
        evidence.health = (1...5).map { .init(time: swarm.now, exitCode: $0, output: "") }
        let texts = ["old", "new", String(repeating: "é", count: 5000)]
        evidence.logs = texts.map { .init(time: swarm.now, stream: "stdout", text: $0) }
        explanation.add([id: .success(evidence)], lines: 2)
        let finding = try explanation.finding("exited")
        #expect(finding.exit?.isOutOfMemory == true && finding.output?.note == nil)
        #expect(finding.output?.health.map(\.exitCode) == [3, 4, 5])
        #expect(finding.output?.logs.map(\.text) == ["new", String(repeating: "é", count: 498) + "..."])
    }

    @Test(arguments: [
        (SwarmError.Code.deadlineExceeded, "did not respond in time"),
        (.unavailable, "cannot be reached"), (.notFound, "no longer on node node1"),
    ])
    func `missing evidence is explained`(code: SwarmError.Code, text: String) throws {
        var swarm = running()
        let id = try swarm.task().id
        try swarm.fail()
        var explanation = try swarm.explain()
        explanation.add([id: .failure(SwarmError(code, ""))], lines: 10)
        #expect(try explanation.finding("exited").output?.note?.contains(text) == true)
    }

    @Test func `a node that is down is not asked`() throws {
        var swarm = running()
        try swarm.fail()
        try swarm.changeNode("id-node1") { $0.status.state = "down" }
        #expect(try swarm.explain().wantedOutput.isEmpty)
        #expect(try swarm.finding("exited").output?.note == "No log lines or health output: node node1 is down.")
    }
}
