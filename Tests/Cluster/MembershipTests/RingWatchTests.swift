import SwarmCore
import Testing

@testable import Membership

@Suite struct RingWatchTests {
    private func world(_ count: Int, seed: UInt64 = 1) -> GossipWorld {
        var world = GossipWorld(count, seed: seed)
        world.startAcquainted()
        world.keepsEffects = true
        return world
    }

    @Test func `a quiet member sends five datagrams a second, and seldom opens a stream`() {
        var world = world(16)
        world.sent = 0
        world.run(for: .seconds(80))
        #expect(world.sent <= 16 * (5 * 80 + 2))
        let exchanges = world.effects.count { if case .openExchange = $0.effect { true } else { false } }
        #expect((16...48).contains(exchanges))
    }

    @Test(arguments: [(16, 8), (100, 2)])
    func `all know of a death within two seconds`(count: Int, seeds: Int) {
        let last = DetectionTests.detection(count, seeds: 1...UInt64(seeds), loss: 0).last
        #expect(last.percentile(99) < 2000)
    }

    @Test func `neighbours on the ring that die together are all found`() {
        var world = world(24)
        for id in world.ids.suffix(2) + world.ids.prefix(2) { world.crash(id) }
        world.run(for: .seconds(4))
        #expect(world.deaths.count == 4 * 20 && !world.deaths.contains(where: \.isFalse))
    }

    @Test func `late answers cause neither deaths nor a flood of handshakes`() {
        var world = world(20)
        world.delayMicroseconds = 45_000...80_000
        world.run(for: .seconds(10))
        #expect(world.effects.count { if case .openStreamPing = $0.effect { true } else { false } } <= 40)
        #expect(world.deaths.isEmpty)
    }

    @Test func `gossip calms down although answers take longer than a probe`() {
        var world = world(20)
        world.delayMicroseconds = 100_000...400_000
        world.run(for: .seconds(30))
        (world.sent, world.deaths) = (0, [])
        world.run(for: .seconds(10))
        #expect(world.sent <= 20 * 5 * 10 && world.deaths.isEmpty)
        #expect(world.nodes.values.allSatisfy { $0.machine.clusterSize == 20 })
    }

    @Test func `members without datagrams stay alive over streams`() {
        var world = world(16)
        world.lossPercent = 100
        world.run(for: .seconds(5))
        #expect(world.deaths.isEmpty)
    }

    @Test func `the halves of a split find each other again`() {
        var world = world(40)
        world.split(Array(world.ids.prefix(20)), Array(world.ids.suffix(20)))
        world.run(for: .seconds(20))
        #expect(world.nodes.values.allSatisfy { $0.machine.clusterSize == 20 })
        world.blocked = []
        world.run(for: .seconds(6))
        #expect(world.nodes.values.allSatisfy { $0.machine.clusterSize == 40 })
    }
}
