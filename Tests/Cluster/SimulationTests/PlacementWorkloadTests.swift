import Store
import SwarmModel
import Testing

@testable import Simulation

@Suite struct PlacementWorkloadTests {
    @Test func `rebalancing ends, sticky slots stay and affinities hold through faults`() {
        var moves = 0
        for seed in 4...15 as ClosedRange<UInt64> {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.isVaried) = (["placement"], seed % 3 == 0)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                let flags = plan.isVaried ? " --varied" : ""
                Issue.record("Scripts/simulate \(seed) --workload placement\(flags) fails: \(error)")
            }
            moves += world.checker.truth.tasks.count { $0.move?.state == .completed }
        }
        #expect(moves >= 10)
    }
}
