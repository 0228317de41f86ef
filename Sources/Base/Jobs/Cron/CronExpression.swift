import SwarmCore

/// Five cron fields, matched against the wall clock. Times are seconds since 1970 as that clock shows them.
struct CronExpression: Sendable, Equatable {
    /// February 29 can be eight years away.
    private static let maximumSearchDays = 8 * 366 + 1

    private let minutes: UInt64
    private let hours: UInt64
    private let days: UInt64
    private let months: UInt64
    private let weekdays: UInt64
    /// If both day fields are restricted, a day that matches either is selected.
    private let matchesEitherDay: Bool
    /// Whether neither the minute nor the hour begins with `*`. It decides what a change of the clock does.
    let hasFixedTime: Bool

    init(_ fields: [Substring]) throws(SwarmError) {
        guard fields.count == 5 else {
            throw SwarmError(
                .invalidArgument,
                "it has \(fields.count) field\(fields.count == 1 ? "" : "s"), and needs 5: minute, hour, day of "
                    + "month, month and day of week" + (fields.count == 6 ? ". For seconds, use @every 30s" : ""))
        }
        func isAny(_ field: Substring) -> Bool {
            field.split(separator: ",").contains { ["*", "?", "*/1"].contains($0) }
        }
        minutes = try CronField.minute.parse(fields[0])
        hours = try CronField.hour.parse(fields[1])
        days = try CronField.day.parse(fields[2])
        months = try CronField.month.parse(fields[3])
        weekdays = try CronField.weekday.parse(fields[4])
        matchesEitherDay = !isAny(fields[2]) && !isAny(fields[4])
        hasFixedTime = !fields[0...1].contains { $0.hasPrefix("*") || $0.hasPrefix("?") }
        let firstDay = days.trailingZeroBitCount
        let lengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        guard matchesEitherDay || (1...12).contains(where: { months >> $0 & 1 == 1 && lengths[$0 - 1] >= firstDay })
        else { throw SwarmError(.invalidArgument, "that date never comes: none of its months has \(firstDay) days") }
    }

    /// The first selected minute that begins at `start` or later.
    func first(from start: Int64) -> Int64? {
        let startMinute = (start + 59).floorDivided(by: 60)
        let firstDay = Int(startMinute.floorDivided(by: 1440))
        for day in firstDay...(firstDay + Self.maximumSearchDays) where selects(day: day) {
            guard let minute = firstMinute(from: day == firstDay ? Int(startMinute) - day * 1440 : 0) else { continue }
            return Int64(day * 1440 + minute) * 60
        }
        return nil
    }

    private func selects(day: Int) -> Bool {
        let date = CivilDate.date(days: day)
        guard months >> date.month & 1 == 1 else { return false }
        let (byDate, byWeekday) = (days >> date.day & 1 == 1, weekdays >> CivilDate.weekday(days: day) & 1 == 1)
        return matchesEitherDay ? byDate || byWeekday : byDate && byWeekday
    }

    private func firstMinute(from start: Int) -> Int? {
        for hour in (start / 60)..<24 where hours >> hour & 1 == 1 {
            let earliest = max(0, start - hour * 60)
            let later = minutes >> earliest
            if later != 0 { return hour * 60 + earliest + later.trailingZeroBitCount }
        }
        return nil
    }
}

extension CivilDate {
    /// 0 is Sunday.
    static func weekday(days: Int) -> Int { (days % 7 + 11) % 7 }
}
