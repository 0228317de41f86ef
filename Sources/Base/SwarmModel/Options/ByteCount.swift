package import SwarmCore

/// Sizes as Docker's flags take them.
package enum ByteCount {
    /// `512m`, `1.5GiB`, `100`: multiples of 1024.
    package static func parse(_ text: String) throws(SwarmError) -> Int64 {
        let lower = text.lowercased()
        let digits = lower.prefix { $0 == "." || ("0"..."9").contains($0) }
        guard let number = Double(digits), number >= 0 else {
            throw SwarmError(.invalidArgument, "invalid size: '\(text)'")
        }
        var suffix = lower.dropFirst(digits.count)
        if suffix.first == " " { suffix = suffix.dropFirst() }
        let letters = ["b", "k", "m", "g", "t", "p"]
        let bare =
            suffix.hasSuffix("ib")
            ? suffix.dropLast(2) : suffix.count > 1 && suffix.hasSuffix("b") ? suffix.dropLast() : suffix
        guard suffix.isEmpty || (bare.count == 1 && letters.contains(String(bare))) else {
            throw SwarmError(.invalidArgument, "invalid suffix: '\(suffix)'")
        }
        let power = letters.firstIndex(of: String(bare)) ?? 0
        let value = (0..<power).reduce(number) { total, _ in total * 1024 }
        guard value < 9.2e18 else { throw SwarmError(.invalidArgument, "invalid size: '\(text)'") }
        return Int64(value)
    }
}
