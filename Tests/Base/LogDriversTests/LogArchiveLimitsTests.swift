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

    @Test func `logs give way as the disk fills`() {
        #expect([3600, 3000, 0].map { excess(free: $0).count } == [0, 1, 4])
    }
}
