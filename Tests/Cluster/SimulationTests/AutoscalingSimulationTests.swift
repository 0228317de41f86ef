import Store
import SwarmModel
import Testing

@testable import Simulation

@Suite struct AutoscalingSimulationTests {
    @Test func `autoscaled services stay within their bounds through faults`() {
        var decisions: [ScalingDecision] = []
        var wentBothWays: Bool { decisions.contains { $0.to > $0.from } && decisions.contains { $0.to < $0.from } }
        for seed in 1...4 as ClosedRange<UInt64> where !wentBothWays {
            var plan = WorldPlan(seed: seed)
            plan.workloads = ["autoscaling"]
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                Issue.record("Scripts/simulate \(seed) --workload autoscaling fails: \(error)")
            }
            decisions += world.checker.truth.services.sorted.flatMap { $0.scalingDecisions ?? [] }
        }
        #expect(wentBothWays)
    }
}
