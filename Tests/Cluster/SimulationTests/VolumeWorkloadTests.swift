import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import Simulation

@Suite struct VolumeWorkloadTests {
    @Test func `no acknowledged write is lost through moves, backups, restores and faults`() {
        var completed: Set<VolumeOperation.Action> = []
        var fates: Set<MountVerdict.Fate> = []
        for seed in 4...29 as ClosedRange<UInt64> where seed <= 6 || completed.count < 4 || fates.count < 4 {
            var plan = WorldPlan(seed: seed)
            (plan.workloads, plan.hasClients, plan.isVaried) = (["volumes"], false, seed % 3 == 0)
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch {
                let flags: String = plan.isVaried ? " --varied" : ""
                Issue.record("Scripts/simulate \(seed) --workload volumes --no-clients\(flags) fails: \(error)")
            }
            fates.formUnion(world.volumes.verdicts.checkedFates)
            completed.formUnion(world.checker.truth.volumes.operations.filter { $0.phase == .completed }.map(\.action))
        }
        #expect(completed == [.move, .backup, .restore, .verify] && fates.count == 4)
    }

    @Test func `a move that is requested while the leader plans another one is the only one`() throws {
        var plan = WorldPlan()
        (plan.hasFaults, plan.hasClients, plan.workloads) = (false, false, ["volumes"])
        var world = World(seed: 1, plan: plan)
        world.begin()
        try world.advance(by: 3_000_000_000)
        try world.ask(0, .other, .createService(VolumeWorkload.spec(.single), registryAuth: nil))
        try world.advance(by: 2_000_000_000)
        let volume: TrackedVolume = try #require(world.checker.truth.volumes.all.first)
        let target: ObjectID = try #require(world.nodes.first { $0.id != volume.node }).id
        (world.volumes.drainedAtRest, world.planMilliseconds) = (volume.node, 300...300)
        try world.windDownWorkloads()
        try world.advance(by: 100_000_000)
        try world.ask(0, .other, try LeaderCommand.volume(.move(volume: volume.name, to: target)).request())
        try world.settle()
        #expect(world.checker.truth.volumes.operations.map(\.isRequested) == [true])
    }

    /// The second downtime is long enough for the node to be given up.
    @Test(arguments: [500, 30_000] as [Int64])
    func `a drain moves the data despite any crash at any step`(milliseconds: Int64) throws {
        var plan = WorldPlan()
        (plan.hasFaults, plan.hasClients, plan.workloads) = (false, false, ["volumes"])
        for (seed, crash) in MoveCrash.all.enumerated() {
            var world = World(seed: UInt64(seed), plan: plan)
            world.begin()
            try world.advance(by: 3_000_000_000)
            for kind in [.writer, .partner] as [VolumeWorkload.Kind] {
                try world.ask(0, .other, .createService(VolumeWorkload.spec(kind), registryAuth: nil))
            }
            try world.advance(by: 2_000_000_000)
            let source: ObjectID = try #require(world.checker.truth.volumes.all.first?.node)
            (world.volumes.drainedAtRest, world.volumes.ambush) = (source, (crash, milliseconds))
            try world.windDownWorkloads()
            try world.advance(by: 1_000_000_000)
            #expect(throws: Never.self, "\(crash)") { try world.settle() }
            #expect(world.volumes.crashes == [crash])
            #expect(world.checker.truth.volumes.all.map { $0.node != source && $0.origin == nil } == [true, true])
        }
    }
}
