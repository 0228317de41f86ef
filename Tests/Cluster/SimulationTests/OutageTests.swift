import Simulation
import SwarmCore
import Testing

/// What outages do to tasks and leaders, with the daemon's default timeouts.
@Suite struct OutageTests {
    private static let millisecond: Int64 = 1_000_000
    private static let second: Int64 = 1_000_000_000

    /// Five nodes, with one task on each.
    private func cluster(seed: UInt64, managers: Int = 3, delay: String? = nil) throws -> World {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (managers, 5 - managers, false, false)
        plan.sharesSteps = true
        var world = World(seed: seed, plan: plan)
        world.begin()
        try world.advance(to: 6 * Self.second)
        try world.createService(replicas: 5, labels: delay.map { ["com.swarmd.reschedule.after": $0] })
        try world.settle()
        return world
    }

    @Test(arguments: UInt64(1)...9)
    func `no outage shorter than the delay ends a task`(seed: UInt64) throws {
        var world = try cluster(seed: seed)
        var random = SeededGenerator(seed: seed)
        let before = world.runningContainers(except: -1)
        #expect(before.count == 5)
        for length in [14_900, Int64.random(in: 500..<15_000, using: &random)].map({ $0 * Self.millisecond }) {
            let nodes = Array((0..<5).shuffled(using: &random).prefix(.random(in: 1...3, using: &random)))
            switch seed % 3 {
            case 0: world.cutOff(nodes)
            case 1: for node in nodes { world.kill(node) }
            default:
                world.cutOff(nodes)
                world.stall(nodes, for: length)
            }
            try world.advance(by: length)
            world.mendLink()
            for node in nodes where !world.isRunning(node) { world.revive(node) }
            try world.advance(by: 5 * Self.second)
            #expect(world.runningContainers(except: -1) == before, "\(nodes) were away for \(length) ns")
        }
        try world.settle()
    }

    @Test(arguments: [(nil, 15), ("3s", 3), ("30s", 30)] as [(String?, Int64)])
    func `a lost node's task is replaced soon after the delay`(label: String?, seconds: Int64) throws {
        var world = try cluster(seed: 1, delay: label)
        world.cutOff([4])
        try world.advance(by: seconds * Self.second)
        #expect(world.runningContainers(except: 4).count == 4)
        try world.advance(by: 5 * Self.second)
        #expect(world.runningContainers(except: 4).count == 5)
        world.mendLink()
        try world.settle()
    }

    @Test(arguments: [nil, "3s"])
    func `a leader that loses most nodes waits longer, but not for ever`(label: String?) throws {
        var world = try cluster(seed: 2, managers: 1, delay: label)
        world.cutOff([0])
        try world.advance(by: 45 * Self.second)
        #expect(world.runningContainers(of: 0).count == 1)
        try world.advance(by: 22 * Self.second)
        #expect(world.runningContainers(of: 0).count == 5)
    }

    @Test func `the last node to return from a mass outage gets a whole delay`() throws {
        var world = try cluster(seed: 3, managers: 1)
        let before = world.runningContainers(except: -1)
        for node in 1...4 { world.kill(node) }
        try world.advance(by: 25 * Self.second)
        for node in 1...4 {
            world.revive(node)
            try world.advance(by: 5 * Self.second)
        }
        #expect(world.runningContainers(except: -1) == before)
    }

    @Test(arguments: [(2, [0]), (2, [1]), (3, [0]), (3, [0, 1, 2])])
    func `starved managers stop causing elections`(managers: Int, starved: [Int]) throws {
        var world = try cluster(seed: 4, managers: managers)
        var terms: [UInt64?] = []
        for _ in 0..<18 {
            terms.append(world.leader == nil ? nil : world.term)
            for node in starved {
                world.stall([node], for: 1500 * Self.millisecond)
                try world.advance(by: 2100 / Int64(starved.count) * Self.millisecond)
            }
        }
        #expect(terms.suffix(10).allSatisfy { $0 == world.term }, "\(terms)")
    }

    @Test func `a starved leader whose machine is lost gets no extra time`() throws {
        var world = try cluster(seed: 5)
        let leader = try #require(world.leader)
        for milliseconds: Int64 in [550, 550, 1000, 1800, 3000] {
            world.stall([leader], for: milliseconds * Self.millisecond)
            try world.advance(by: (milliseconds + 2000) * Self.millisecond)
        }
        #expect(world.leader == leader)
        world.kill(leader)
        try world.advance(by: 3 * Self.second)
        #expect(world.leader != nil)
    }
}
