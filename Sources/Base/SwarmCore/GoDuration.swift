/// Lengths of time in Go's notation: `1m30s`, `500ms`.
package enum GoDuration {
    package enum Notation: Sendable {
        /// Of flags, labels and settings. It rounds to a nanosecond, and a bare `.` is zero.
        case option
        /// It drops what is finer than a nanosecond, and takes at most 19 digits before the point.
        case stackFile
        /// As ``stackFile``, with days and weeks.
        case composeSpecification
    }

    private static let units: [Substring: Int128] = [
        "ns": 1, "us": 1000, "µs": 1000, "μs": 1000, "ms": 1_000_000, "s": 1_000_000_000, "m": 60_000_000_000,
        "h": 3_600_000_000_000,
    ]
    private static let longUnits: [Substring: Int128] = ["d": 86_400_000_000_000, "w": 604_800_000_000_000]

    /// Nanoseconds.
    package static func parse(_ text: String, as notation: Notation = .option) throws(SwarmError) -> Int64 {
        func refusal(_ fault: String = "invalid") -> SwarmError {
            SwarmError(.invalidArgument, "time: \(fault) duration \"\(text)\"")
        }
        func isNumeric(_ character: Character) -> Bool { character == "." || ("0"..."9").contains(character) }
        var rest = text.dropFirst(text.first == "-" || text.first == "+" ? 1 : 0)
        if rest == "0" { return 0 }
        var total: Int128 = 0
        repeat {
            let digits = rest.prefix(while: isNumeric)
            let parts = digits.split(separator: ".", omittingEmptySubsequences: false)
            guard !digits.isEmpty, parts.count <= 2, digits.allSatisfy(\.isASCII),
                notation == .option || digits != "." && parts[0].count <= 19
            else { throw refusal() }
            let unit = rest[digits.endIndex...].prefix { !isNumeric($0) }
            rest = rest[unit.endIndex...]
            guard !unit.isEmpty else { throw refusal("missing unit in") }
            guard let scale = units[unit] ?? (notation == .composeSpecification ? longUnits[unit] : nil) else {
                throw refusal("unknown unit \"\(unit)\" in")
            }
            guard let whole = Int64("0" + parts[0]) else { throw refusal() }
            let fraction = parts.count == 2 ? parts[1].prefix(18) : ""
            let divisor: Int128 = fraction.reduce(1) { product, _ in product * 10 }
            let half: Int128 = notation == .option ? divisor / 2 : 0
            total += Int128(whole) * scale + ((Int128(fraction) ?? 0) * scale + half) / divisor
            guard total <= Int64.max else { throw refusal() }
        } while !rest.isEmpty
        return Int64(text.first == "-" ? -total : total)
    }

    /// As Go prints it: `2160h0m0s`, `1m30s`, `5s`, `500ms`, `0s`.
    package static func format(_ nanoseconds: Int64) -> String {
        guard nanoseconds != 0 else { return "0s" }
        let sign = nanoseconds < 0 ? "-" : ""
        let value = nanoseconds.magnitude
        func fraction(_ whole: UInt64, _ part: UInt64, digits: Int) -> String {
            var text = Array(String(whole).utf8)
            text.appendFraction(Int64(part), digits: digits)
            return String(decoding: text, as: UTF8.self)
        }
        switch value {
        case ..<1_000: return "\(sign)\(value)ns"
        case ..<1_000_000: return sign + fraction(value / 1_000, value % 1_000, digits: 3) + "µs"
        case ..<1_000_000_000: return sign + fraction(value / 1_000_000, value % 1_000_000, digits: 6) + "ms"
        default: break
        }
        let seconds = value / 1_000_000_000
        let last = fraction(seconds % 60, value % 1_000_000_000, digits: 9) + "s"
        if seconds < 60 { return sign + last }
        if seconds < 3600 { return "\(sign)\(seconds / 60)m\(last)" }
        return "\(sign)\(seconds / 3600)h\(seconds / 60 % 60)m\(last)"
    }
}
