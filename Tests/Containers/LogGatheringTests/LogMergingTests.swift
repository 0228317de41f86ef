import LogGathering
import SwarmCore
import Testing

@Suite struct LogMergingTests {
    @Test(arguments: [false, true], 0..<5 as Range<UInt64>)
    func `existing lines come in time order, over many answers and beside a dead node`(follow: Bool, seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var world = GatheringWorld(.stack("shop"), follow: follow)
        for task in 0..<7 { world.add("t\(task)", on: "n\(task % 3)") }
        world.add("lost", on: "dead")
        world.dead = ["dead"]
        let lines = (0..<600).map { "\($0) " + String(repeating: "x", count: 3000) }
        for (index, line) in lines.enumerated() {
            world.write("t\(index / 200 + Int.random(in: 0..<4, using: &generator))", line)
        }
        world.look()
        world.run(for: .seconds(10))
        #expect(world.written.map { $0.prefix(4) } == lines.map { $0.prefix(4) })
        #expect(world.warnings.count == 1 && world.isFinished != follow)
    }

    @Test func `a task that is pruned during a slow read is read to its end`() {
        var world = GatheringWorld()
        world.isReaderSlow = true
        world.add("t", on: "n", Array(repeating: String(repeating: "x", count: 3000), count: 300))
        world.look()
        world.places = []
        world.look()
        while !world.isFinished {
            world.run(for: .seconds(10))
            guard world.untaken > 0 else { break }
            world.take()
        }
        #expect(world.written.count == 300 && world.isFinished)
    }
}
