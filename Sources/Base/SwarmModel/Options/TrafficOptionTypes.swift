import SwarmCore

extension OptionType {
    /// One of an enumeration's words.
    static func choice() -> Self where Value: RawRepresentable<String> & CaseIterable {
        let words: [String] = Value.allCases.map(\.rawValue)
        return OptionType(
            syntax: OptionSyntax(
                name: "string", expectation: (words.count > 1 ? "one of " : "") + words.joined(separator: ", "),
                suggestions: words),
            format: { $0.rawValue }, convert: { Value(rawValue: $0) })
    }

    /// A value that reads and prints itself.
    static func text(_ name: String, _ expectation: String) -> Self where Value: LosslessStringConvertible {
        OptionType(
            syntax: OptionSyntax(name: name, expectation: expectation), format: { $0.description },
            convert: { Value($0) })
    }

    /// From 1 to `maximum` items that are joined by commas. An empty list is refused: `publish.from` would read as
    /// "nobody" and mean "everybody".
    static func list<Item: LosslessStringConvertible>(_ items: String, maximum: Int) -> Self where Value == [Item] {
        OptionType(
            syntax: OptionSyntax(name: "list", expectation: "1 to \(maximum) \(items), joined by commas", form: .list),
            format: { $0.map(\.description).joined(separator: ",") },
            convert: { text in
                let parts: [String] = listItems(text)
                guard (1...maximum).contains(parts.count) else { return nil }
                let values: [Item] = parts.compactMap { Item($0) }
                return values.count == parts.count ? values : nil
            })
    }

    /// The same type, with nil as the value of an absent label.
    static func optional<Wrapped>(_ type: OptionType<Wrapped>) -> Self where Value == Wrapped? {
        OptionType(
            syntax: type.syntax, format: { $0.map(type.format) ?? "" },
            convert: { text in try type.convert(text).map { Optional.some($0) } })
    }
}

extension OptionType where Value == Duration {
    static func duration(_ range: ClosedRange<Duration>) -> Self {
        let (least, most): (Int64, Int64) = (range.lowerBound.wholeNanoseconds, range.upperBound.wholeNanoseconds)
        return OptionType(
            syntax: OptionSyntax(
                name: "duration",
                expectation: "a duration from \(GoDuration.format(least)) to \(GoDuration.format(most)), such as 30s"),
            format: { GoDuration.format($0.wholeNanoseconds) },
            convert: { text in
                (try? GoDuration.parse(text)).flatMap { (least...most).contains($0) ? .nanoseconds($0) : nil }
            })
    }
}

extension OptionType where Value: FixedWidthInteger {
    static func number(_ range: ClosedRange<Value>, name: String = "number") -> Self {
        OptionType(
            syntax: OptionSyntax(name: name, expectation: "a \(name) from \(range.lowerBound) to \(range.upperBound)"),
            format: { $0.description }, convert: { Value($0).flatMap { range.contains($0) ? $0 : nil } })
    }
}

extension OptionType where Value == String {
    static var command: Self {
        OptionType(
            syntax: OptionSyntax(name: "command", expectation: "a command of 1 to 4096 bytes", isCommand: true),
            format: { $0 },
            convert: { (1...4096).contains($0.utf8.count) && !$0.utf8.contains(0) ? $0 : nil })
    }
}

extension OptionType where Value == [CanaryStep] {
    static var canarySteps: Self {
        OptionType(
            syntax: OptionSyntax(
                name: "list", expectation: "steps with rising shares, such as 5%:10m,25%:manual", form: .list),
            format: { $0.map(\.description).joined(separator: ",") },
            convert: { try CanaryStep.parse(listItems($0)) })
    }
}

private func listItems(_ text: String) -> [String] {
    text.split(separator: ",").map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }
}
