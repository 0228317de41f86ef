import Reports
import SwarmModel
import Testing

@testable import Diagnostics

struct QueueReportTests {
    @Test func `it says who is ahead and why, but names no other stack to a limited caller`() throws {
        var swarm = TestSwarm(nodes: 1)
        for (name, priority) in [("mine", 0), ("modest", 0), ("urgent", 7)] {
            swarm.create(name, replicas: 2) {
                $0.labels = [StackLabel.namespace: name, TaskPriority.label: "\(priority)"]
                $0.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 6 << 30))
            }
        }
        #expect(
            try swarm.finding("no-suitable-node", of: "mine").details == [
                "Ahead in the queue: urgent, because its priority is higher (7 against 0).",
                "Ahead in the queue: modest, because its stack has a smaller share "
                    + "(0% at weight 1 against 75% at weight 1).",
            ])
        var limited = Explainer.Audience()
        (limited.isLimited, limited.seesService) = (true, { $0.spec.name == "mine" })
        let shown = try swarm.explain("mine", for: limited)
        #expect(shown.mentions("Ahead in the queue") && !shown.mentions("urgent") && !shown.mentions("against"))
    }
}
