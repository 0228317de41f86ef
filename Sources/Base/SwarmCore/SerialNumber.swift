/// A counter in a label or a name, such as the number of a revision. Any client can write those.
package enum SerialNumber {
    /// Counting never reaches its end, and counting on from there cannot overflow.
    package static let range: ClosedRange<Int> = 1...(1 << 40)

    /// Nil for a number outside ``range``, as for any other text.
    package static func parse(_ text: some StringProtocol) -> Int? {
        Int(text).flatMap { range.contains($0) ? $0 : nil }
    }
}
