import Peering
import SwarmCore
import SwarmModel
import Testing

@Suite struct SharePlanTests {
    private var directory: PeerDirectory

    init() throws {
        var idle = catalog(exports: ["web"])
        idle.exports[0].isUnready = true
        let catalogs = [
            ("east", catalog(exports: ["web"])), ("west", catalog(exports: ["web"])), ("idle", idle),
            ("other", catalog(exports: ["db"])),
        ]
        directory = PeerDirectory(peers: try catalogs.map { try peer($0.0, record(linkedTo: $0.1)) })
    }

    private func plan(_ items: String..., unreachable: Set<ObjectID> = []) -> SharePlan {
        SharePlan(
            items.compactMap { PeerShare($0) }, service: "web", stack: nil, in: directory, unreachable: unreachable)
    }

    @Test mutating func `the share of a peer that cannot serve stays in the swarm`() {
        let mixed = plan("east:10%", "idle:20%", "other:30%", "typo:5%")
        #expect(mixed.parts.map(\.state) == [.active, .unready, .notExported, .notLinked])
        #expect(mixed.total.hundredths == 1000)
        directory.peers[0].link.isDown = true
        let none = plan("east:10%", "west:10%", unreachable: ["west-id"])
        var generator = SeededGenerator(seed: 1)
        let targets = none.targets(using: &generator)
        #expect(none.parts.map(\.state) == [.down, .down])
        #expect(targets.isEmpty)
    }

    @Test func `peers are drawn by their weights`() {
        var generator = SeededGenerator(seed: 1)
        let both = plan("east:10%", "idle:50%", "west:30%")
        let draws = (0..<4000).map { _ in both.targets(using: &generator).map(\.peerID) }
        let east = draws.count { $0.first == "east-id" }
        #expect(Set(draws) == [["east-id", "west-id"], ["west-id", "east-id"]])
        #expect((900...1100).contains(east))
        let paused = plan("east:0%").targets(using: &generator)
        #expect(paused.isEmpty)
    }

    @Test func `only a share adds a chain before the balancer`() throws {
        let address = try #require(IPv4Address("10.0.0.2"))
        var rules = RedirectRules(port: 9, failover: [address])
        rules.shares = [address: 0]
        #expect(!rules.replacement.contains("chain shares"))
        rules.shares = [address: 10_000]
        #expect(rules.replacement.contains("mod 10000 <= 9999 redirect to :9"))
    }
}
