import Simulation
import SwarmCore
import Testing

struct SidecarWorkloadTests {
    private func play(_ seed: UInt64, beside other: String) -> FeatureCoverage {
        var plan = WorldPlan(seed: seed)
        (plan.workloads, plan.faultSeconds, plan.hasClients) = ([other, "sidecars"], 12, false)
        var world = World(seed: seed, plan: plan)
        do throws(Violation) { try world.run() } catch {
            Issue.record("seed \(seed) of \(plan.workloads), with --faults 12 --no-clients: \(error)")
        }
        return world.coverage
    }

    @Test func `a task has sidecars beside every other feature`() {
        var missing = FeatureCoverage.features.filter { $0 != "external" }
        for seed in 1...30 as ClosedRange<UInt64> where !missing.isEmpty {
            let coverage = play(seed, beside: "features")
            missing.removeAll { coverage.covers($0, "sidecar") }
        }
        #expect(missing.isEmpty)
    }

    @Test(arguments: ["failover", "sharing", "volumes"])
    func `sidecars keep the invariants of other workloads`(name: String) { _ = play(1, beside: name) }
}
