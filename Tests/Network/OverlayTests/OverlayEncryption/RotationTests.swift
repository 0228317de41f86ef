import Overlay
import SwarmCore
import Testing

@Suite struct RotationTests {
    private let names = ["a", "b", "c", "d"]

    @Test(arguments: 0..<UInt64(40))
    func `no path breaks in any order of steps, also across elections`(seed: UInt64) throws {
        var swarm = try SimulatedSwarm(names)
        var generator = SeededGenerator(seed: seed)
        for round in 0..<UInt64(3) {
            let former = swarm.keysInUse
            swarm.rotate()
            try swarm.exchange("a")
            for step in 0..<150 {
                let name = names[Int(generator.next() % 4)]
                switch generator.next() % 40 {
                case 0: swarm.directory = KeyDirectory(id: 2 + round * 1000 + UInt64(step), at: .zero)
                case 1..<15: try swarm.exchange(name)
                case 15..<25: swarm.reconcile(name)
                case 25..<35: swarm.shakeHands(name)
                default: swarm.now = swarm.now + .seconds(1)
                }
                try #require(swarm.brokenPaths == [], "round \(round), step \(step)")
            }
            try swarm.settle()
            #expect(swarm.brokenPaths == [] && swarm.unfinished == [])
            #expect(swarm.keysInUse.isDisjoint(with: former))
            #expect(swarm.nodes.values.allSatisfy { $0.devices.count == 1 })
        }
    }

    @Test func `a node whose daemon is down keeps its traffic until a rotation is forced`() throws {
        var swarm = try SimulatedSwarm(names)
        swarm.down = ["d"]
        swarm.rotate()
        try swarm.settle()
        #expect(swarm.brokenPaths == [] && swarm.unfinished == [])
        // The old device serves only that node.
        #expect(swarm.nodes["a"]?.devices[0]?.peers.count == 1)
        #expect(swarm.directory.absentNodes(isUp: { $0 != "d" }, isMember: { _ in true }) == ["d"])
        #expect(swarm.directory.absentNodes(isUp: { $0 != "d" }, isMember: { $0 != "d" }) == [])
        swarm.rotate()
        try swarm.settle()
        #expect(swarm.brokenPaths == ["a>d", "b>d", "c>d", "d>a", "d>b", "d>c"])
        swarm.down = []
        try swarm.settle()
        #expect(swarm.brokenPaths == [])
    }

    @Test func `a blocked second port leaves traffic on the old keys and the rotation unfinished`() throws {
        var swarm = try SimulatedSwarm(["a", "b"])
        swarm.blockedPort = 7948
        swarm.rotate()
        try swarm.settle()
        #expect(swarm.brokenPaths == [] && swarm.unfinished == ["a", "b"])
        swarm.blockedPort = nil
        try swarm.settle()
        #expect(swarm.brokenPaths == [] && swarm.unfinished == [])
    }

    @Test func `a key is not published while its device fails, and never replaces the one that works`() throws {
        var swarm = try SimulatedSwarm(["a", "b"])
        swarm.nodes["b"]?.brokenSlot = 1
        swarm.rotate()
        try swarm.settle()
        #expect(swarm.brokenPaths == [] && swarm.unfinished == ["a", "b"])
        swarm.rotate()
        try swarm.settle()
        #expect(swarm.report(of: "b")?.node.keys.map(\.generation) == [1])
        swarm.nodes["b"]?.brokenSlot = nil
        try swarm.settle()
        #expect(swarm.brokenPaths == [] && swarm.unfinished == [])
    }

    @Test func `a new or rebooted node joins the current generation with one device`() throws {
        var swarm = try SimulatedSwarm(["a", "b"])
        swarm.rotate()
        try swarm.settle()
        try swarm.add("b", at: IPv4Address(0x0A00_0002))
        try swarm.add("c", at: IPv4Address(0x0A00_0003))
        try swarm.settle()
        #expect(swarm.brokenPaths == [])
        #expect(swarm.report(of: "c")?.node.keys.map { [$0.generation, UInt64($0.port)] } == [[2, 7947]])
        #expect(swarm.keysInUse.count == 3)
    }

