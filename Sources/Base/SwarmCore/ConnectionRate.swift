/// A number of new connections in a second, a minute or an hour.
package struct ConnectionRate: Sendable, Hashable, LosslessStringConvertible {
    package static let maximumCount: Int = 1_000_000

    /// The raw values are nftables' words.
    package enum Period: String, Sendable, CaseIterable {
        case second, minute, hour

        package var seconds: Int { self == .second ? 1 : self == .minute ? 60 : 3600 }
    }

    package let count: Int
    package let period: Period

    /// Parses `100/s`, `100/m` or `100/h`. The period may also be written out, or as `sec` or `min`.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let count = Int(parts[0]), (1...Self.maximumCount).contains(count), !parts[1].isEmpty,
            let period = Period.allCases.first(where: { $0.rawValue.hasPrefix(parts[1]) })
        else { return nil }
        (self.count, self.period) = (count, period)
    }

    package var description: String { "\(count)/\(period.rawValue.prefix(1))" }
}
