import SwarmCore

/// One of the five fields of a cron expression.
struct CronField {
    static let minute = CronField(name: "minute", range: 0...59)
    static let hour = CronField(name: "hour", range: 0...23)
    static let day = CronField(name: "day of month", range: 1...31)
    static let month = CronField(
        name: "month", range: 1...12,
        words: ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"])
    /// Sunday is both 0 and 7.
    static let weekday = CronField(
        name: "day of week", range: 0...7, words: ["sun", "mon", "tue", "wed", "thu", "fri", "sat"])

    let name: String
    let range: ClosedRange<Int>
    /// Names of the values, from the lowest.
    var words: [String] = []

    private var isWeekday: Bool { words.count == 7 }

    /// One bit for each value that the text selects.
    func parse(_ text: Substring) throws(SwarmError) -> UInt64 {
        var bits: UInt64 = 0
        for item in text.split(separator: ",", omittingEmptySubsequences: false) {
            let parts = item.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            var step = 1
            if parts.count == 2 {
                guard let number = Self.number(parts[1]), (1...range.count).contains(number) else {
                    throw invalid("the step in \(item.debugDescription) is not from 1 to \(range.count)")
                }
                step = number
            }
            let span = try self.span(parts[0], hasStep: parts.count == 2)
            for value in stride(from: span.lowerBound, through: span.upperBound, by: step) {
                bits |= 1 << (isWeekday ? value % 7 : value)
            }
        }
        return bits
    }

    private func span(_ text: Substring, hasStep: Bool) throws(SwarmError) -> ClosedRange<Int> {
        let end = isWeekday ? 6 : range.upperBound
        if text == "*" || text == "?" { return range.lowerBound...end }
        let bounds = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        let first = try value(bounds[0])
        guard bounds.count == 2 else { return first...(hasStep ? max(first, end) : first) }
        var last = try value(bounds[1])
        if isWeekday, last == 0, first > 0 { last = 7 }
        guard first <= last else {
            throw invalid("the range \(text.debugDescription) runs backwards; write it as two ranges")
        }
        return first...last
    }

    private func value(_ text: Substring) throws(SwarmError) -> Int {
        if let index = words.firstIndex(of: text.lowercased()) { return range.lowerBound + index }
        if let number = Self.number(text), range.contains(number) { return number }
        let names = words.first.map { " or a name such as \($0)" } ?? ""
        throw invalid(
            "\(text.debugDescription) is not a number from \(range.lowerBound) to \(range.upperBound)\(names)")
    }

    private static func number(_ text: Substring) -> Int? { text.first?.isNumber == true ? Int(text) : nil }

    private func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "in the \(name) field, \(reason)")
    }
}
