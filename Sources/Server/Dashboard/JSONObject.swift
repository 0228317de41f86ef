import SwarmCore

/// A value that can write itself as JSON. The dashboard's answers are joined from parts that were written earlier.
protocol JSONWritable {
    var json: String { get }
}

/// A JSON object whose members keep the order in which they were added.
struct JSONObject: JSONWritable, Sendable {
    /// The members without the braces.
    private(set) var members = ""

    var json: String { "{" + members + "}" }
    var isEmpty: Bool { members.isEmpty }

    /// Adds nothing for nil.
    mutating func add(_ name: String, _ value: (some JSONWritable)?) {
        guard let value else { return }
        if !members.isEmpty { members += "," }
        members += name.json
        members += ":"
        members += value.json
    }

    mutating func add(_ name: String, unlessEmpty value: (some JSONWritable & Collection)?) {
        if value?.isEmpty == false { add(name, value) }
    }

    mutating func add(_ name: String, ifTrue flag: Bool) { if flag { add(name, RawJSON(json: "true")) } }
}

struct RawJSON: JSONWritable, Sendable, Equatable {
    var json: String
}

extension String: JSONWritable {
    var json: String { JSONString.quoted(self) }
}

extension Int: JSONWritable {
    var json: String { description }
}

extension Int64: JSONWritable {
    var json: String { description }
}

extension UInt64: JSONWritable {
    var json: String { description }
}

extension Double: JSONWritable {
    /// With at most four decimals. NaN, which stands for a missing sample, is null.
    var json: String {
        guard isFinite else { return "null" }
        let short = (self * 10_000).rounded() / 10_000
        return Int64(exactly: short)?.description ?? short.description
    }
}

extension Timestamp: JSONWritable {
    var json: String { "\"\(self)\"" }
}

extension Array: JSONWritable where Element: JSONWritable {
    var json: String { "[" + map(\.json).joined(separator: ",") + "]" }
}

extension Dictionary: JSONWritable where Key == String, Value: JSONWritable {
    var json: String {
        var object = JSONObject()
        for (name, value) in sorted(by: { $0.key < $1.key }) { object.add(name, value) }
        return object.json
    }
}
