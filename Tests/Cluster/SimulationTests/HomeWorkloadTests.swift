import Testing

@testable import Simulation

@Suite struct HomeWorkloadTests {
    @Test func `a task without any option starts with its data, or does not start`() {
        var kinds: Set<HomeKind> = []
        for seed in 4...39 as ClosedRange<UInt64> where seed <= 7 || kinds.count < HomeKind.allCases.count {
            var plan = WorldPlan(seed: seed)
            plan.workloads = [HomeWorkload.name]
            plan.hasClients = false
            plan.isVaried = seed % 3 == 0
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                let flags: String = plan.isVaried ? " --varied" : ""
                Issue.record("Scripts/simulate \(seed) --workload homes --no-clients\(flags) fails: \(error)")
            }
            kinds.formUnion(world.volumes.homes.checkedKinds)
        }
        #expect(kinds == Set(HomeKind.allCases))
    }
}
