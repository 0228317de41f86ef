import Dispatching
import Glibc
import Simulation
import SwarmNode
import Testing

/// Whole clusters on virtual time. What fails here names the command that plays it again, step by step.
@Suite struct SimulationTests {
    @Test(arguments: [31, 33, 37, 38, 41, 83, 98, 104] as [UInt64])
    func `a cluster survives what its seed does to it`(seed: UInt64) {
        var world = World(seed: seed, plan: WorldPlan(seed: seed))
        do throws(Violation) {
            try world.run()
        } catch {
            Issue.record(
                "Scripts/simulate \(seed) fails: \(error)\n\(world.lastLines.joined(separator: "\n"))")
        }
    }

    /// Short runs with every kind of fault; `Scripts/simulate sweep` plays more.
    @Test func `clusters survive jobs, power cuts, rings, departures and moves`() {
        for seed in 1002...1005 as ClosedRange<UInt64> {
            var plan = WorldPlan(seed: seed)
            (plan.isVaried, plan.faultSeconds) = (true, 9)
            plan.sharesSteps = seed % 3 == 0
            var world = World(seed: seed, plan: plan)
            do throws(Violation) {
                try world.run()
            } catch {
                let words = "\(seed) --varied --faults 9\(plan.sharesSteps ? " --shared" : "")"
                Issue.record(
                    "Scripts/simulate \(words) fails: \(error)\n\(world.lastLines.joined(separator: "\n"))")
            }
        }
    }

    /// What varied seeds have found, each named by its cause.
    static let found: [(String, UInt64)] = [
        ("tasks that had been told to stop before their node was removed were looked at by nobody", 10),
        ("of a job's failed tasks the one made last was sought by the clocks of several leaders", 600_043),
        ("a report that was overtaken on its way took back a later one", 600_258),
        ("reads waited for a member that was none any more", 600_879),
        ("a node was promoted on its way out", 702_135),
        ("the last voter but one was demoted for a member that did not vote yet, and never did", 901_325),
        ("a node was asked to balance anew before it knew, after a restart, what it runs", 810_108),
        ("a manager was demoted beside a dead one that gossip had forgotten in a power cut", 2_400_246),
        ("the probe of a member that was removed meanwhile stayed due", 2_400_977),
        ("a manager that was elected on its way out took its vote with it", 2_500_745),
        ("a deaf leader missed a manager's farewell, and let the other voters go", 2_700_005),
        ("a voter that was newer than its snapshot did not stand while its removal was open", 3_301_127),
        ("a node left as a worker while its demotion waited for its vote", 3_400_713),
        ("a leader that was leaving let two other voters go before itself", 3_501_108),
        ("the checker took a leader for well whose slow disk still held back a true verdict of death", 4_300_412),
        ("a manager that was elected on its way out took its vote with it, in another order", 2_500_169),
        ("a manager was demoted beside a dead one, in another order", 2_401_052),
        ("a leader that had removed itself was the only one with the last configuration", 200_223),
    ]

    @Test(arguments: SimulationTests.found)
    func `what a seed has found is found no more`(cause: String, seed: UInt64) {
        var plan = WorldPlan(seed: seed)
        plan.isVaried = true
        var world = World(seed: seed, plan: plan)
        do throws(Violation) {
            try world.run()
        } catch {
            Issue.record("Scripts/simulate \(seed) --varied fails, \(cause): \(error)")
        }
    }

    @Test func `what a node had asked before it restarted is not answered to somebody else`() throws {
        var world = World(seed: 403_185, plan: WorldPlan(seed: 403_185))
        try world.run()
    }

    static func digest(of seed: UInt64) throws -> UInt64 {
        var world = World(seed: seed, plan: WorldPlan(seed: seed))
        try world.run()
        return world.digest
    }

