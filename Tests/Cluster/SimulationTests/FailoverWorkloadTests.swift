import Testing

@testable import Simulation

@Suite struct FailoverWorkloadTests {
    private func world(_ seed: UInt64, _ mutations: WorldMutations = []) -> World {
        var plan = WorldPlan(seed: seed)
        (plan.workloads, plan.hasClients, plan.worldMutations) = (["failover"], false, mutations)
        // Other faults cause elections, each of which delays a successor by a whole lease.
        plan.hasFaults = seed % 2 == 0 && mutations.isEmpty
        return World(seed: seed, plan: plan)
    }

    @Test func `a fenced slot never runs twice, and traffic settles on one primary`() {
        var (kills, handOvers) = (0, 0)
        for seed in 1...40 as ClosedRange<UInt64> where seed <= 6 || kills < 5 || handOvers < 2 {
            var world = world(seed)
            do throws(Violation) { try world.run() } catch {
                let flag = world.plan.hasFaults ? "" : " --calm"
                Issue.record("Scripts/simulate \(seed) --workload failover --no-clients\(flag) fails: \(error)")
            }
            (kills, handOvers) = (kills + world.failover.kills, handOvers + world.failover.handOvers)
        }
        #expect(kills >= 5 && handOvers >= 2)
    }

    @Test func `restarts and elections within the lease stop nothing, and a leader without a quorum renews none`()
        throws
    {
        var plan = WorldPlan()
        (plan.hasFaults, plan.hasClients, plan.workers) = (false, false, 0)
        var world = World(seed: 1, plan: plan)
        world.begin()
        try world.advance(by: 5_000_000_000)
        try world.createService(replicas: 3, labels: ["com.swarmd.fence.after": "30s"])
        try world.advance(by: 3_000_000_000)
        let (first, leader) = (world.runningContainers(except: -1), try #require(world.leader))
        world.kill(leader)
        try world.advance(by: 25_000_000_000)
        world.revive(leader)
        try world.advance(by: 10_000_000_000)
        #expect(first.count == 3 && world.runningContainers(except: -1) == first)
        let lone = try #require(world.leader)
        world.cutOff([lone])
        try world.advance(by: 31_000_000_000)
        #expect(world.runningContainers(of: lone).isEmpty && world.runningContainers(except: lone).count == 2)
        try world.advance(by: 9_000_000_000)
        #expect(world.runningContainers(except: lone).count == 3)
    }

    @Test func `a guard that kills late is noticed`() {
        let isNoticed = (1...20 as ClosedRange<UInt64>).contains { seed in
            var world = world(seed, .killsLate)
            do throws(Violation) { try world.run() } catch { return error.text.contains("runs twice") }
            return false
        }
        #expect(isNoticed)
    }
}
