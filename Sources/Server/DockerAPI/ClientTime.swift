package import SwarmCore

/// Moments as clients write them.
///
/// Docker's own client turns what it is given into seconds for events and logs, and hands on as it stands what filters
/// say: `until=24h` is for the daemon to read.
package enum ClientTime {
    /// What may be left out before a time's zone. Without a zone it is UTC's.
    private static let completions = ["", ":00", ":00:00", "T00:00:00"]

    /// Reads how long ago it was (`1h30m`), seconds since 1970, or RFC 3339; nil for what is none of them.
    package static func parse(_ text: String, now: Timestamp) -> Timestamp? {
        // A lone 0 is the beginning of time, and not no time ago.
        if text != "0", let ago = try? GoDuration.parse(text) { return now + .nanoseconds(-ago) }
        if let exact = exactSeconds(text) { return exact }
        if let seconds = Double(text) { return seconds.isFinite ? Timestamp(seconds: seconds) : nil }
        // The hyphens of the date are no offset.
        let start = text.dropFirst("2006-01-02".count).firstIndex { "Zz+-".contains($0) } ?? text.endIndex
        let zone = start == text.endIndex ? "Z" : String(text[start...])
        for completion in completions {
            if let time = Timestamp("\(text[..<start])\(completion)\(zone)") { return time }
        }
        return nil
    }

    /// Whether it is Go's zero time, which clients send for a limit that nobody has set.
    static func isUnset(_ time: Timestamp) -> Bool { time.nanoseconds <= Int64.min + 1 }

    /// Seconds since 1970 with up to nine digits of fraction, which a floating-point number would round.
    private static func exactSeconds(_ text: String) -> Timestamp? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, (1...9).contains(parts[1].utf8.count),
            parts.allSatisfy({ $0.utf8.allSatisfy { (48...57).contains($0) } }), let seconds = Int64(parts[0]),
            let fraction = Int64(parts[1] + String(repeating: "0", count: 9 - parts[1].utf8.count))
        else { return nil }
        let (whole, isTooLarge) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        return isTooLarge ? nil : Timestamp(nanoseconds: whole) + .nanoseconds(fraction)
    }
}

/// What prunes ask of all that they might remove, and `docker images` of what it lists: `until`, `label`, `label!`.
package struct AgeAndLabels: Sendable {
    package static let known: Set<String> = ["until", "label", "label!"]

    private let until: Timestamp?
    private let labels: [String]
    private let spared: [String]

    /// - Throws: for an `until` that is no time: taken for no limit, it would remove everything.
    package init(_ filters: [String: [String]], now: Timestamp) throws(SwarmError) {
        (labels, spared) = (filters["label"] ?? [], filters["label!"] ?? [])
        let moments = filters["until"] ?? []
        guard moments.count <= 1 else {
            throw SwarmError(.invalidArgument, "more than one until filter specified")
        }
        until = moments.first.flatMap { ClientTime.parse($0, now: now) }
        if let text = moments.first, until == nil {
            throw SwarmError(.invalidArgument, "failed to parse value as time or duration: \"\(text)\"")
        }
    }

    /// Whether something is meant. As in Docker, `label!` spares only what has all that it names.
    package func match(_ labels: [String: String]?, createdAt: Timestamp) -> Bool {
        Lookup.matches(labels, self.labels) && (spared.isEmpty || !Lookup.matches(labels, spared))
            && (until.map { createdAt <= $0 } ?? true)
    }
}
