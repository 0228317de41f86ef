import Simulation
import Testing

/// Extra time for silent nodes follows measured lateness. Gossip probes differently from 16 nodes on.
@Suite struct OverloadTests {
    private static let millisecond: Int64 = 1_000_000
    private static let second: Int64 = 1_000_000_000
    private static let sizes: [Int] = [5, 16]

    private func idle(nodes: Int, seed: UInt64 = 1) throws -> World {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (3, nodes - 3, false, false)
        plan.sharesSteps = true
        var world = World(seed: seed, plan: plan)
        world.begin()
        try world.advance(to: 8 * Self.second)
        try world.settle()
        return world
    }

    /// The leader stalls for longer and longer, as under a rising load.
    private func late(nodes: Int) throws -> World {
        var world = try idle(nodes: nodes)
        let (leader, term) = (try #require(world.leader), world.term)
        for milliseconds: Int64 in [400, 400, 1200, 1200] {
            world.stall([leader], for: milliseconds * Self.millisecond)
            try world.advance(by: (milliseconds + 1000) * Self.millisecond)
        }
        #expect(world.term == term)
        return world
    }

    /// Freezes the leader of a copy, and returns the milliseconds until the next term.
    private func failover(in start: World) throws -> Int64 {
        var (world, milliseconds) = (start, Int64(0))
        world.stall([try #require(world.leader)], for: 20 * Self.second)
        while world.term == start.term, milliseconds < 15_000 {
            try world.advance(by: 50 * Self.millisecond)
            milliseconds += 50
        }
        return milliseconds
    }

    @Test(arguments: UInt64(1)...3)
    func `a frozen leader of 16 idle nodes is replaced as soon as one of 5`(seed: UInt64) throws {
        let times: [Int64] = try Self.sizes.map { try failover(in: idle(nodes: $0, seed: seed)) }
        #expect(times[1] <= 2 * times[0] && times[0] <= 1500, "\(times)")
    }

    @Test(arguments: sizes)
    func `a late swarm waits for a busy node, and not for a lost one`(nodes: Int) throws {
        let start = try late(nodes: nodes)
        let leader = try #require(start.leader)
        let followers = (0..<3).filter { $0 != leader }

        var busy = start
        for stalled in [[leader], followers + [3, 4]] {
            busy.stall(stalled, for: 5 * Self.second)
            try busy.advance(by: 7 * Self.second)
        }
        #expect(busy.leader == leader && busy.term == start.term)
        #expect(busy.lastLogIndex(of: leader) == start.lastLogIndex(of: leader), "a node's state changed")

        var cutOff = start
        cutOff.cutOff([leader])
        try cutOff.advance(by: 2 * Self.second)
        #expect(cutOff.leader.map(followers.contains) == true)

        #expect(try failover(in: start) <= 12_000)
    }

    @Test(arguments: sizes)
    func `a leader that is on time does not wait for a frozen worker`(nodes: Int) throws {
        var world = try idle(nodes: nodes)
        let leader = try #require(world.leader)
        let index = world.lastLogIndex(of: leader)
        world.stall([4], for: 20 * Self.second)
        try world.advance(by: 3 * Self.second)
        #expect(world.lastLogIndex(of: leader) > index)
    }

    @Test(arguments: sizes, [Int64(500), 8000])
    func `one pause of the leader does not slow the next failover`(nodes: Int, milliseconds: Int64) throws {
        var world = try idle(nodes: nodes)
        world.stall([try #require(world.leader)], for: milliseconds * Self.millisecond)
        try world.advance(by: (milliseconds + 2000) * Self.millisecond)
        #expect(try failover(in: world) <= 1500)
    }

    @Test(arguments: sizes)
    func `a slow worker does not slow a failover`(nodes: Int) throws {
        var world = try idle(nodes: nodes)
        for _ in 0..<12 {
            world.stall([4], for: 700 * Self.millisecond)
            try world.advance(by: 1500 * Self.millisecond)
        }
        #expect(try failover(in: world) <= 1500)
    }

    @Test func `the pauses of former leaders do not slow a failover`() throws {
        var world = try idle(nodes: 5)
        var paused: Set<Int> = []
        while let leader = world.leader, paused.insert(leader).inserted {
            #expect(try failover(in: world) <= 1500)
            world.stall([leader], for: 2 * Self.second)
            try world.advance(by: 4 * Self.second)
        }
        #expect(paused.count > 1)
    }

    @Test func `changes of the wall clock do not slow a failover`() throws {
        var world = try idle(nodes: 16)
        for seconds: Int64 in [3600, -3600, 0] {
            for manager in 0..<3 { world.setClock(of: manager, ahead: seconds) }
            try world.advance(by: Self.second)
        }
        #expect(try failover(in: world) <= 1500)
    }

    @Test func `a swarm that is on time again stops waiting`() throws {
        var world = try late(nodes: 16)
        try world.advance(by: 31 * Self.second)
        // A leader that has stalled repeatedly asks for twice its longest stall, for two minutes.
        #expect(try failover(in: world) <= 4000)
        try world.advance(by: 90 * Self.second)
        #expect(try failover(in: world) <= 1500)
    }
}
