import Events
import SwarmCore
import Synchronization

/// Takes events from any thread, and holds them for the ``AuditWriter``. Nobody who adds one waits for the disk.
final class AuditInbox: Sendable {
    /// A writer that falls further behind loses the older half.
    static let entriesMax = 65_536

    enum Entry: Sendable {
        case change(AuthoredChange)
        case record(AuditRecord)
        case entered(swarmID: String, nodeID: String)
        case left
    }

    private struct Content {
        var entries: [Entry] = []
        var dropped = 0
        var limiter = RefusalLimiter()
    }

    /// Yields when the inbox is no longer empty.
    let arrivals: AsyncStream<Void>
    private let signal: AsyncStream<Void>.Continuation
    private let content = Mutex(Content())

    init() { (arrivals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

    /// Adds a record of this node, unless it is part of a flood of refusals and is only counted.
    func add(_ record: AuditRecord, at now: Instant) {
        let isLimited = AuditCategory(of: record.result) == .refusals
        if !isLimited || content.withLock({ $0.limiter.admit(record, at: now) }) { add(.record(record)) }
    }

    func add(_ entry: Entry) {
        let isFirst = content.withLock { content in
            if content.entries.count >= Self.entriesMax {
                let half = Self.entriesMax / 2
                let kept = content.entries[..<half].filter { entry in
                    switch entry {
                    case .change, .record: false
                    case .entered, .left: true
                    }
                }
                content.entries.replaceSubrange(..<half, with: kept)
                content.dropped += half - kept.count
            }
            content.entries.append(entry)
            return content.entries.count == 1
        }
        if isFirst { signal.yield() }
    }

    /// Turns the counts of refusals into records before they are due.
    func closeCounts() {
        content.withLock { $0.entries += $0.limiter.takeSummaries(at: Instant(nanoseconds: .max)).map(Entry.record) }
    }

    /// Also returns the counts of refusals that are due at `now`, and how many entries were lost.
    func take(at now: Instant) -> (entries: [Entry], dropped: Int) {
        content.withLock { content in
            let summaries = content.limiter.takeSummaries(at: now).map(Entry.record)
            return (exchange(&content.entries, with: []) + summaries, exchange(&content.dropped, with: 0))
        }
    }
}
