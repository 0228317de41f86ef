import Execution
import SwarmCore
import Testing

/// The memory is 1,000 bytes, so sizes and scores have one unit.
@Suite struct OOMRankingTests {
    private typealias Sizes = (used: Int64, reserved: Int64, largest: Int64)

    private func ranks(_ all: [Sizes], host: Int64?, daemonScore: Int = -900) -> [Int64] {
        let raises = OOMRanking(totalBytes: 1000, daemons: [(64, daemonScore)]).raises(
            of: all.map { .init(used: $0.used, reserved: $0.reserved, largestProcess: $0.largest) },
            largestHostProcess: host)
        return zip(all, raises).map { $0.largest + Int64($1) }
    }

    private func nodes() -> [[Sizes]] {
        var generator = SeededGenerator(seed: 1)
        return (0..<1000).map { _ in
            var left: Int64 = 900
            return (0..<4).map { _ in
                let used = Int64.random(in: 0...left, using: &generator)
                left -= used
                let reserved = Bool.random(using: &generator) ? 0 : Int64.random(in: 0...700, using: &generator)
                return (used: used, reserved: reserved, largest: Int64.random(in: 0...used, using: &generator))
            }
        }
    }

    @Test(arguments: [-900, 0])
    func `the victim is in the container furthest above its reservation, after any build`(daemonScore: Int) throws {
        for all in nodes() {
            let (ranks, excess) = (ranks(all, host: 0, daemonScore: daemonScore), all.map { $0.used - $0.reserved })
            let (top, most) = (try #require(ranks.max()), try #require(excess.max()))
            let victim = try #require(ranks.firstIndex(of: top))
            #expect(top < 1000)
            #expect(most < 16 || excess[victim] > most - 16, "\(all)")
        }
    }

    @Test(arguments: [-900, 0], [Int64(80), 200, 500])
    func `no container goes before a larger process of the host`(daemonScore: Int, host: Int64) {
        for all in nodes() {
            for (container, rank) in zip(all, ranks(all, host: host, daemonScore: daemonScore)) {
                #expect(container.used >= host || rank <= host, "\(all)")
            }
        }
    }

    @Test(arguments: [nil, Int64(0), 500]) func `every container goes before an unprotected daemon`(host: Int64?) {
        for all in nodes() { #expect(ranks(all, host: host, daemonScore: 0).allSatisfy { $0 > 64 }, "\(all)") }
        #expect(OOMRanking(totalBytes: 1000, daemons: [(10, -900), (64, 300)]).initialRaise > 364)
    }

    @Test func `scores rise only for a reason, and only as far as needed`() {
        #expect(OOMRanking(totalBytes: 1000, daemons: [(64, -900)]).initialRaise == 0)
        #expect(ranks([(120, 0, 120), (200, 0, 15)], host: nil) == [120, 15])
        #expect(ranks([(120, 0, 120), (520, 0, 16)], host: 0) == [120, 170])
        #expect(ranks(Array(repeating: (60, 0, 60), count: 10), host: 0).allSatisfy { $0 == 60 })
    }

    @Test func `a program's order stays, whatever it sets and its children inherit`() throws {
        var generator = SeededGenerator(seed: 2)
        for _ in 0..<200 {
            var scores = OwnScores()
            var processes: [(own: Int, value: Int)] = [(0, 73)]
            for step in 1...12 {
                let index = Int.random(in: processes.indices, using: &generator)
                let own = try #require([-500, 0, 100, 200, 800, 900, 1000].randomElement(using: &generator))
                switch Int.random(in: 0..<3, using: &generator) {
                case 0: processes.append(processes[index])
                case 1: processes.append((0, 73))
                default: processes[index] = (own, own)
                }
                let raise = step == 12 ? 0 : try #require([0, 31, 146, 702, 989].randomElement(using: &generator))
                let values = scores.raise(Set(processes.map(\.value)), by: raise, initial: 73)
                processes = processes.map { ($0.own, values[$0.value] ?? $0.value) }.sorted { $0.0 < $1.0 }
                #expect(zip(processes, processes.dropFirst()).allSatisfy { ($0.own < $1.own) == ($0.value < $1.value) })
            }
            #expect(processes.allSatisfy { $0.own == $0.value }, "\(processes)")
        }
    }
}