    /// Every process orders its sets and dictionaries otherwise; none of it may show.
    ///
    /// The other process runs this test too. An exit test would never end once any test has left a zombie child.
    @Test func `a seed replays exactly in another process`() throws {
        let digest: String = "digest \(try Self.digest(of: 6))."
        guard getenv("SWARM_PRINT_DIGEST") == nil else { return print(digest) }
        let options: String = "--testing-library swift-testing --filter 'a seed replays exactly in another process'"
        let pipe = try #require(popen("SWARM_PRINT_DIGEST=1 /proc/\(getpid())/exe \(options) 2>&1", "r"))
        var output: [UInt8] = []
        while let byte = UInt8(exactly: fgetc(pipe)) { output.append(byte) }
        #expect(pclose(pipe) == 0)
        #expect(String(decoding: output, as: UTF8.self).contains(digest))
    }
}

/// Every planted fault must be noticed, and nothing be found without it; a checker that never fails proves nothing.
@Suite struct MutantTests {
    /// A seed that notices it, the seconds with faults, and what it says. A change of the protocol can make a seed
    /// stale. Its test then fails, and names another one.
    static let seeds: [(Mutant, UInt64, Int64, String)] = [
        (.appliesStepsBlindly, 1, 12, "another assignment"), (.ignoresGaps, 5, 12, "another assignment"),
        (.acceptsForeignStatuses, 2, 12, "does not run it"),
        (.acknowledgesStatusesEarly, 7, 12, "come to rest"), (.reusesAddresses, 7, 12, "belongs to"),
        (.ignoresConstraints, 39, 12, "against its constraint"), (.liesAboutSyncing, 173, 12, "both led"),
        (.sendsBeforePersisting, 8, 25, "another state"), (.answersBeforeAgreement, 3, 12, "before it was agreed"),
        (.keepsEndpointsOfTheDead, 5, 12, "holds for dead"),
        (.restartsTasksOnLeaderChange, 1, 12, "healthy and wanted"),
        (.readsWithoutAsking, 21, 12, "a read saw"),
        (.appliesPlansInPart, 26, 12, "slot"), (.keepsLostWrites, 8, 12, "belongs to"),
        (.answersFromSpeculation, 1, 12, "is refused"), (.votesTwice, 86, 25, "both led"),
        (.servesReadsUnconfirmed, 191, 12, "a read saw"), (.appliesBeforeCommit, 30, 12, "a read saw"),
        (.losesRefutations, 7, 12, "for dead"), (.skipsFinalPass, 1, 12, "was acknowledged"),
    ]
    static let otherSeedsMax: UInt64 = 400

    @Test(arguments: MutantTests.seeds)
    func `a planted fault is noticed, and nothing without it`(
        mutant: Mutant, seed: UInt64, seconds: Int64, words: String
    ) {
        func notices(_ seed: UInt64) -> Bool { Self.run(seed, seconds, mutant)?.text.contains(words) == true }
        guard notices(seed) else {
            let advice: String =
                (1...Self.otherSeedsMax).first(where: notices).map { "Put seed \($0) into MutantTests.seeds." }
                ?? "Nor does any seed up to \(Self.otherSeedsMax), so its check may be broken. To search further, run "
                + "Scripts/simulate --mutant \(mutant) --all --faults \(seconds) --settle 40 --count 2000"
            Issue.record("seed \(seed) no longer notices \(mutant). \(advice)")
            return
        }
        let clean = Self.run(seed, seconds, mutant, isPlanted: false)
        #expect(clean == nil, "seed \(seed) fails without the fault: \(clean?.text ?? "")")
    }

    @Test func `a seed that fails does so again, with the same words and the same last steps`() throws {
        var plan = WorldPlan(seed: 3)
        (plan.faultSeconds, plan.settleSeconds) = (12, 40)
        Mutant.reusesAddresses.plant(in: &plan, isPlanted: true)
        func end(of seed: UInt64) -> [String] {
            var world = World(seed: seed, plan: plan)
            do throws(Violation) { try world.run() } catch { return [error.text] + world.lastLines }
            return []
        }
        let seed = try #require((1...Self.otherSeedsMax).first { end(of: $0).count > 2 })
        #expect(end(of: seed) == end(of: seed))
    }

    private static func run(
        _ seed: UInt64, _ seconds: Int64, _ mutant: Mutant, isPlanted: Bool = true
    ) -> Violation? {
        var plan = WorldPlan(seed: seed)
        (plan.faultSeconds, plan.settleSeconds) = (seconds, 40)
        mutant.plant(in: &plan, isPlanted: isPlanted)
        var world = World(seed: seed, plan: plan)
        do throws(Violation) { try world.run() } catch { return error }
        return nil
    }
}

