import SwarmCore

/// How far a schedule has come. It hands out each instant at most once, whatever the leaders' clocks do.
struct ScheduleCursor: Sendable, Equatable, Codable {
    /// A stretch in which every instant was handed out.
    private struct Stretch: Sendable, Equatable, Codable {
        var first: Timestamp
        var last: Timestamp
    }

    /// Clocks that differ by less only delay the next run.
    static let tolerance: Duration = .seconds(60)
    private static let maximumStretches = 8

    /// Instants up to here are not due.
    private var position: Timestamp
    /// In order. They matter once a clock that was ahead has been corrected, and the position has moved back.
    private var taken: [Stretch] = []

    init(at now: Timestamp) { position = now }

    /// Gives up the instants that are due.
    mutating func skip(to now: Timestamp) { position = max(position, now) }

    /// Whether that instant of the schedule can still be handed out.
    func awaits(_ instant: Timestamp) -> Bool { instant > position && stretch(with: instant) == nil }

    func next(of schedule: Schedule) -> Timestamp? {
        var next = schedule.next(after: position)
        while let last = next.flatMap(stretch(with:))?.last { next = schedule.next(after: last) }
        return next
    }

    /// Hands out the latest instant that is due, and names the first one that it passes over.
    mutating func take(from schedule: Schedule, at now: Timestamp) -> (instant: Timestamp, missedSince: Timestamp?)? {
        if position > now + Self.tolerance { position = now }
        guard let first = next(of: schedule), first <= now,
            let instant = schedule.latest(after: position, through: now)
        else { return nil }
        let previous = position
        position = instant
        guard stretch(with: instant) == nil else { return nil }
        if instant == first, let index = taken.firstIndex(where: { $0.last == previous }),
            schedule.next(after: previous) == instant
        {
            taken[index].last = instant
        } else {
            taken.insert(Stretch(first: instant, last: instant), at: taken.prefix { $0.last < instant }.count)
            // Joining the oldest two can cost an instant between them, but never doubles one.
            if taken.count > Self.maximumStretches {
                taken[1].first = taken[0].first
                taken.removeFirst()
            }
        }
        return (instant, first < instant ? first : nil)
    }

    private func stretch(with instant: Timestamp) -> Stretch? {
        taken.first { $0.first <= instant && instant <= $0.last }
    }

    enum CodingKeys: String, CodingKey {
        case position = "Position"
        case taken = "Taken"
    }
}
