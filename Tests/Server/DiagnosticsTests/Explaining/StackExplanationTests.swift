import Diagnostics
import Reports
import SwarmCore
import SwarmModel
import Testing

@Suite struct StackExplanationTests {
    private func swarm(stack: String = "shop") -> TestSwarm {
        var swarm = TestSwarm(nodes: 1)
        swarm.create("web") { $0.labels = [StackLabel.namespace: stack] }
        swarm.create("db") {
            $0.labels = [StackLabel.namespace: stack]
            $0.reserve(gibibytes: 100)
        }
        swarm.create("unrelated") { $0.reserve(gibibytes: 100) }
        swarm.startTasks()
        return swarm
    }

    @Test func `a stack has the problems of its services, and their background on request`() throws {
        let stack = try swarm().explain("shop")
        #expect(stack.status == .problem && stack.summary == "1 of 2 services ok, 1 with a problem")
        #expect(stack.reasons == ["no-suitable-node", "services"])
        #expect(stack.findings.map(\.service) == ["db", nil])
        #expect(
            try stack.finding("services").details == [
                "db: 0 of 1 task running (down)", "web: 1 of 1 task running (running)",
            ])
        #expect(try swarm().explain("shop", listsAll: true).findings.contains { $0.service == "web" })
    }

    @Test func `a stack's name ranks after a service's and before a prefix of an ID`() throws {
        #expect(try swarm(stack: "web").explain("web").kind == .service)
        #expect(try swarm(stack: "web").explain("web", kind: .stack).kind == .stack)
        #expect(try swarm(stack: "id").explain("id").kind == .stack)
    }

    @Test func `another caller's stack counts as absent`() {
        var audience = Explainer.Audience()
        audience.seesService = { $0.spec.name == "unrelated" }
        #expect(throws: SwarmError(.notFound, "")) { try swarm().explain("shop", for: audience) }
    }
}