/// Scenes that chance would seldom play.
@Suite struct SceneTests {
    private func quiet(managers: Int = 3, workers: Int = 2) throws -> World {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (managers, workers, false, false)
        var world = World(seed: 7, plan: plan)
        world.begin()
        try world.advance(to: 6_000_000_000)
        try world.createService(replicas: 4)
        try world.advance(by: 3_000_000_000)
        try world.settle()
        return world
    }

    @Test func `another leader within two seconds, and nothing healthy is started anew`() throws {
        var world = try quiet()
        let leader = try #require(world.leader)
        let before = world.runningContainers(except: leader)
        world.kill(leader)
        try world.advance(by: 2_500_000_000)
        #expect(world.leader != nil && world.leader != leader)
        try world.advance(by: 4_000_000_000)
        #expect(before.isSubset(of: world.runningContainers(except: leader)))
        world.revive(leader)
        try world.settle()
    }

    @Test func `nine managers go on without four of them, the leader among these`() throws {
        var world = try quiet(managers: 9, workers: 1)
        let leader = try #require(world.leader)
        let lost = [leader] + (0..<9).filter { $0 != leader }.prefix(3)
        for node in lost { world.kill(node) }
        try world.advance(by: 3_000_000_000)
        #expect(world.leader.map { !lost.contains($0) } == true)
        try world.scaleService(to: 8)
        try world.advance(by: 20_000_000_000)
        #expect((0..<10).filter { !lost.contains($0) }.map { world.runningContainers(of: $0).count }.reduce(0, +) == 8)
        for node in lost { world.revive(node) }
        try world.settle()
    }

    @Test func `a manager whose farewell the leader has missed takes no vote with it`() throws {
        var world = try quiet()
        let leader = try #require(world.leader)
        let leaver = try #require((0..<3).last { $0 != leader })
        world.cutLink(leader, leaver)
        try world.leave(leaver)
        try world.advance(by: 2_500_000_000)
        #expect(world.voters.contains(leaver), "what others say of a manager does not dismiss it")
        world.mendLink()
        try world.advance(by: 1_000_000_000)
        #expect(world.voters == (0..<3).filter { $0 != leaver })
        try world.settle()
    }

    @Test func `what a follower has asked of a leader that dies, the next one answers`() throws {
        var world = try quiet()
        let leader = try #require(world.leader)
        let follower = try #require((0..<3).first { $0 != leader })
        let before = world.readsServed
        world.kill(leader)
        for _ in 0..<5 {
            try world.read(at: follower)
            try world.advance(by: 200_000_000)
        }
        try world.advance(by: 1_000_000_000)
        #expect(world.readsServed == before + 5)
    }

    @Test func `without managers every container goes on, and workers come back by themselves`() throws {
        var world = try quiet()
        let before = world.runningContainers(except: -1)
        for node in 0..<3 { world.kill(node) }
        try world.advance(by: 90_000_000_000)
        #expect(world.runningContainers(except: -1) == before)
        for node in 0..<3 { world.revive(node) }
        try world.settle()
        #expect(before.isSubset(of: world.runningContainers(except: -1)))
    }

