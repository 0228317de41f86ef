/// Finds the container whose writable layer is using up a disk's reserve, in bytes or in inodes.
///
/// Size alone is no guilt: a large, old layer may be a database. Only growth since the last measurement counts.
package struct LayerGrowth: Sendable {
    private let free: Int64
    private let reserve: Int64
    /// By container. Nil for a layer that could not be measured.
    private let layers: [String: Int64?]

    package init(free: Int64, reserve: Int64, layers: [String: Int64?]) {
        (self.free, self.reserve, self.layers) = (free, reserve, layers)
    }

    /// Measuring is costly, so it happens each time the way to the reserve has halved, and in quarters of the reserve.
    package func isOutdated(atFree now: Int64) -> Bool {
        reserve > 0 && abs(free - now) >= max((free - reserve) / 2, reserve / 4)
    }

    /// The layers that have taken most of what the disk has lost since `earlier`, if the reserve is now in use.
    package func culprits(since earlier: LayerGrowth) -> [String] {
        let lost: Int64 = earlier.free - free
        guard free < reserve, lost >= reserve / 4 else { return [] }
        var growth: [String: Int64] = [:]
        for case (let id, let size?) in layers {
            if let before = earlier.layers[id, default: 0], size - before > lost / 10 { growth[id] = size - before }
        }
        guard growth.values.reduce(0, +) > lost / 2, let most = growth.values.max() else { return [] }
        // Small layers are the victims of whatever else has filled the disk, until they take the last of it.
        guard growth.keys.compactMap({ layers[$0] ?? nil }).reduce(0, +) >= reserve || free < reserve / 2 else {
            return []
        }
        return growth.filter { $0.value >= most / 2 }.keys.sorted()
    }
}
