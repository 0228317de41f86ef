package import SwarmCore

/// Bounds the records that a flood of refusals and failures causes on one node. Those beyond the rate are counted, and
/// each caller's count becomes one record.
package struct RefusalLimiter: Sendable {
    package static let burst = 500
    /// One more record is allowed after this time.
    package static let spacing: Duration = .milliseconds(100)
    package static let summaryInterval: Duration = .seconds(5)
    /// Further callers and actions of one interval share a record.
    package static let summariesMax = 64

    private struct Key: Hashable {
        var actor = ""
        var source: Substring = ""
        var action = ""
        var status = 0
    }

    private var allowance = RateLimiter(burst: burst, interval: spacing)
    private var summaries: [Key: AuditRecord] = [:]
    private var summariesAt = Instant.zero

    package init() {}

    /// Returns true if the record is to be written, and counts it otherwise.
    package mutating func admit(_ record: AuditRecord, at now: Instant) -> Bool {
        if allowance.admits(at: now) { return true }
        if summaries.isEmpty { summariesAt = now + Self.summaryInterval }
        var summary = record
        var key = Key(actor: record.actor, source: Self.source(record), action: record.action, status: record.status)
        if summaries[key] == nil, summaries.count >= Self.summariesMax {
            (key, summary) = (Key(), AuditRecord("audit.overflow", .refused, at: record.time))
            summary.node = record.node
        }
        if summaries[key] == nil { summaries[key] = summary } else { summaries[key]?.count += 1 }
        return false
    }

    /// The first record of each count, with the count, once their interval is over.
    package mutating func takeSummaries(at now: Instant) -> [AuditRecord] {
        guard now >= summariesAt, !summaries.isEmpty else { return [] }
        defer { summaries = [:] }
        return summaries.values.sorted { $0.time < $1.time }
    }

    /// The client without its port or process, which change with every connection.
    private static func source(_ record: AuditRecord) -> Substring {
        record.client[..<(record.client.lastIndex { $0 == ":" || $0 == "," } ?? record.client.endIndex)]
    }
}
