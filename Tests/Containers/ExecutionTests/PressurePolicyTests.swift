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
}
