/// Decides which traces are recorded.
package struct TraceSampler: Sendable, Equatable {
    /// The share of traces, from 0 to 1.
    package var ratio: Double
    /// Whether the decision of a span's parent takes precedence over the ratio.
    package var followsParent: Bool

    package init(ratio: Double = 1, followsParent: Bool = true) {
        (self.ratio, self.followsParent) = (ratio, followsParent)
    }

    /// Depends only on the trace's ID, so nodes with the same ratio agree. The ID's last 56 bits are the random ones.
    package func samples(_ traceID: UInt128, parent: TraceContext?) -> Bool {
        if followsParent, let parent { return parent.isSampled }
        let range: UInt64 = 1 << 56
        return UInt64(truncatingIfNeeded: traceID) % range < UInt64(ratio * Double(range))
    }
}
