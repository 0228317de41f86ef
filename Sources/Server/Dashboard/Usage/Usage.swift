import SwarmCore

/// What a task, a service or a node uses. NaN stands for a value that is not known.
struct Usage: Sendable, JSONRepresentable {
    static let unknown = Usage()
    /// The names of the values in answers.
    static let names = ["CPU", "Memory", "Connections", "ConnectionRate"]

    /// Cores, bytes, open connections, and accepted connections a second.
    private(set) var values = SIMD4<Float>(repeating: .nan)

    private init() {}

    /// Rates need the `earlier` counters, which were read `seconds` before.
    init(_ counters: NodeCounters.Counters, since earlier: NodeCounters.Counters?, seconds: Double) {
        func rate(_ now: UInt64, _ before: UInt64?, unit: Double) -> Float {
            guard let before, before <= now, seconds > 0 else { return .nan }
            return Float(Double(now - before) / unit / seconds)
        }
        values = SIMD4(
            rate(counters.cpu, earlier?.cpu, unit: 1e9), Float(counters.memory), Float(counters.open),
            rate(counters.accepted, earlier?.accepted, unit: 1))
    }

    /// Adds the values that are known.
    mutating func add(_ other: Usage) { combine(other) { $0 + $1 } }

    mutating func average(with other: Usage) { combine(other) { ($0 + $1) / 2 } }

    /// A machine has no connection counts of its own.
    mutating func takeConnections(from tasks: Usage) {
        for index in 2...3 where !tasks.values[index].isNaN { values[index] = tasks.values[index] }
    }

    private mutating func combine(_ other: Usage, _ both: (Float, Float) -> Float) {
        for index in values.indices where !other.values[index].isNaN {
            values[index] = values[index].isNaN ? other.values[index] : both(values[index], other.values[index])
        }
    }

    var json: JSONValue {
        var object: JSONValue = [:]
        for index in values.indices where !values[index].isNaN { object.add(Self.names[index], Double(values[index])) }
        return object
    }
}
