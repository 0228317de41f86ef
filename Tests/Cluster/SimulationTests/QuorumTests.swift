import Simulation
import Testing

/// Managers leave, are demoted and stall, in clusters on virtual time.
@Suite struct QuorumTests {
    private static let millisecond: Int64 = 1_000_000
    private static let second: Int64 = 1_000_000_000
    private static let seeds: Range<UInt64> = 1..<7

    /// A cluster at rest with the daemon's timeouts, and its managers, the leader first.
    private func cluster(seed: UInt64, managers: Int = 3) throws -> (world: World, managers: [Int]) {
        var plan = WorldPlan()
        (plan.managers, plan.workers, plan.hasFaults, plan.hasClients) = (managers, 1, false, false)
        plan.sharesSteps = true
        var world = World(seed: seed, plan: plan)
        world.begin()
        try world.advance(to: 6 * Self.second)
        try world.createService(replicas: 2)
        try world.settle()
        let leader = try #require(world.leader)
        return (world, [leader] + (0..<managers).filter { $0 != leader })
    }

    private func finishRequests(_ world: inout World) throws {
        for _ in 0..<15_000 where world.hasOpenRequests { try world.advance(by: Self.millisecond) }
        #expect(!world.hasOpenRequests)
    }

    @Test(arguments: seeds, [[1, 2], [0, 1], [2, 0]])
    func `the third manager leads alone after two leave together`(seed: UInt64, leaving: [Int]) throws {
        var (world, managers) = try cluster(seed: seed)
        for place in leaving {
            try world.leave(managers[place])
            try world.advance(by: [0, 3, 40, 300][Int(seed % 4)] * Self.millisecond)
        }
        try world.advance(by: 4 * Self.second)
        let survivors = managers.indices.filter { !leaving.contains($0) }.map { managers[$0] }
        #expect(managers.filter(world.isRunning) == survivors)
        #expect(world.voters == survivors)
        try world.settle()
    }

    @Test(arguments: seeds)
    func `the fifth manager leads alone after four leave together`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed, managers: 5)
        let survivor = managers.remove(at: Int(seed % 5))
        for manager in managers { try world.leave(manager) }
        try world.advance(by: 8 * Self.second)
        #expect(!managers.contains(where: world.isRunning))
        #expect(world.voters == [survivor])
        try world.settle()
    }

    @Test(arguments: seeds)
    func `two managers that leave wait for a third that stalls twice`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        world.stall([managers[0]], for: 4 * Self.second)
        for manager in managers.dropFirst() { try world.leave(manager) }
        try world.advance(by: 4 * Self.second + Self.millisecond)
        world.stall([managers[0]], for: 3 * Self.second)
        try world.advance(by: 15 * Self.second)
        #expect(world.voters == [managers[0]])
        try world.settle()
    }

    @Test(arguments: seeds)
    func `all managers can leave together`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        for manager in managers { try world.leave(manager) }
        try world.advance(by: 12 * Self.second)
        #expect(!managers.contains(where: world.isRunning))
    }

    @Test(arguments: seeds)
    func `a manager can be switched off as soon as its demotion returns`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        let survivor = managers.remove(at: Int(seed % 3))
        for manager in managers {
            try world.demote(manager, through: survivor)
            try finishRequests(&world)
            world.switchOff(manager)
            try world.advance(by: 1500 * Self.millisecond)
        }
        try world.advance(by: 3 * Self.second)
        #expect(world.lastError == nil)
        #expect(world.voters == [survivor])
    }

    @Test(arguments: seeds)
    func `one manager is demoted while another leaves`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        let survivor = managers.remove(at: Int(seed % 3))
        try world.demote(managers[0], through: survivor)
        try world.leave(managers[1])
        try world.advance(by: 6 * Self.second)
        #expect(!world.isRunning(managers[1]))
        #expect(world.voters.contains(survivor))
        try world.settle()
    }

    @Test func `a demoted manager cannot be removed while the quorum needs its vote`() throws {
        var (world, managers) = try cluster(seed: 1)
        // The change of voters waits for this manager, which gossip has yet to miss.
        world.stall([managers[2]], for: 2 * Self.second)
        try world.demote(managers[1], through: managers[0])
        try world.advance(by: 200 * Self.millisecond)
        try world.removeNode(managers[1])
        try world.advance(by: 200 * Self.millisecond)
        #expect(world.lastError?.contains("until its demotion completes") == true)
        try world.settle()
        #expect(world.voters == [managers[0], managers[2]].sorted())
    }

    @Test(arguments: seeds)
    func `stalls of the machine that all managers share cause no election`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        let term = world.term
        for length: Int64 in [650, 720, 800, 1100, 2500, 9000] {
            world.stall(managers + [3], for: length * Self.millisecond)
            try world.advance(by: (length + 330) * Self.millisecond)
            #expect(world.leader == managers[0])
        }
        #expect(world.term == term)
    }

    @Test(arguments: seeds)
    func `failover takes less than two seconds, also just after a stall`(seed: UInt64) throws {
        var (world, managers) = try cluster(seed: seed)
        world.stall(managers + [3], for: 3 * Self.second)
        try world.advance(by: 3200 * Self.millisecond)
        world.kill(managers[0])
        try world.advance(by: 1500 * Self.millisecond)
        #expect(world.leader != nil)
    }

    private func errorOfWrite(_ world: inout World, through manager: Int) throws -> String {
        try world.advance(by: 3 * Self.second)
        try world.scaleService(to: 3, through: manager)
        try finishRequests(&world)
        let error = world.lastError ?? ""
        #expect(error.hasPrefix("rpc error: code = Unknown desc = The swarm does not have a leader."))
        return error
    }

    @Test func `a new cluster is advised when most managers are gone`() throws {
        var (world, managers) = try cluster(seed: 1)
        for manager in managers.dropFirst() { world.kill(manager) }
        let error = try errorOfWrite(&world, through: managers[0])
        #expect(error.contains("Only 1 of 3 managers"))
        #expect(error.contains("node-\(managers[1]), node-\(managers[2])"))
        #expect(error.contains("--force-new-cluster"))
    }

    @Test func `starting the daemons is advised while their hosts are up`() throws {
        var (world, managers) = try cluster(seed: 1)
        world.stall(Array(managers.dropFirst()), for: 60 * Self.second)
        let error = try errorOfWrite(&world, through: managers[0])
        #expect(error.contains("swarmd does not respond: node-\(managers[1]), node-\(managers[2])"))
        #expect(!error.contains("--force-new-cluster"))
    }

    @Test func `waiting is advised while the managers run and cannot elect a leader`() throws {
        var (world, managers) = try cluster(seed: 1)
        // Gossip still reaches every manager through the worker.
        world.separate(managers)
        let error = try errorOfWrite(&world, through: managers[0])
        #expect(error.contains("The quorum is not lost"))
        #expect(!error.contains("--force-new-cluster"))
    }
}
