import Simulation
import Testing

/// Clusters whose nodes are upgraded one at a time, under faults, while an admin tries to confirm the level.
@Suite struct UpgradeTests {
    private func world(seed: UInt64, _ levels: LevelPlan) -> World {
        var plan = WorldPlan(seed: seed)
        (plan.levels, plan.isVaried) = (levels, seed % 3 == 0)
        return World(seed: seed, plan: plan)
    }

    @Test func `the level rises only after the last upgrade and the confirmation`() {
        var used = 0
        for seed in 1...15 as ClosedRange<UInt64> where seed <= 4 || used < 2 {
            var world = world(seed: seed, .rollingUpgrade)
            do throws(Violation) { try world.run() } catch {
                Issue.record("Scripts/simulate \(seed) --upgrade\(seed % 3 == 0 ? " --varied" : "") fails: \(error)")
            }
            if world.hasNewestLevel { used += 1 }
        }
        #expect(used >= 2, "few runs got as far as the newest level")
    }

    @Test func `the checker notices nodes that claim a level that they do not have`() {
        var world = world(seed: 5, .misreported)
        let violation = #expect(throws: Violation.self) { try world.run() }
        #expect(violation?.text.contains("is not upgraded") == true)
    }
}
