import Execution
import SwarmCore
import Testing

@Suite struct PressurePolicyTests {
    @Test func `the kernel's victim is in the container furthest above its reservation, after any build`() throws {
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<2000 {
            var left: Int64 = 900
            let all = (0..<4).map { _ in
                let used = Int64.random(in: 0...left, using: &generator)
                left -= used
                let reserved = Bool.random(using: &generator) ? 0 : Int64.random(in: 0...700, using: &generator)
                return (used: used, reserved: reserved, largest: Int64.random(in: 0...used, using: &generator))
            }
            var ranking = OOMRanking(ownScore: -900, totalBytes: 1000)
            let scores = ranking.scores(
                of: all.map { .init(used: $0.used, reserved: $0.reserved, largestProcess: $0.largest) },
                totalBytes: 1000)
            let (ranks, excess) = (zip(all, scores).map { $0.largest + $1 }, all.map { $0.used - $0.reserved })
            let (top, most) = (try #require(ranks.max()), try #require(excess.max()))
            let victim = try #require(ranks.firstIndex(of: top))
            #expect(scores.allSatisfy { $0 > 0 } && top < 1000)
            #expect(most <= 1 || excess[victim] >= most - 1, "\(all)")
        }
    }

    @Test func `only layers that have taken the lost space are blamed`() {
        let before = LayerGrowth(free: 200, reserve: 100, layers: ["database": 5000, "slow": nil])
        func culprits(_ free: Int64, _ layers: [String: Int64?]) -> [String] {
            LayerGrowth(free: free, reserve: 100, layers: layers).culprits(since: before)
        }
        #expect(culprits(80, ["database": 5015, "new": 105]) == ["new"])
        #expect(culprits(80, ["database": 5000, "a": 40, "b": 40, "c": 40]) == ["a", "b", "c"])
        #expect(culprits(110, ["new": 90]) == [])
        #expect(culprits(0, ["database": 5030, "slow": 900]) == [])
        let full = LayerGrowth(free: 105, reserve: 100, layers: [:])
        #expect(LayerGrowth(free: 75, reserve: 100, layers: ["small": 30]).culprits(since: full) == [])
        #expect(LayerGrowth(free: 45, reserve: 100, layers: ["small": 60]).culprits(since: full) == ["small"])
        #expect(!before.isOutdated(atFree: 151) && before.isOutdated(atFree: 150))
    }
}
