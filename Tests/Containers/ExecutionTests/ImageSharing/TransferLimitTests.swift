import Execution
import SwarmCore
import Testing

@Suite struct TransferLimitTests {
    /// Returns the window and the longest time that a heartbeat would wait behind the reads in flight.
    private func transfer(bytesPerSecond: Int, roundTrip: Duration) -> (TransferWindow, Duration) {
        var (window, longest) = (TransferWindow(), Duration.zero)
        for _ in 0..<200 {
            let queued = Duration.seconds(
                Double(window.readBytes * TransferWindow.readsInFlight) / Double(bytesPerSecond))
            longest = max(longest, queued)
            window.record(bytes: window.readBytes, elapsed: roundTrip + queued)
        }
        return (window, longest)
    }

    @Test(arguments: [1, 300]) func aFastLinkGetsTheLargestReads(milliseconds: Int) {
        let (window, _) = transfer(bytesPerSecond: 125_000_000, roundTrip: .milliseconds(milliseconds))
        #expect(window.readBytes == TransferWindow.maximumBytes)
    }

    @Test(arguments: [500_000, 1_250_000, 12_500_000]) func aSlowLinkKeepsItsQueueShort(bytesPerSecond: Int) {
        #expect(transfer(bytesPerSecond: bytesPerSecond, roundTrip: .milliseconds(5)).1 < .milliseconds(300))
    }

    @Test func congestionShrinksTheReads() {
        var (window, _) = transfer(bytesPerSecond: 125_000_000, roundTrip: .milliseconds(1))
        for _ in 0..<5 { window.record(bytes: window.readBytes, elapsed: .seconds(1)) }
        #expect(window.readBytes == TransferWindow.minimumBytes)
    }

    @Test func aReaderWaitsUntilAnotherIsIdle() {
        var limit = ReaderLimit()
        let admitted = (0...ReaderLimit.maximumNodes).map { limit.admits("n\($0)", at: .zero) }
        #expect(admitted == Array(repeating: true, count: ReaderLimit.maximumNodes) + [false])
        let later = [limit.admits("n0", at: .zero), limit.admits("late", at: .zero + ReaderLimit.idleTimeout)]
        #expect(later == [true, true])
    }
}
