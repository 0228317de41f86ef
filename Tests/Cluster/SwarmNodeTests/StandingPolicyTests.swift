import Admission
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmNode

@Suite struct StandingPolicyTests {
    private func canary(_ change: (inout ServiceSpec) -> Void = { _ in }) throws -> RolloutHarness {
        var web = try RolloutHarness(replicas: 2) { $0.set("canary.steps", "10%:manual") }
        try web.update {
            $0.taskTemplate.containerSpec?.image = "v2"
            change(&$0)
        }
        return web
    }

    @Test(arguments: ["crash", "abort", "revision"])
    func `policy from a separate update outlives the version`(end: String) throws {
        var web = try canary()
        try web.update {
            $0.set("allow.from", "none")
            $0.set("drain.pre-stop", "stop-v2")
        }
        switch end {
        case "crash": try web.crash("v2")
        case "abort": try web.rollBack()
        default:
            try web.promote()
            web.pass(60)
            try web.rollBack(to: 1)
        }
        web.pass(60)
        let options = web.service.spec.options
        #expect(web.images == ["v1", "v1"] && options.allowFrom == [] && options.drainPreStop == nil)
    }

    @Test func `a rolling update still returns to the version before it after other changes`() throws {
        var web = try RolloutHarness(replicas: 2) {
            $0.updateConfig = UpdateConfig(delay: 60_000_000_000, failureAction: "rollback")
        }
        try web.deploy("v2")
        web.pass(5)
        try web.update { $0.set("allow.from", "none") }
        try web.update { $0.scale(to: 3) }
        try web.crash("v2")
        web.pass(60)
        #expect(web.images == ["v1", "v1", "v1"] && web.service.spec.options.allowFrom == [])
    }

    @Test func `policy that came with a version goes back with it, and the status says so`() throws {
        var web = try canary { $0.set("allow.to", "none") }
        try web.crash("v2")
        web.pass(60)
        #expect(web.service.spec.options.allowTo == nil && web.message.contains("also ends allow.to"))
    }

    @Test(arguments: ["crash", "abort", "revision"])
    func `a limit on clients outlives the version that it came with`(end: String) throws {
        var web = try canary { $0.set("allow.from", "none") }
        switch end {
        case "crash": try web.crash("v2")
        case "abort": try web.rollBack()
        default:
            try web.promote()
            web.pass(60)
            try web.rollBack(to: 1)
        }
        web.pass(60)
        #expect(web.images == ["v1", "v1"] && web.service.spec.options.allowFrom == [])
    }

    @Test func `stable tasks never get the canary's probe or pre-stop command`() throws {
        var web = try canary {
            $0.set("ready.http", "80/v2")
            $0.set("drain.pre-stop", "stop-v2")
        }
        try web.crash("v1")
        web.pass(10)
        let stable = web.wanted.filter { $0.image == "v1" }
        #expect(stable.map { $0.isServing && $0.options.drainPreStop == nil } == [true, true])
    }

    @Test func `policy that the stable version cannot have is refused`() throws {
        var web = try canary { $0.taskTemplate.resources = .init(reservations: Resources(nanoCPUs: 100_000_000)) }
        let refusal = web.refusal {
            try $0.update {
                $0.set("autoscale.max", "4")
                $0.set("autoscale.cpu", "70%")
            }
        }
        #expect(refusal.contains("canary.steps") && refusal.contains("autoscale.cpu"))
    }

    @Test(arguments: [false, true])
    func `a new quota refuses a rollback only once the old tasks are gone`(isPromoted: Bool) throws {
        var web = try canary { $0.taskTemplate.resources = .init(limits: .init(memoryBytes: 64 << 20)) }
        let policy = try CustomResourceSpec(name: StackPolicy.defaultName, StackPolicy(memoryBytes: 1 << 30))
        try web.node.demand(.resource(.create(policy)))
        if isPromoted { try web.promote() }
        web.pass(60)
        #expect(web.refusal { try $0.rollBack() }.contains("has no memory limit") == isPromoted)
        web.pass(60)
        #expect(web.images == (isPromoted ? ["v2", "v2"] : ["v1", "v1"]))
    }
}