    @Test func `a removed node loses its peer entry and its route`() throws {
        var swarm = try SimulatedSwarm(["a", "b", "c"])
        let dropped = swarm.nodes["a"]?.state.keepPeers { $0 != "c" }
        swarm.reconcile("a")
        #expect(dropped == ["c"] && swarm.brokenPaths == ["a>c", "c>a"])
        #expect(swarm.nodes["a"]?.routes.count == 1)
    }

    @Test func `an address passes to another node only when its holder is down`() throws {
        var swarm = try SimulatedSwarm(["a", "b"])
        try swarm.add("c", at: IPv4Address(0x0A00_0002))
        #expect(throws: SwarmError(.conflict, "")) { try swarm.settle() }
        #expect(swarm.delivers(from: "a", to: "b"))
        swarm.down = ["b"]
        try swarm.settle()
        #expect(swarm.delivers(from: "a", to: "c") && !swarm.delivers(from: "b", to: "a"))
    }

    @Test func `a new leader continues the generation and its schedule`() throws {
        var swarm = try SimulatedSwarm(["a"])
        swarm.rotate()
        let generation = swarm.directory.generation
        try swarm.settle()
        swarm.directory = KeyDirectory(id: 2, at: Timestamp(nanoseconds: swarm.now.nanoseconds))
        try swarm.exchange("a")
        #expect(swarm.directory.generation == generation)
        #expect(!swarm.directory.isRotationDue(every: .seconds(60), at: generation.startedAt + .seconds(59)))
        #expect(swarm.directory.isRotationDue(every: .seconds(60), at: generation.startedAt + .seconds(60)))
        #expect(!swarm.directory.isRotationDue(every: .seconds(60), at: generation.startedAt + .seconds(-90)))
        #expect(swarm.directory.isRotationDue(every: .seconds(60), at: generation.startedAt + .seconds(-86_400)))
    }

    @Test func `an update holds only what changed, and a malformed report changes nothing`() throws {
        var swarm = try SimulatedSwarm(["a", "b"])
        let cursor = swarm.directory.cursor
        #expect(swarm.directory.update(for: "a", since: cursor).isEmpty)
        #expect(!swarm.directory.update(for: "a", since: nil).isEmpty)
        var report = try #require(swarm.report(of: "b"))
        report.generation?.number = .max
        #expect(throws: SwarmError(.invalidArgument, "")) {
            try swarm.directory.record(report, of: "b", at: .zero) { _ in true }
        }
        #expect(swarm.directory.cursor == cursor)
    }

    @Test func `only one of two nodes starts the first handshake`() throws {
        var swarm = try SimulatedSwarm(["a"])
        try swarm.add("b", at: IPv4Address(0x0A00_0002))
        for name in ["b", "b", "a"] { try swarm.exchange(name) }
        let peers = swarm.nodes.values.flatMap(\.devices.values).flatMap(\.peers.values)
        #expect(peers.count == 2 && peers.count(where: \.sendsKeepalives) == 1)
    }

    @Test func `a session fails without a handshake, or when the last one is too old`() {
        let time = Timestamp(nanoseconds: 1000 * 1_000_000_000)
        func hasFailed(handshake: Int64, age: Duration) -> Bool {
            PeerSession(node: "a", address: IPv4Address(1), port: 1, lastHandshake: handshake, addedAt: .zero)
                .hasFailed(at: .zero + age, time: time)
        }
        #expect(!hasFailed(handshake: 0, age: .seconds(6)) && hasFailed(handshake: 0, age: .seconds(7)))
        #expect(!hasFailed(handshake: 850, age: .seconds(500)) && hasFailed(handshake: 700, age: .seconds(500)))
    }
}
