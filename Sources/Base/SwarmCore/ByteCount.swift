/// The ways in which Docker takes sizes such as `512m`, `1.5GiB` and `100`.
package enum ByteCount: Sendable {
    /// Powers of 1024. An `i` needs a `b` after it.
    case flag
    /// Powers of 1024. The number may have a `+` and an exponent.
    case composeFile
    /// Powers of 1000, also when written `MiB`, and rounded to the nearest byte.
    case logOption

    package func parse(_ text: String) throws(SwarmError) -> Int64 {
        var invalid: SwarmError { SwarmError(.invalidArgument, "invalid size: '\(text)'") }
        let lower = text.lowercased()
        let digits = lower.prefix { $0 == "." || ("0"..."9").contains($0) || self == .composeFile && "e+".contains($0) }
        guard let number = Double(digits) else { throw invalid }
        var suffix = lower[digits.endIndex...]
        if suffix.first == " " { suffix = suffix.dropFirst() }
        let power: Int? = suffix.first.flatMap { Array("bkmgtp").firstIndex(of: $0) }
        let endings: [Substring] = self == .flag ? ["", "b", "ib"] : power == 0 ? [""] : ["", "b", "i", "ib"]
        guard suffix.isEmpty || power != nil && endings.contains(suffix.dropFirst()) else {
            throw self == .flag ? SwarmError(.invalidArgument, "invalid suffix: '\(suffix)'") : invalid
        }
        let value: Double =
            number * (0..<(power ?? 0)).reduce(1) { scale, _ in scale * (self == .logOption ? 1000 : 1024) }
        guard let bytes = self == .logOption ? Int64(exactly: value.rounded()) : value < 9.2e18 ? Int64(value) : nil
        else { throw invalid }
        return bytes
    }
}
