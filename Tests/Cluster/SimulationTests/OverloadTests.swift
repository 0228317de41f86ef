import Simulation
import Testing

/// The smallest swarm that counts as large.
@Suite struct OverloadTests {
    private static let second: Int64 = 1_000_000_000

    @Test func `a large swarm waits for a busy leader, and not for a lost one`() throws {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (3, 13, false, false)
        plan.sharesSteps = true
        var start = World(seed: 1, plan: plan)
        start.begin()
        try start.advance(to: 8 * Self.second)
        try start.settle()
        let leader = try #require(start.leader)
        let followers = (0..<3).filter { $0 != leader }

        var busy = start
        for stalled in [[leader], followers + [5, 6]] {
            busy.stall(stalled, for: 5 * Self.second)
            try busy.advance(by: 7 * Self.second)
        }
        #expect(busy.leader == leader && busy.term == start.term)
        #expect(busy.lastLogIndex(of: leader) == start.lastLogIndex(of: leader), "a node's state changed")

        var frozenWorker = start
        frozenWorker.stall([5], for: 20 * Self.second)
        try frozenWorker.advance(by: 3 * Self.second)
        #expect(frozenWorker.lastLogIndex(of: leader) > start.lastLogIndex(of: leader), "a calm leader does not wait")

        var cutOff = start
        cutOff.cutOff([leader])
        try cutOff.advance(by: 2 * Self.second)
        #expect(cutOff.leader.map(followers.contains) == true)

        var frozen = start
        frozen.stall([leader], for: 20 * Self.second)
        try frozen.advance(by: 12 * Self.second)
        #expect(frozen.term > start.term)
    }
}
