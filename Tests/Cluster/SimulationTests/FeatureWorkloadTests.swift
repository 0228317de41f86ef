import SwarmCore
import SwarmModel
import Testing

@testable import Simulation

@Suite struct FeatureWorkloadTests {
    @Test func `every option has a generator of valid values`() throws {
        for row in ServiceOptionTable.rows {
            let generator = try #require(OptionGenerator.all[row.key], "add \(row.key) to OptionGenerator.all")
            for value in generator.values { try row.check(value) }
        }
        #expect(OptionGenerator.all.count == ServiceOptionTable.rows.count)
    }

    /// It plays seeds until they have covered everything, so a new feature needs no new list of seeds.
    @Test func `every option, every verb and every pair of features keeps the invariants`() throws {
        var pairs: [(String, String)] = try Self.acceptedPairs()
        var keys: Set<String> = Set(ServiceOptionTable.rows.map(\.key)).subtracting(["do"])
        var verbs: Set<FeatureVerb> = Set(FeatureVerb.allCases)
        for seed in 1...160 as ClosedRange<UInt64> where !pairs.isEmpty || !keys.isEmpty || !verbs.isEmpty {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.faultSeconds, plan.hasClients) = (["features"], 12, false)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                Issue.record("Scripts/simulate \(seed) --workload features --faults 12 --no-clients fails: \(error)")
            }
            pairs.removeAll(where: world.coverage.covers)
            keys.subtract(world.coverage.keys)
            verbs.subtract(world.coverage.verbs)
        }
        #expect(pairs.isEmpty, "no service had both of \(pairs)")
        #expect(keys.isEmpty && verbs.isEmpty, "never drawn: \(keys) \(verbs)")
    }

    /// Only the leader's refusal excuses a pair.
    private static func acceptedPairs() throws -> [(String, String)] {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults) = (1, 0, false)
        var world = World(seed: 1, plan: plan)
        world.begin()
        repeat { try world.advance(by: 3_000_000_000) } while try !FeatureWorkload.prepare(&world, through: 0)
        let features: [String] = FeatureCoverage.features
        return features.flatMap { first in features.filter { $0 > first }.map { (first, $0) } }
            .filter { DrawnService.canHave([$0, $1], in: &world) }
    }
}
