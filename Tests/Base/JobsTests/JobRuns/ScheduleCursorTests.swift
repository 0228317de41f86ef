import SwarmCore
import Testing

@testable import Jobs

@Suite struct ScheduleCursorTests {
    private let start = Timestamp(nanoseconds: 1_800_000_000_000_000_000)

    @Test func `a corrected clock costs no later instant, and the one that ran early does not run again`() throws {
        let schedule = try Schedule("@hourly")
        var cursor = ScheduleCursor(at: start)
        let hours = [1, 5, 1, 2, 3, 4, 5, 6].compactMap { cursor.take(from: schedule, at: start + .seconds($0 * 3600)) }
        #expect(hours.map { ($0.instant.seconds - start.seconds) / 3600 } == [1, 5, 2, 3, 4, 6])
        #expect(hours.map(\.missedSince) == [nil, start + .seconds(7200), nil, nil, nil, nil])
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `no instant is handed out twice or early, however the clock jumps`(seed: UInt64) throws {
        let schedule = try Schedule("@every 20s")
        var (cursor, now, generator) = (ScheduleCursor(at: start), start, SeededGenerator(seed: seed))
        var taken: Set<Timestamp> = []
        for step in 0..<1000 {
            now = now + .seconds(Int.random(in: step % 20 == 0 ? -400...300 : 0...15, using: &generator))
            guard let instant = cursor.take(from: schedule, at: now)?.instant else { continue }
            #expect(taken.insert(instant).inserted && instant <= now && now < instant + .seconds(20))
        }
        #expect(taken.count > 50)
    }
}
