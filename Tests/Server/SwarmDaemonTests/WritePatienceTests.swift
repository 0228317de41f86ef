import SwarmCore
import Testing

@testable import SwarmDaemon

@Suite struct WritePatienceTests {
    @Test func `every write is given up when it has waited long enough, and none before`() {
        var patience = WritePatience()
        var given: [(ticket: UInt64, at: Duration)] = []
        var gone: UInt64 = 0
        for step in 0..<1200 {
            let now = Duration.milliseconds(100 * step)
            given.append((UInt64(step + 1), now))
            guard let last = patience.overdue(at: .zero + now, newest: UInt64(step + 1)) else { continue }
            #expect(last > gone)
            gone = last
            for write in given {
                let waited = now - write.at
                if write.ticket <= last { #expect(waited >= WritePatience.limit) }
                if waited >= WritePatience.limit + .milliseconds(1100) { #expect(write.ticket <= last) }
            }
        }
        #expect(gone > 800)
    }
}
