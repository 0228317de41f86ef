package import SwarmCore

/// Limits how often each kind of line is written, and counts the lines that it suppresses.
///
/// Every kind has its own limit, so failing tasks cannot hide a leader change. Within a kind every subject has a lower
/// one, so a service in a crash loop cannot hide the failure of another. Memory is bounded: the source code fixes the
/// kinds, and a subject is only stored once a line about it has been admitted.
package struct LogRateLimiter: Sendable {
    package static let period: Duration = .seconds(60)
    package static let maximumPerKind = 100
    package static let maximumPerSubject = 10
    /// The first of these fields that an entry has is its subject.
    private static let subjectKeys = ["service.name", "node.id", "peer.id", "volume.name"]

    private struct Subject: Hashable {
        var key: String
        var value: String
    }

    private struct Window {
        var end: Instant
        var total = 0
        var admitted: [Subject: Int] = [:]
        /// The key nil counts lines without a subject, or with one that is not stored.
        var suppressed: [Subject?: Int] = [:]
        var lastSuppressed: LogEntry?
    }

    private var windows: [String: Window] = [:]

    package init() {}

    /// When ``takeSummaries(at:)`` will next have a result.
    package var nextSummary: Instant? { windows.values.lazy.filter { !$0.suppressed.isEmpty }.map(\.end).min() }

    /// Whether to write the entry. Call ``takeSummaries(at:)`` first, which ends the periods that are over.
    ///
    /// An entry's kind is its event, or else `callSite`.
    package mutating func admits(_ entry: LogEntry, from callSite: String, at now: Instant) -> Bool {
        // An operator who turns on debug lines needs all of them, and a critical line is the daemon's last.
        guard ![.trace, .debug, .critical].contains(entry.level) else { return true }
        let kind = entry.event ?? callSite
        var window = windows.removeValue(forKey: kind) ?? Window(end: now + Self.period)
        defer { windows[kind] = window }
        let subject = Self.subjectKeys.compactMap { key in entry.fields[key].map { Subject(key: key, value: $0) } }
            .first
        let count = subject.flatMap { window.admitted[$0] } ?? 0
        guard window.total < Self.maximumPerKind, count < Self.maximumPerSubject else {
            window.suppressed[count > 0 ? subject : nil, default: 0] += 1
            window.lastSuppressed = entry
            return false
        }
        window.total += 1
        if let subject { window.admitted[subject] = count + 1 }
        return true
    }

    /// Ends the periods that are over, and returns the counts of what they suppressed.
    package mutating func takeSummaries(at now: Instant) -> [LogEntry] {
        var summaries: [LogEntry] = []
        for (kind, window) in windows.filter({ $0.value.end <= now }).sorted(by: { $0.key < $1.key }) {
            windows[kind] = nil
            guard let last = window.lastSuppressed else { continue }
            for (subject, count) in window.suppressed.sorted(by: { ($0.key?.value ?? "") < ($1.key?.value ?? "") }) {
                var fields = ["count": "\(count)", "suppressed.msg": last.message]
                fields["suppressed.event"] = last.event
                if let subject { fields[subject.key] = subject.value }
                summaries.append(LogEntry(last.level, event: "log.suppressed", "suppressed similar lines", fields))
            }
        }
        return summaries
    }
}
