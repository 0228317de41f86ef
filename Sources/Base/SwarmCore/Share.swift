/// A share from 0 % to 100 %, in hundredths of a percent.
package struct Share: Sendable, Hashable, Comparable, LosslessStringConvertible, CodableAsText {
    package static let zero: Share = Share(hundredths: 0)
    package static let all: Share = Share(hundredths: 10_000)

    package let hundredths: Int

    /// Clamps the value to 0...10,000.
    package init(hundredths: Int) { self.hundredths = min(max(hundredths, 0), 10_000) }

    /// Parses `5%` or `0.25%`.
    package init?(_ text: String) {
        let parts: [Substring] = text.dropLast().split(separator: ".", omittingEmptySubsequences: false)
        guard text.hasSuffix("%"), parts.count <= 2, parts[0].count <= 3,
            parts.dropFirst().allSatisfy({ $0.count <= 2 }),
            parts.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy { (0x30...0x39).contains($0) } }),
            let value = Int(parts[0] + (parts.dropFirst().joined() + "00").prefix(2)), value <= 10_000
        else { return nil }
        hundredths = value
    }

    package var description: String {
        let (whole, rest): (Int, Int) = hundredths.quotientAndRemainder(dividingBy: 100)
        if rest == 0 { return "\(whole)%" }
        return rest % 10 == 0 ? "\(whole).\(rest / 10)%" : "\(whole).\(rest < 10 ? "0" : "")\(rest)%"
    }

    package static func < (left: Share, right: Share) -> Bool { left.hundredths < right.hundredths }
}
