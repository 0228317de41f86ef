import SwarmCore

/// Typed access to `--log-opt` values. A missing or empty value is nil.
struct LogOptionValues {
    let values: [String: String]

    func text(_ name: String) -> String? { values[name].flatMap { $0.isEmpty ? nil : $0 } }

    /// Accepts the spellings of Go's `strconv.ParseBool`.
    func flag(_ name: String) throws(SwarmError) -> Bool? {
        switch text(name) {
        case nil: nil
        case "1", "t", "T", "true", "True", "TRUE": true
        case "0", "f", "F", "false", "False", "FALSE": false
        default: throw invalid(name, expected: "true or false")
        }
    }

    func number(_ name: String, in range: ClosedRange<Int>) throws(SwarmError) -> Int? {
        guard let text = text(name) else { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw invalid(name, expected: "a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// Zero means "not set", as it does for Docker.
    func duration(_ name: String) throws(SwarmError) -> Duration? {
        guard let text = text(name) else { return nil }
        guard let nanoseconds = try? GoDuration.parse(text), nanoseconds >= 0 else {
            throw invalid(name, expected: "a duration such as 500ms or 2s")
        }
        return nanoseconds == 0 ? nil : .nanoseconds(nanoseconds)
    }

    /// A size such as `512`, `1.5m` or `10 MB`. Units are powers of 1,000, also when written `MiB`, as for Docker.
    func size(_ name: String) throws(SwarmError) -> Int? {
        guard let text = text(name) else { return nil }
        return Int(try ByteCount.logOption.parse(text))
    }

    func invalid(_ name: String, expected: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid value for \(name): '\(values[name] ?? "")': expected \(expected)")
    }
}
