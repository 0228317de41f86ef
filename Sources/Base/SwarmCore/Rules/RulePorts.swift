/// The ports of a network rule: `80`, `53/udp` or `8000-8100`.
package struct RulePorts: Sendable, Hashable, CustomStringConvertible {
    package let range: ClosedRange<UInt16>
    /// `tcp`, `udp` or `sctp`.
    package let transport: String

    /// `rule` is the whole rule, as errors show it.
    package init(_ text: Substring, of rule: String) throws(SwarmError) {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        transport = parts.count > 1 ? String(parts[1]) : "tcp"
        let bounds: [UInt16] = parts[0].split(separator: "-", omittingEmptySubsequences: false).map { UInt16($0) ?? 0 }
        guard parts.count <= 2, ["tcp", "udp", "sctp"].contains(transport), bounds.count <= 2,
            let first = bounds.first, let last = bounds.last, first > 0, first <= last
        else {
            throw SwarmError(
                .invalidArgument, "the port of \(rule) is not like 80, 53/udp or 8000-8100, from 1 to 65535")
        }
        range = first...last
    }

    /// Without the protocol.
    package var numbers: String { "\(range.lowerBound)" + (range.count > 1 ? "-\(range.upperBound)" : "") }
    package var description: String { numbers + (transport == "tcp" ? "" : "/\(transport)") }
}
