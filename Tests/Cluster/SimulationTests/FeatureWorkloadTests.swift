import Simulation
import SwarmCore
import SwarmModel
import Testing

@Suite struct FeatureWorkloadTests {
    /// The features that the leader refuses, or that have no meaning, for a scheduled job and for outside endpoints.
    private static let impossible: [String: Set<String>] = [
        "cron": [
            "autoscale", "canary", "export", "external", "failover", "fault", "lb", "persist", "publish", "ready",
            "rebalance", "start-first",
        ],
        "external": [
            "allow", "autoscale", "backup", "canary", "export", "health", "mount", "node-drain", "quarantine",
        ],
    ]

    @Test func `every option has a generator of valid values`() throws {
        for row in ServiceOptionTable.rows {
            let generator = try #require(OptionGenerator.all[row.key], "add \(row.key) to OptionGenerator.all")
            for value in generator.values { try row.check(value) }
        }
        #expect(OptionGenerator.all.count == ServiceOptionTable.rows.count)
    }

    /// It plays seeds until they have covered all pairs, so a new feature needs no new list of seeds.
    @Test func `every pair of features works together under faults`() {
        let features = FeatureCoverage.features
        var missing = features.flatMap { first in features.filter { $0 > first }.map { (first, $0) } }
        missing.removeAll { Self.impossible[$0]?.contains($1) == true || Self.impossible[$1]?.contains($0) == true }
        for seed in 1...80 as ClosedRange<UInt64> where !missing.isEmpty {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.faultSeconds, plan.hasClients) = (["features"], 12, false)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                Issue.record("Scripts/simulate \(seed) --workload features --faults 12 --no-clients fails: \(error)")
            }
            missing.removeAll(where: world.coverage.covers)
        }
        #expect(missing.isEmpty, "no service had both of \(missing)")
    }
}
