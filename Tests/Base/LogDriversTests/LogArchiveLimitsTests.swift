import LogDrivers
import Ports
import SwarmCore
import Testing

@Suite struct LogArchiveLimitsTests {
    /// Of four logs of 100 bytes, removed a second apart. The oldest is a quiet service's.
    private func excess(free: Int? = nil, _ change: (inout LogArchiveLimits) -> Void = { _ in }) -> [String] {
        let logs = ["db", "web", "web", "web"].enumerated().map { index, service in
            var log = StoredLog()
            (log.task, log.serviceName, log.bytes) = ("\(service)\(index)", service, 100)
            log.removedAt = Timestamp.zero + .seconds(index)
            return log
        }
        var limits = LogArchiveLimits()
        change(&limits)
        return limits.excess(of: logs, free: free, now: Timestamp.zero + .seconds(4)).map(\.task)
    }

    @Test func `logs expire`() {
        #expect(excess() == [])
        #expect(excess { $0.age = .seconds(3) } == ["db0", "web1"])
    }

    @Test func `the service with the most loses its oldest`() {
        #expect(excess { $0.bytes = 200 } == ["web1", "web2"])
        #expect(excess { $0.count = 1 } == ["web1", "web2", "db0"])
    }

    @Test(arguments: [-365, 365, 20_000])
    func `after a jump of the clock, a log stays for its whole time and no longer`(days: Int) {
        var (log, clock) = (StoredLog(), SteadyClock())
        let (limits, removal) = (LogArchiveLimits(), Timestamp(nanoseconds: 1_800_000_000_000_000_000))
        log.removedAt = removal
        clock.read(removal, at: .zero)
        let counts: [Int] = [.zero, limits.age - .seconds(1), limits.age].map { wait in
            let now: Timestamp = removal + .seconds(days * 86_400) + wait
            clock.read(now, at: Instant.zero + wait)
            return limits.excess(of: [log], free: nil, now: now, clock: clock).count
        }
        #expect(counts == [0, 0, 1])
    }

    @Test func `logs give way as the disk fills`() {
        #expect([3600, 3000, 0].map { excess(free: $0).count } == [0, 1, 4])
    }
}
