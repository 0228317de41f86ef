import SwarmModel
import Testing

@testable import Compose

@Suite struct AutoscaledPlanTests {
    @Test(arguments: [("", 4), ("replicas: 3", 3), ("replicas: 9", 6), ("replicas: 0", 0)] as [(String, UInt64)])
    func `only a stated count replaces the autoscaler's`(line: String, expected: UInt64) throws {
        let wanted = try specs(
            """
            services:
              web:
                image: nginx
                deploy:
                  \(line)
                  labels: {com.swarmd.autoscale.max: "6", com.swarmd.autoscale.connections: "10"}
            """)
        var stored = try #require(wanted.services.first).spec
        stored.mode.replicated?.replicas = 4
        let plan = StackPlan(wanted, over: StackState(services: [Service(id: "s1", spec: stored)]))
        #expect(plan.services[stored.name]?.replicas == expected)
        #expect(plan.changes.contains { $0.kind == .service } == (expected != 4))
    }
}
