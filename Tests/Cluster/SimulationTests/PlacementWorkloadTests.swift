import Store
import SwarmModel
import Testing

@testable import Simulation

@Suite struct PlacementWorkloadTests {
    @Test func `rebalancing ends, sticky slots stay and affinities hold through faults`() {
        var moves = 0
        // Seeds 7 and 9 have found faults. The others run only until there have been enough moves.
        for seed in [7, 9, 4, 5, 6, 8] + Array(UInt64(10)...15) where seed == 9 || moves < 3 {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.isVaried) = (["placement"], seed % 3 == 0)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                let flags = plan.isVaried ? " --varied" : ""
                Issue.record("Scripts/simulate \(seed) --workload placement\(flags) fails: \(error)")
            }
            moves += world.checker.truth.tasks.count { $0.move?.state == .completed }
        }
        #expect(moves >= 3)
    }
}
