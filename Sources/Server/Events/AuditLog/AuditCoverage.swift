/// Which parts of each stream a node has or once had. Two nodes compare this to find the records that one lacks.
package struct AuditCoverage: Sendable, Equatable, Codable {
    /// Beyond this, a stream's oldest gap is given up.
    package static let rangesMax = 64
    /// Beyond this, ``forgetOldStreams()`` forgets those of the nodes that wrote longest ago.
    package static let streamsMax = 10_000

    /// Sorted, and apart from each other. The range `a..<b` stands for the numbers after `a`, up to and with `b`.
    private var ranges: [String: [Range<UInt64>]] = [:]

    package init() {}

    package func contains(_ sequence: UInt64, of stream: String) -> Bool {
        ranges[stream]?.reversed().contains { $0.lowerBound < sequence && sequence <= $0.upperBound } ?? false
    }

    /// Whether it has the record, and the stretch without records before it.
    package func covers(_ position: AuditPosition) -> Bool {
        covers(position.after..<position.sequence, of: position.stream)
    }

    package func covers(_ other: AuditCoverage) -> Bool {
        other.ranges.allSatisfy { stream, ranges in ranges.allSatisfy { covers($0, of: stream) } }
    }

    package func last(of stream: String) -> UInt64? { ranges[stream]?.last?.upperBound }

    package func keeping(_ isWanted: (_ stream: String) -> Bool) -> AuditCoverage {
        var kept = AuditCoverage()
        kept.ranges = ranges.filter { isWanted($0.key) }
        return kept
    }

    package mutating func insert(_ position: AuditPosition) {
        Self.insert(position.after..<position.sequence, into: &ranges[position.stream, default: []])
    }

    package mutating func formUnion(_ other: AuditCoverage) {
        for (stream, added) in other.ranges {
            for range in added { Self.insert(range, into: &ranges[stream, default: []]) }
        }
    }

    /// A node's numbers follow its clock, so the lowest belong to the nodes that left first.
    mutating func forgetOldStreams() {
        guard ranges.count > Self.streamsMax else { return }
        let streams = ranges.keys.filter { !$0.hasPrefix(AuditPosition.logPrefix) }
        let oldest = streams.sorted { last(of: $0) ?? 0 < last(of: $1) ?? 0 }.prefix(ranges.count - Self.streamsMax)
        for stream in oldest { ranges[stream] = nil }
    }

    private func covers(_ range: Range<UInt64>, of stream: String) -> Bool {
        ranges[stream]?.contains { $0.lowerBound <= range.lowerBound && range.upperBound <= $0.upperBound } ?? false
    }

    private static func insert(_ range: Range<UInt64>, into ranges: inout [Range<UInt64>]) {
        if let last = ranges.last, last.upperBound == range.lowerBound {
            ranges[ranges.count - 1] = last.lowerBound..<range.upperBound
            return
        }
        let start = ranges.firstIndex { $0.upperBound >= range.lowerBound } ?? ranges.count
        let touched = ranges[start...].prefix { $0.lowerBound <= range.upperBound }
        let lower = min(range.lowerBound, touched.first?.lowerBound ?? .max)
        let upper = max(range.upperBound, touched.last?.upperBound ?? 0)
        ranges.replaceSubrange(touched.indices, with: [lower..<upper])
        if ranges.count > rangesMax {
            ranges.replaceSubrange(0...1, with: [ranges[0].lowerBound..<ranges[1].upperBound])
        }
    }
}
