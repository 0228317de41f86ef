import Simulation
import Testing

struct SidecarWorkloadTests {
    @Test(arguments: ["failover", "sharing", "volumes"])
    func `sidecars keep the invariants of other workloads`(name: String) {
        var plan = WorldPlan(seed: 1)
        (plan.workloads, plan.faultSeconds, plan.hasClients) = ([name, "sidecars"], 12, false)
        var world = World(seed: 1, plan: plan)
        do throws(Violation) { try world.run() } catch {
            Issue.record("seed 1 of \(plan.workloads), with --faults 12 --no-clients: \(error)")
        }
    }
}
