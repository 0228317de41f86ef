import Reports
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct WaitJudgeTests {
    private typealias Finding = Explanation.Finding

    private func finding(
        _ severity: Finding.Severity, _ topic: String, _ reason: String, id: String = "t", name: String = "web.1"
    ) -> Finding {
        var finding: Finding = Finding(severity, topic: topic, reason: reason, reason)
        finding.tasks = [Explanation.TaskReference(id: id, name: name, node: nil, isCanary: nil)]
        return finding
    }

    private var pending: Finding { finding(.problem, "scheduling", "no-suitable-node") }
    private func crash(_ number: Int) -> Finding { finding(.problem, "restart", "exited", id: "t\(number)") }

    private func web(_ findings: Finding..., spec: ServiceSpec? = nil, running: Set<ObjectID> = []) -> [WaitEvidence] {
        [WaitEvidence(subject: .service("web"), findings: findings, spec: spec, running: running)]
    }

    /// The second in which the wait ends; nil if it lasts for 20 minutes.
    private func end(_ evidence: (Int) -> [WaitEvidence]) -> Int? {
        var judge: WaitJudge = WaitJudge()
        return stride(from: 0, through: 1200, by: 2).first { second in
            judge.verdict(on: evidence(second), at: Instant(nanoseconds: Int64(second) * 1_000_000_000)) != nil
        }
    }

    @Test func `a crash loop ends the wait, and a task that recovers does not`() {
        #expect(end { web(crash($0 / 8)) } == 64)
        #expect(end { web(crash($0 / 100)) } == 200)
        #expect(end { web(crash(min($0 / 8, 5))) } == nil)
    }

    @Test func `a limited restart policy gets all its attempts`() {
        var spec: ServiceSpec = ServiceSpec(name: "web")
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: "any", maxAttempts: 20)
        let exhausted: Finding = finding(.problem, "restart", "restarts-exhausted")
        #expect(end { web($0 < 160 ? crash($0 / 8) : exhausted, spec: spec) } == 162)
    }

    @Test func `an application may crash while its database starts`() {
        let database: WaitEvidence = WaitEvidence(
            subject: .service("db", isRequired: false), findings: [finding(.waiting, "start", "preparing")])
        #expect(end { web(crash($0 / 8)) + ($0 <= 300 ? [database] : []) } == 360)
    }

    @Test func `only an obstacle that lasts ends the wait`() {
        #expect(end { _ in web(pending) } == 60)
        #expect(end { $0 % 50 == 0 ? web() : web(pending) } == nil)
        #expect(end { _ in web(finding(.waiting, "health", "not-ready")) } == 610)
        #expect(end { _ in web(finding(.waiting, "start", "starting"), finding(.problem, "new", "unknown")) } == nil)
    }

    @Test(arguments: [("5m", 310), ("5s", 60), ("off", nil)] as [(String, Int?)])
    func `a service's deadline sets the time`(deadline: String, second: Int?) {
        let labels: [String: String] = [ServiceOptionTable.prefix + "update.deadline": deadline]
        let spec: ServiceSpec = ServiceSpec(name: "web", labels: labels)
        #expect(end { _ in web(pending, spec: spec) } == second)
    }

    @Test func `an update is judged only by the tasks that it waits for`() {
        #expect(end { _ in web(pending, finding(.waiting, "update", "update-awaits-tasks")) } == 60)
        #expect(end { web(crash($0), finding(.waiting, "update", "update-awaits-tasks", name: "web.2")) } == nil)
        #expect(end { web(crash($0), finding(.waiting, "update", "canary-holding")) } == nil)
    }

    @Test func `a job's tasks may queue behind each other`() {
        var spec: ServiceSpec = ServiceSpec(name: "web")
        spec.mode = ServiceMode(replicatedJob: ReplicatedJobMode(maxConcurrent: 2, totalCompletions: 2))
        #expect(end { web(pending, spec: spec, running: $0 < 200 ? ["other"] : []) } == 260)
    }

    @Test func `a running task's quarantine stops a drain, but not a scale-up`() {
        let held: Finding = finding(.problem, "quarantine", "quarantined")
        #expect(end { _ in [WaitEvidence(subject: .task(id: "t"), findings: [held])] } == 2)
        #expect(end { _ in web(held, running: ["t"]) } == nil)
    }

    @Test func `a rollback is explained by its crash, with escaped log lines`() {
        var cause: Finding = finding(.info, "restart", "exited")
        cause.output = Explanation.Output(taskID: "t", task: "web.1", nodeID: "n", node: "node1")
        cause.output?.logs = [.init(time: Timestamp(nanoseconds: 0), stream: "stdout", text: "\u{1b}[2Jgone")]
        func text(_ findings: Finding...) -> String? {
            WaitWatch.text(of: Explanation(kind: .service, id: "s", name: "web", summary: "", findings: findings))
        }
        #expect(text(cause) == nil)
        #expect(text(finding(.info, "update", "rolled-back"), cause)?.hasSuffix("| \\u001b[2Jgone") == true)
    }

    @Test(arguments: [("constraint", true), ("memory", false), ("availability", false)])
    func `a task is bound to a drained node if no other node is allowed`(otherFails: String, isBound: Bool) {
        var finding: Finding = pending
        finding.nodeGroups = [("n1", "availability"), ("n2", otherFails)].map { id, filter in
            let check: Explanation.Check = Explanation.Check(filter: filter, isPassed: false, detail: "")
            return Explanation.NodeGroup(title: "", count: 1, nodes: [.init(id: id, name: id, checks: [check])])
        }
        #expect(NodeDrainProgress.isBound(finding, to: Node(id: "n1")) == isBound)
    }
}