    @Test func `a node that comes back without managers takes up what runs, and starts nothing`() throws {
        var world = try quiet()
        let before = world.runningContainers(except: -1)
        for node in 0..<5 { world.kill(node) }
        for node in 3..<5 { world.revive(node) }
        try world.advance(by: 20_000_000_000)
        #expect(world.runningContainers(except: -1) == before)
        for node in 3..<5 { #expect(world.adoptedContainers(of: node) == world.runningContainers(of: node)) }
        #expect(!world.adoptedContainers(of: 3).union(world.adoptedContainers(of: 4)).isEmpty)
        for node in 0..<3 { world.revive(node) }
        try world.settle()
        #expect(before.isSubset(of: world.runningContainers(except: -1)))
    }

    @Test func `a worker that its leader does not reach keeps its tasks, and takes new ones through others`() throws {
        var world = try quiet()
        let leader = try #require(world.leader)
        let before = world.runningContainers(except: -1)
        let worker = try #require((3...4).first { !world.runningContainers(of: $0).isEmpty })
        world.cutLink(leader, worker)
        try world.advance(by: 40_000_000_000)
        #expect(world.runningContainers(except: -1) == before)
        try world.scaleService(to: 10)
        try world.settle()
        #expect(before.isSubset(of: world.runningContainers(except: -1)))
        #expect(world.runningContainers(of: worker).count == 2)
        // It has to find its leader anew.
        world.kill(worker)
        world.revive(worker)
        try world.settle()
        world.mendLink()
        try world.settle()
        #expect(before.isSubset(of: world.runningContainers(except: -1)))
    }

    @Test func `a worker that its only manager does not reach keeps its tasks as long as others hear it`() throws {
        var world = try quiet(managers: 1, workers: 3)
        let before = world.runningContainers(except: -1)
        #expect(world.runningContainers(of: 3).count == 1)
        world.cutLink(0, 3)
        try world.advance(by: 40_000_000_000)
        #expect(world.runningContainers(except: -1) == before)
        world.mendLink()
        try world.settle()
        #expect(world.runningContainers(except: -1) == before)
    }

    @Test func `what runs on a worker that no manager reaches is replaced after minutes, whoever hears it`() throws {
        var world = try quiet(managers: 1, workers: 3)
        world.cutLink(0, 3)
        try world.advance(by: 310_000_000_000)
        #expect(world.runningContainers(of: 3).count == 1, "nobody can tell it")
        #expect(world.runningContainers(except: 3).count == 4)
        world.mendLink()
        try world.settle()
        #expect(world.runningContainers(except: -1).count == 4)
    }

    @Test func `a node that was removed while it was away learns so as soon as it is back`() throws {
        var world = try quiet()
        world.kill(4)
        try world.advance(by: 5_000_000_000)
        try world.removeNode(4)
        try world.advance(by: 60_000_000_000)
        world.revive(4)
        try world.advance(by: 6_000_000_000)
        #expect(world.knowsOfItsRemoval(4))
        #expect(world.runningContainers(of: 4).isEmpty)
        try world.settle()
    }

    /// Healed at several moments between two calls.
    @Test(arguments: [60_000, 60_070, 60_140, 60_210] as [Int64])
    func `workers that were cut off together stop what was replaced as soon as they are back`(
        milliseconds: Int64
    ) throws {
        var world = try quiet()
        try world.scaleService(to: 10)
        try world.settle()
        world.cutOff([3, 4])
        try world.advance(by: milliseconds * 1_000_000)
        for node in 3...4 { #expect(!world.runningContainers(of: node).isEmpty, "nobody can tell it") }
        world.mendLink()
        // A quarter of a second until the managers are called, and the time of some messages.
        try world.advance(by: 320_000_000)
        for node in 3...4 { #expect(world.runningContainers(of: node).isEmpty) }
        try world.settle()
    }

    @Test(arguments: [-7200, 7200, 365 * 86_400, -1_700_000_000] as [Int64])
    func `clocks that jump far, and back, restart nothing and keep nothing waiting`(seconds: Int64) throws {
        var world = try quiet()
        let before = world.runningContainers(except: -1)
        let leader = try #require(world.leader)
        for node in [leader, 4] { world.setClock(of: node, ahead: seconds) }
        try world.scaleService(to: 6)
        try world.settle()
        for node in [leader, 4] { world.setClock(of: node, ahead: 0) }
        try world.scaleService(to: 8)
        try world.settle()
        let after = world.runningContainers(except: -1)
        #expect(after.count == 8)
        #expect(before.isSubset(of: after))
    }

    @Test func `one manager makes the cluster anew by force, and the others come back as workers`() throws {
        var world = try quiet()
        let before = world.runningContainers(except: -1)
        for node in 0..<3 { world.kill(node) }
        world.forceNewCluster(2)
        try world.advance(by: 5_000_000_000)
        #expect(world.leader == 2)
        #expect(before.isSubset(of: world.runningContainers(except: -1)))
        world.revive(0)
        world.revive(1)
        try world.settle()
    }
}
