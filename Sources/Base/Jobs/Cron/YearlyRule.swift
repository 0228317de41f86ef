import SwarmCore

/// Daylight saving as a POSIX `TZ` string gives it, such as `CET-1CEST,M3.5.0,M10.5.0/3`.
struct YearlyRule: Sendable, Equatable, Codable {
    /// When in each year the clock changes.
    struct Change: Sendable, Equatable, Codable {
        enum Day: Sendable, Equatable, Codable {
            /// `Mm.w.d`; week 5 is the last.
            case weekday(month: Int, week: Int, weekday: Int)
            /// `Jn`: from 1, without February 29.
            case julian(Int)
            /// `n`: from 0, with February 29.
            case ordinal(Int)
        }

        var day: Day
        /// Seconds after that day's midnight, on the clock before the change.
        var time: Int64

        fileprivate func wallTime(in year: Int) -> Int64 {
            let days: Int
            switch day {
            case .weekday(let month, let week, let weekday):
                let first = CivilDate.days(year: year, month: month, day: 1)
                let found = first + (weekday - CivilDate.weekday(days: first) + 7) % 7 + (week - 1) * 7
                days = CivilDate.date(days: found).month == month ? found : found - 7
            case .julian(let number) where number >= 60:
                days = CivilDate.days(year: year, month: 3, day: 1) + number - 60
            case .julian(let number): days = CivilDate.days(year: year, month: 1, day: 1) + number - 1
            case .ordinal(let number): days = CivilDate.days(year: year, month: 1, day: 1) + number
            }
            return Int64(days) * 86_400 + time
        }
    }

    /// Seconds east of UTC.
    var standard: Int64
    var daylight: Int64
    var start: Change
    var end: Change

    func period(at time: Int64) -> ZonePeriod {
        let year = CivilDate.date(days: Int(time.floorDivided(by: 86_400))).year
        var period = ZonePeriod(offset: standard)
        for year in (year - 2)...(year + 2) {
            for (change, before, after) in [(start, standard, daylight), (end, daylight, standard)] {
                let moment = change.wallTime(in: year) - before
                if moment > time {
                    period.end = min(period.end ?? moment, moment)
                } else if moment >= period.start ?? .min {
                    (period.start, period.offset) = (moment, after)
                }
            }
        }
        return period
    }
}

/// Reads a POSIX `TZ` string, with the extensions of RFC 8536 section 3.3.1.
struct YearlyRuleParser {
    private var rest: Substring

    /// Returns nil for a zone without daylight saving.
    static func parse(_ text: String) throws(SwarmError) -> YearlyRule? {
        var parser = YearlyRuleParser(rest: text[...])
        guard !text.isEmpty else { return nil }
        let malformed = SwarmError(
            .invalidArgument, "its rule \(String(text.prefix(80)).debugDescription) is malformed")
        guard parser.skipName(), let west = parser.time() else { throw malformed }
        guard !parser.rest.isEmpty else { return nil }
        guard parser.skipName(), let daylightWest = parser.rest.first == "," ? west - 3600 : parser.time(),
            let start = parser.change(), let end = parser.change(), parser.rest.isEmpty
        else { throw malformed }
        return YearlyRule(standard: -west, daylight: -daylightWest, start: start, end: end)
    }

    private mutating func skip(_ character: Character) -> Bool {
        guard rest.first == character else { return false }
        rest.removeFirst()
        return true
    }

    private mutating func skipName() -> Bool {
        let isQuoted = skip("<")
        let name = rest.prefix { isQuoted ? $0 != ">" : $0.isLetter }
        rest.removeFirst(name.count)
        return !name.isEmpty && (!isQuoted || skip(">"))
    }

    private mutating func number(_ range: ClosedRange<Int>) -> Int? {
        let digits = rest.prefix(while: \.isNumber)
        rest.removeFirst(digits.count)
        return Int(digits).flatMap { range.contains($0) ? $0 : nil }
    }

    /// `[+-]hh[:mm[:ss]]` in seconds.
    private mutating func time() -> Int64? {
        let isNegative = !skip("+") && skip("-")
        guard let hours = number(0...167), let minutes = skip(":") ? number(0...59) : 0,
            let seconds = skip(":") ? number(0...59) : 0
        else { return nil }
        return Int64(hours * 3600 + minutes * 60 + seconds) * (isNegative ? -1 : 1)
    }

    private mutating func change() -> YearlyRule.Change? {
        guard skip(","), let day = day(), let time = skip("/") ? time() : 7200 else { return nil }
        return YearlyRule.Change(day: day, time: time)
    }

    private mutating func day() -> YearlyRule.Change.Day? {
        if skip("J") { return number(1...365).map { .julian($0) } }
        guard skip("M") else { return number(0...365).map { .ordinal($0) } }
        guard let month = number(1...12), skip("."), let week = number(1...5), skip("."), let weekday = number(0...6)
        else { return nil }
        return .weekday(month: month, week: week, weekday: weekday)
    }
}
