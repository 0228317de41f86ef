import BuildPlanning
import SwarmCore

/// Translates `docker buildx prune` and `du`.
enum CacheTranslation {
    /// The parameters of `POST /build/prune`.
    static func query(_ prune: WirePrune) throws(SwarmError) -> ClassicQuery {
        if let filter = prune.filters.first(where: { !$0.isEmpty }) {
            throw SwarmError(
                .invalidArgument,
                "the build cache cannot be filtered by \(filter.debugDescription): a cache goes as a whole. "
                    + "Use --filter until= or --keep-storage")
        }
        let until: JSONValue = ["until": [.string(GoDuration.format(prune.unusedNanoseconds))]]
        return [
            ("reserved-space", "\(prune.reservedSpace)"), ("max-used-space", "\(prune.maxUsedSpace)"),
            ("min-free-space", "\(prune.minFreeSpace)"),
        ] + (prune.unusedNanoseconds == 0 ? [] : [("filters", until.compact)])
    }

    static func record(_ cache: BuildCache) -> WireCache {
        .with {
            ($0.id, $0.isInUse, $0.size) = (cache.name, cache.isInUse, cache.bytes)
            ($0.created, $0.lastUsed) = (WireTime(cache.lastUse), WireTime(cache.lastUse))
            ($0.summary, $0.type) = (BuildCache.summary, "regular")
        }
    }
}
