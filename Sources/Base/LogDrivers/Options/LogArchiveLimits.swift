package import Ports
package import SwarmCore

/// How much a node keeps of the logs of removed tasks.
package struct LogArchiveLimits: Sendable, Equatable {
    /// Counted from the container's removal.
    package var age = Duration.seconds(7 * 24 * 3600)
    package var bytes = 1 << 30
    package var count = 2000

    package init() {}

    /// At most a tenth of the space that would be free without the logs, so they give way as the disk fills.
    package func allowedBytes(used: Int, free: Int?) -> Int {
        age > .zero ? min(bytes, free.map { $0 / 10 + used / 10 } ?? bytes) : 0
    }

    package func admits(count: Int, bytes: Int, free: Int?) -> Bool {
        count <= self.count && bytes <= allowedBytes(used: bytes, free: free)
    }

    package func hasExpired(removedAt: Timestamp?, now: Timestamp, clock: SteadyClock) -> Bool {
        now - clock.start(of: age, dated: removedAt ?? now) >= age
    }

    /// The logs to delete. The service with the most loses its oldest, so a crash loop does not displace the others.
    package func excess(of logs: [StoredLog], free: Int?, now: Timestamp, clock: SteadyClock = SteadyClock())
        -> [StoredLog]
    {
        let start = { (log: StoredLog) in clock.start(of: age, dated: log.removedAt ?? now) }
        let isExpired = { (log: StoredLog) in hasExpired(removedAt: log.removedAt, now: now, clock: clock) }
        let size = { (logs: [StoredLog]) in logs.reduce(0) { $0 + $1.bytes } }
        let allowed = allowedBytes(used: size(logs), free: free)
        var (excess, kept) = (logs.filter(isExpired), logs.filter { !isExpired($0) })
        var used = size(kept)
        guard used > allowed || kept.count > count else { return excess }
        kept.sort { (start($0), $0.removedAt ?? now) < (start($1), $1.removedAt ?? now) }
        var shares = Dictionary(grouping: kept, by: \.serviceName).mapValues { (bytes: size($0), count: $0.count) }
        while used > allowed || kept.count > count {
            let weights: [Int] = kept.map { shares[$0.serviceName].map { used > allowed ? $0.bytes : $0.count } ?? 0 }
            guard let index = weights.max().flatMap(weights.firstIndex) else { break }
            let log = kept.remove(at: index)
            shares[log.serviceName]?.bytes -= log.bytes
            shares[log.serviceName]?.count -= 1
            used -= log.bytes
            excess.append(log)
        }
        return excess
    }
}
