package import SwarmCore

/// One stack's build cache on a node.
package struct BuildCache: Sendable, Equatable {
    package static let summary: String = "layers and cache mounts"

    package var name: String
    package var bytes: Int64
    package var lastUse: Timestamp
    package var isInUse: Bool

    package init(name: String, bytes: Int64, lastUse: Timestamp, isInUse: Bool) {
        (self.name, self.bytes, self.lastUse, self.isInUse) = (name, bytes, lastUse, isInUse)
    }

    /// The idle caches to drop, so that all together have at most `limit` bytes. The least recently used go first.
    ///
    /// A lost cache costs its stack a rolling update, so one that alone is too large pushes no other one out.
    package static func surplus(
        of all: [BuildCache], above limit: Int64, mayGo: (BuildCache) -> Bool = { _ in true }
    ) -> [BuildCache] {
        let idle = all.filter { !$0.isInUse && mayGo($0) }.sorted { ($0.lastUse, $0.name) < ($1.lastUse, $1.name) }
        var chosen = idle.filter { $0.bytes > limit || limit == 0 }
        var total = all.filter { $0.bytes <= limit }.reduce(Int64(0)) { $0.saturatingAdd($1.bytes) }
        for cache in idle where total > limit && !chosen.contains(cache) {
            chosen.append(cache)
            total = total.saturatingSubtract(cache.bytes)
        }
        return chosen
    }
}
