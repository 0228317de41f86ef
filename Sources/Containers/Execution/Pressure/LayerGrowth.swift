/// Finds the container whose writable layer is filling a disk, in bytes or in inodes.
///
/// Size alone is no guilt: a large, old layer may be a database. Nor is using the reserve: a job may finish there. Only
/// growth since the disk last had room counts, and only when the disk is about to be full.
package struct LayerGrowth: Sendable {
    private struct Measurement {
        var free: Int64
        /// By container. Nil for a layer that could not be measured.
        var layers: [String: Int64?]
    }

    private var reserve: Int64 = 0
    private var last: Measurement?
    /// The last one with twice the reserve free, or else the first.
    private var base: Measurement?

    package init() {}

    /// With less free, the disk is about to be full.
    package static func limit(ofReserve reserve: Int64) -> Int64 { reserve / 4 }

    /// Measuring is costly, so it happens each time the way to the reserve has halved, then in eighths of the reserve,
    /// and at the limit.
    package func isOutdated(atFree now: Int64) -> Bool {
        guard let free = last?.free else { return true }
        let limit: Int64 = Self.limit(ofReserve: reserve)
        if now < limit, free >= limit { return true }
        return reserve > 0 && abs(free - now) >= max((free - reserve) / 2, reserve / 8)
    }

    /// Returns the layers that still grow and have taken most of what the disk has lost, if it is about to be full.
    package mutating func record(free: Int64, reserve: Int64, layers: [String: Int64?]) -> [String] {
        let (now, before, start) = (Measurement(free: free, layers: layers), last, base)
        (self.reserve, last) = (reserve, now)
        if base == nil || free / 2 >= reserve { base = now }
        guard let before, let start, free < Self.limit(ofReserve: reserve) else { return [] }
        let lost: Int64 = start.free - free
        var growth: [String: Int64] = [:]
        for case (let id, let size?) in layers {
            guard let first = start.layers[id, default: 0], size - first > lost / 10,
                let previous = before.layers[id, default: 0], size > previous
            else { continue }
            growth[id] = size - first
        }
        // Layers that have grown little are the victims of whatever else has filled the disk.
        guard growth.values.reduce(0, +) > max(lost / 2, reserve), let most = growth.values.max() else { return [] }
        return growth.filter { $0.value >= most / 2 }.keys.sorted()
    }
}
