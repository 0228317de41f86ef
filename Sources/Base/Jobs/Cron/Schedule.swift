package import SwarmCore

/// The instants that a cron expression or an interval selects.
package struct Schedule: Sendable, Equatable {
    private enum Kind: Sendable, Equatable {
        case calendar(CronExpression)
        /// Multiples of so many seconds since 1970, so that jobs with one interval share their instants.
        case every(Int64)
    }

    private static let second: Int64 = 1_000_000_000
    private static let maximumIntervalSeconds: Int64 = 366 * 86_400
    /// A ``Timestamp`` ends in 2262.
    private static let lastSecond: Int64 = 9_000_000_000
    /// More changes of the clock than lie between two instants, unless every one of them falls into a skipped hour.
    private static let maximumPeriods = 128
    private static let shorthands: [String: String] = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
        "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
    ]

    private let kind: Kind
    private let zone: ZoneRules

    /// The error is a reason without a subject.
    package init(_ text: String, in zone: ZoneRules = .utc) throws(SwarmError) {
        self.zone = zone
        let fields = text.split(whereSeparator: \.isWhitespace)
        let word = fields.first?.lowercased() ?? ""
        if word.hasPrefix("tz=") || word.hasPrefix("cron_tz=") {
            throw SwarmError(.invalidArgument, "the time zone belongs in the label cron.timezone")
        } else if word == "@every" {
            guard fields.count == 2, let length = try? GoDuration.parse(String(fields[1])),
                length.isMultiple(of: Self.second), (1...Self.maximumIntervalSeconds).contains(length / Self.second)
            else {
                throw SwarmError(.invalidArgument, "@every needs whole seconds from 1s to 8784h, such as @every 1h30m")
            }
            kind = .every(length / Self.second)
        } else if word.hasPrefix("@") {
            guard fields.count == 1, let expression = Self.shorthands[word] else {
                throw SwarmError(
                    .invalidArgument, "the shorthands are @hourly, @daily, @weekly, @monthly, @yearly and @every 5m")
            }
            kind = .calendar(try CronExpression(expression.split(separator: " ")))
        } else {
            kind = .calendar(try CronExpression(fields))
        }
    }

    /// The first instant after `time`; nil if none ever comes.
    package func next(after time: Timestamp) -> Timestamp? {
        next(afterSecond: max(time.seconds, 0)).map(Self.timestamp)
    }

    /// The last instant after `start` that is not after `end`. Its cost does not depend on how many there are.
    package func latest(after start: Timestamp, through end: Timestamp) -> Timestamp? {
        guard var found = next(afterSecond: max(start.seconds, 0)), found <= end.seconds else { return nil }
        // No instant lies after `limit` and up to `end`. The first probe settles the usual case.
        var (limit, probe) = (end.seconds, found)
        while found < limit {
            if let later = next(afterSecond: probe), later <= limit { found = later } else { limit = probe }
            probe = found + (limit - found) / 2
        }
        return Self.timestamp(found)
    }

    package func contains(_ time: Timestamp) -> Bool { next(after: time + .seconds(-1)) == time }

    private static func timestamp(_ seconds: Int64) -> Timestamp { Timestamp(nanoseconds: seconds * second) }

    private func next(afterSecond time: Int64) -> Int64? {
        let found: Int64? =
            switch kind {
            case .every(let length): (time / length + 1) * length
            case .calendar(let expression): next(of: expression, after: time)
            }
        return found.flatMap { $0 <= Self.lastSecond ? $0 : nil }
    }

    /// A fixed time in a skipped hour comes at the end of the gap, and in a repeated hour only the first time.
    private func next(of expression: CronExpression, after time: Int64) -> Int64? {
        var period = zone.period(at: time)
        for _ in 0..<Self.maximumPeriods {
            var start = max(time + 1, period.start ?? .min)
            if expression.hasFixedTime, let change = period.start {
                start = max(start, change + zone.period(at: change - 1).offset - period.offset)
            }
            guard let wall = expression.first(from: start + period.offset) else { return nil }
            guard let end = period.end, wall - period.offset >= end else { return wall - period.offset }
            period = zone.period(at: end)
            if expression.hasFixedTime, wall < end + period.offset { return end }
        }
        return nil
    }
}
