import Simulation
import Testing

@Suite struct JobWorkloadTests {
    @Test(arguments: 2...3 as ClosedRange<UInt64>)
    func `no run is doubled, lost or started before its parents, under faults and clock jumps`(seed: UInt64) {
        var plan = WorldPlan(seed: seed)
        (plan.workloads, plan.isVaried) = (["jobs"], seed % 3 == 0)
        var world = World(seed: seed, plan: plan)
        do throws(Violation) { try world.run() } catch {
            Issue.record("Scripts/simulate \(seed) --workload jobs\(plan.isVaried ? " --varied" : "") fails: \(error)")
        }
    }
}
