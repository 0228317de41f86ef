import SwarmCore

/// How long a write may wait for its answer; costs nothing for each of them.
///
/// Tickets are given in order. Once a second it notes the newest one: when that note is old enough, so is every write
/// up to it that still waits.
struct WritePatience {
    static let limit: Duration = .seconds(30)
    private static let interval: Duration = .seconds(1)

    private var notes: [(ticket: UInt64, at: Instant)] = []

    /// - Returns: the last ticket that has waited too long, if there is a new one.
    mutating func overdue(at now: Instant, newest: UInt64) -> UInt64? {
        if notes.last.map({ now - $0.at >= Self.interval }) ?? true { notes.append((newest, now)) }
        var last: UInt64?
        while let note = notes.first, now - note.at >= Self.limit {
            last = note.ticket
            notes.removeFirst()
        }
        return last
    }
}
