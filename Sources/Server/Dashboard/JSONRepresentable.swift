import SwarmCore

/// A value as the dashboard's answers show it.
protocol JSONRepresentable {
    var json: JSONValue { get }
}

extension JSONValue: JSONRepresentable {
    var json: JSONValue { self }

    /// Adds nothing for nil.
    mutating func add(_ name: String, _ value: (some JSONRepresentable)?) { if let value { self[name] = value.json } }

    mutating func add(_ name: String, unlessEmpty value: (some JSONRepresentable & Collection)?) {
        if value?.isEmpty == false { add(name, value) }
    }

    mutating func add(_ name: String, ifTrue flag: Bool) { if flag { self[name] = true } }
}

/// A value that is written once, and then copied into many answers.
struct RawJSON: JSONRepresentable, Sendable, Equatable {
    let json: JSONValue

    /// The writer copies the text of a number without looking at it.
    init(_ value: JSONValue) { json = .number(value.compact) }
}

extension BinaryInteger { var json: JSONValue { .integer(self) } }
extension Int: JSONRepresentable {}
extension Int64: JSONRepresentable {}
extension UInt64: JSONRepresentable {}

extension String: JSONRepresentable {
    var json: JSONValue { .string(self) }
}

extension Double: JSONRepresentable {
    /// With at most four decimals. NaN, which stands for a missing sample, is null.
    var json: JSONValue {
        guard isFinite else { return .null }
        let short = (self * 10_000).rounded() / 10_000
        return .number(Int64(exactly: short)?.description ?? short.description)
    }
}

extension Timestamp: JSONRepresentable {
    var json: JSONValue { .string(description) }
}

extension Array: JSONRepresentable where Element: JSONRepresentable {
    var json: JSONValue { .array(map(\.json)) }
}

extension Dictionary: JSONRepresentable where Key == String, Value: JSONRepresentable {
    var json: JSONValue { JSONValue(sorted: mapValues(\.json)) }
}
