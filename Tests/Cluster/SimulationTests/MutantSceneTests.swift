import Simulation
import Testing

/// Planted faults that chance would seldom show: each has a scene in which it must be noticed.
@Suite struct MutantSceneTests {
    /// With what is said of it.
    static let scenes: [(Mutant, String)] = [
        (.grantsNoGrace, "although nothing is wrong with it"), (.appliesStalePlans, "belongs to"),
        (.keepsOldAddresses, "come to rest"), (.resendsUnansweredRequests, "nobody asked for last"),
        (.obeysStaleSessions, "node-4 holds another assignment"),
        (.waitsForNoConfirmation, "node-4 still routes to it"),
    ]

    @Test(arguments: scenes)
    func `a planted fault is noticed in its scene, and nothing without it`(mutant: Mutant, words: String) {
        let found = Self.play(mutant, isPlanted: true)
        #expect(found?.text.contains(words) == true, "\(mutant): \(found?.text ?? "nothing was noticed")")
        let clean = Self.play(mutant, isPlanted: false)
        #expect(clean == nil, "the scene of \(mutant) fails without the fault: \(clean?.text ?? "")")
    }

    private static func play(_ mutant: Mutant, isPlanted: Bool) -> Violation? {
        var plan = WorldPlan()
        (plan.hasFaults, plan.hasClients, plan.settleSeconds) = (false, false, 40)
        mutant.plant(in: &plan, isPlanted: isPlanted)
        var world = World(seed: 7, plan: plan)
        world.begin()
        do throws(Violation) {
            try world.advance(to: 6_000_000_000)
            try world.createService(replicas: 4)
            try world.settle()
            switch mutant {
            case .grantsNoGrace: try loseLeader(&world)
            case .appliesStalePlans: try outlivePlan(&world)
            case .keepsOldAddresses: try moveWorker(&world)
            case .resendsUnansweredRequests: try loseAnswer(&world)
            case .obeysStaleSessions: try delayAssignment(&world)
            case .waitsForNoConfirmation: try delayWithdrawal(&world)
            default: Issue.record("\(mutant) has no scene")
            }
            try world.settle()
        } catch { return error }
        return nil
    }

    /// Everybody has been well for long when the leader dies: nobody else may be taken for down.
    private static func loseLeader(_ world: inout World) throws(Violation) {
        try world.advance(by: 20_000_000_000)
        guard let leader = world.leader else { return }
        world.kill(leader)
        try world.advance(by: 6_000_000_000)
        world.revive(leader)
    }

    /// A leader's assignment reaches a worker after the next leader's.
    private static func delayAssignment(_ world: inout World) throws(Violation) {
        guard let leader = world.leader else { return }
        world.delay(from: leader, to: 4, by: 2_000_000_000)
        try world.scaleService(to: 10)
        try world.advance(by: 300_000_000)
        try world.standDown(leader)
        try world.advance(by: 3_000_000_000)
        world.mendLink()
    }

    /// A worker that keeps its task hears late that another task is withdrawn.
    private static func delayWithdrawal(_ world: inout World) throws(Violation) {
        try world.scaleService(to: 10)
        try world.settle()
        guard let leader = world.leader else { return }
        world.delay(from: leader, to: 4, by: 800_000_000)
        try world.scaleService(to: 5)
        try world.advance(by: 3_000_000_000)
        world.mendLink()
    }

    private static func moveWorker(_ world: inout World) throws(Violation) {
        world.kill(4)
        world.move(4)
        try world.advance(by: 10_000_000_000)
        world.revive(4)
    }

    /// A leader dies when its followers hold what one of them has asked for, before it answers. The next leader carries
    /// it out; asked again, it would refuse the client for a change that was made.
    private static func loseAnswer(_ world: inout World) throws(Violation) {
        guard let leader = world.leader else { return }
        let followers = (0..<3).filter { $0 != leader }
        let before = world.lastLogIndex(of: leader)
        try world.scaleService(to: 7, through: followers[0])
        for _ in 0..<1000 where !followers.contains(where: { world.lastLogIndex(of: $0) > before }) {
            try world.advance(by: 100_000)
        }
        #expect(followers.contains { world.lastLogIndex(of: $0) > before })
        world.kill(leader)
        try world.advance(by: 6_000_000_000)
        world.revive(leader)
    }

    /// A leader's plan is under way when it hands over; the next one makes the same tasks; then the first leads again
    /// and gets its old plan.
    private static func outlivePlan(_ world: inout World) throws(Violation) {
        guard let first = world.leader else { return }
        world.planMilliseconds = 8000...8000
        try world.scaleService(to: 7)
        try world.advance(by: 500_000_000)
        world.planMilliseconds = 5...5
        for _ in 0..<12 {
            guard let leader = world.leader else { return }
            try world.standDown(leader)
            try world.advance(by: 500_000_000)
            if world.leader == first { break }
        }
        #expect(world.leader == first)
        try world.advance(by: 8_000_000_000)
    }
}
