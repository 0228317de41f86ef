import APITypes
import Compose
import Diagnostics
import Store
import SwarmCore
import SwarmModel
import Testing

@testable import Simulation

/// Deploying two files in turn ends like deploying only the second, or the output names the difference.
@Suite struct PathTests {
    /// What could be compared: nothing after a refusal, and only specs if tasks are pending.
    private enum Extent: CaseIterable { case nothing, specs, everything }

    /// Seed 832 removes `platform`. In 965, a start-first update waits for its old task's host port until it pauses.
    /// In 362, a task that publishes no port any more waits for the port of the others.
    @Test(arguments: [1, 362, 832, 965])
    func `the path does not matter`(seed: UInt64) { _ = Seeds.play([seed], Self.compare) }

    @Test func `the path does not matter for many seeds`() throws {
        let seeds: ClosedRange<UInt64> = try Seeds.chosen()
        let extents: [Extent] = Seeds.play(seeds, Self.compare)
        for extent in Extent.allCases { print("compared \(extent): \(extents.count { $0 == extent }) seeds") }
        if seeds.count >= Seeds.usual.count { #expect(extents.count { $0 == .everything } > seeds.count / 2) }
    }

    private static func compare(seed: UInt64, _ change: DrawnChange) throws -> Extent {
        var direct: SimulatedSwarm = try SimulatedSwarm(seed: seed, workers: change.workers)
        var edited: SimulatedSwarm = direct
        try edited.deploy(Deployment(change.first, over: edited.store))
        edited.watch.start()
        var update: Deployment = try Deployment(
            change.second, over: edited.store, prunes: change.prunes, waits: change.waits)
        var findings: [RehearsalReport.Finding] = edited.rehearsal.play(update.request).findings
        // A network that the output reports as unchanged is given to the other swarm too.
        let networks: [NetworkSpec] = try change.first.specs().networks.compactMap { old in
            if update.warns(about: "network \(old.name)") { return old }
            // Without a subnet, a file leaves the management of addresses to the swarm.
            var new: NetworkSpec? = update.specs.networks.first {
                $0.name == old.name && $0.ipamOptions?.configs == nil
            }
            guard new?.ipamOptions != old.ipamOptions else { return nil }
            new?.ipamOptions = old.ipamOptions
            return new
        }
        let output: Deployment = update
        var refusal: SwarmError? = try edited.deploy(update)
        // The plan has named what only `--prune` removes.
        if update.plan.changes.contains(where: { $0.action == .keep && $0.fields.isEmpty }) {
            update = try Deployment(change.second, over: edited.store, prunes: true, waits: change.waits)
            findings += edited.rehearsal.play(update.request).findings
            refusal = try edited.deploy(update)
        }
        try direct.play(RehearsalRequest(networks.map { .createNetwork(spec: $0) }))
        guard try direct.deploy(Deployment(change.second, over: direct.store)) == nil else { return .nothing }

        // Which tasks find no room depends on the order of their arrival.
        let isStuck: Bool =
            !direct.watch.pending.isEmpty
            || (edited.world.unsettled() != nil || !edited.watch.pending.isEmpty)
                && findings.contains { [.pending, .waiting].contains($0.kind) }
        // Old tasks that cannot be replaced keep their networks.
        if isStuck, refusal?.code == .failedPrecondition { return .nothing }
        var differences: [String] = refusal.map { ["only the update is refused: \($0)"] } ?? []
        let (found, expected): (SwarmFacts, SwarmFacts) = (try SwarmFacts(edited), try SwarmFacts(direct))
        differences += Self.differences(found.specifications, expected.specifications)
        if !isStuck {
            differences += Self.differences(found.effects, expected.effects)
            for (name, settings) in found.volumes {
                let written: String = name.replacing(/^slot-\d+/, with: "slot-{{.Task.Slot}}")
                guard !output.warns(about: "volume \(written)") else { continue }
                differences += Self.differences(settings, expected.volumes[name] ?? [])
            }
        }
        guard !differences.isEmpty else { return isStuck ? .specs : .everything }
        let report: [String] =
            ["+ is only after both files, - only after the second alone"] + differences + update.plan.lines
            + output.warnings + findings.map(\.text) + [edited.history]
        throw Violation(text: report.joined(separator: "\n"))
    }

    private static func differences(_ found: Set<String>, _ expected: Set<String>) -> [String] {
        found.symmetricDifference(expected).sorted().map { (found.contains($0) ? "+ " : "- ") + $0 }
    }
}
