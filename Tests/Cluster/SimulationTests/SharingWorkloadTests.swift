import Testing

@testable import Simulation

@Suite struct SharingWorkloadTests {
    @Test func `no stack starves, and preemption never loops`() {
        var preemptions = 0
        for seed in 1...30 as ClosedRange<UInt64> where seed <= 4 || preemptions < 10 {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.hasClients) = (["sharing"], false)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                Issue.record("Scripts/simulate \(seed) --workload sharing --no-clients fails: \(error)")
            }
            preemptions += (world.workloads.first as? SharingWorkload)?.check.preemptions ?? 0
        }
        #expect(preemptions >= 10)
    }
}
