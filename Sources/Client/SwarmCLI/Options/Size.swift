package import SwarmCore
import SwarmModel

/// Amounts of memory and of processors.
package enum Size {
    /// A size, or -1 for no limit.
    package static func swapBytes(_ text: String) throws(SwarmError) -> Int64 {
        text == "-1" ? -1 : try ByteCount.flag.parse(text)
    }

    /// Processors in decimal as billionths; nothing finer.
    package static func nanoCPUs(_ text: String) throws(SwarmError) -> Int64 {
        let isNegative = text.hasPrefix("-")
        let parts = (isNegative ? text.dropFirst() : text[...]).split(
            separator: ".", omittingEmptySubsequences: false)
        let isNumber = parts.allSatisfy { $0.utf8.allSatisfy { (0x30...0x39).contains($0) } }
        guard (1...2).contains(parts.count), isNumber, parts.contains(where: { !$0.isEmpty }) else {
            throw SwarmError(.invalidArgument, "failed to parse \(text) as a rational number")
        }
        var fraction = parts.count == 2 ? parts[1] : ""
        while fraction.last == "0" { fraction = fraction.dropLast() }
        guard fraction.count <= 9 else { throw SwarmError(.invalidArgument, "value is too precise") }
        let padded = fraction + String(repeating: "0", count: 9 - fraction.count)
        let (whole, part) = (Int64(parts[0].isEmpty ? "0" : parts[0]), Int64(padded))
        guard let whole, let part, whole < 9_000_000_000 else {
            throw SwarmError(.invalidArgument, "failed to parse \(text) as a rational number")
        }
        return (whole * 1_000_000_000 + part) * (isNegative ? -1 : 1)
    }

    /// Billionths of a processor as a decimal: `0.5`, `2`.
    package static func cpus(_ nano: Int64) -> String { shortest(Double(nano) / 1e9, digits: 9) }

    private static let decimalUnits = ["B", "kB", "MB", "GB", "TB", "PB"]

    /// In multiples of 1000 with three significant digits: `1.98MB`.
    package static func human(_ bytes: Int64) -> String {
        scaled(Double(bytes), by: 1000, decimalUnits, digits: 3, separator: "")
    }

    /// In multiples of 1000 with four significant digits: `1.984MB`.
    package static func humanLong(_ bytes: Int64) -> String {
        scaled(Double(bytes), by: 1000, decimalUnits, digits: 4, separator: "")
    }

    /// In multiples of 1024 with four significant digits: `7.745GiB`.
    package static func humanBinary(_ bytes: Int64) -> String {
        scaled(Double(bytes), by: 1024, ["B", "KiB", "MiB", "GiB", "TiB", "PiB"], digits: 4, separator: "")
    }

    private static func scaled(
        _ value: Double, by base: Double, _ units: [String], digits: Int, separator: String
    ) -> String {
        var (value, unit) = (value, 0)
        while value >= base && unit < units.count - 1 {
            value /= base
            unit += 1
        }
        return shortest(value, significant: digits) + separator + units[unit]
    }

    /// At most so many significant digits, no trailing zeros.
    static func shortest(_ value: Double, significant: Int) -> String {
        var whole = 1
        var limit = 10.0
        while value >= limit && whole < significant {
            whole += 1
            limit *= 10
        }
        return shortest(value, digits: significant - whole)
    }

    /// At most so many digits after the point, no trailing zeros.
    static func shortest(_ value: Double, digits: Int) -> String {
        let scale = (0..<digits).reduce(1.0) { total, _ in total * 10 }
        let scaled = Int128((value.magnitude * scale).rounded())
        let sign = value < 0 && scaled != 0 ? "-" : ""
        guard digits > 0 else { return sign + String(scaled) }
        var fraction = String(scaled % Int128(scale))
        fraction = String(repeating: "0", count: digits - fraction.count) + fraction
        while fraction.last == "0" { fraction.removeLast() }
        let whole = String(scaled / Int128(scale))
        return sign + (fraction.isEmpty ? whole : whole + "." + fraction)
    }
}

extension Timestamp {
    /// As Go prints a time: `2026-11-24 23:31:39.39 +0000 UTC`.
    package var goDescription: String {
        description.replacing("T", with: " ").replacing("Z", with: " +0000 UTC")
    }
    /// As the stock client's `inspect --pretty` has it, in small letters.
    package var prettyDescription: String { goDescription.lowercased() }

    /// From seconds since 1970. An image without a date has the year 1, which nanoseconds cannot count.
    init(wholeSeconds: Int64) { self = wholeSeconds < 0 ? .zero : Timestamp(nanoseconds: 0) + .seconds(wholeSeconds) }
}
