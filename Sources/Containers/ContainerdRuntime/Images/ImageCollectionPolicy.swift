import SwarmCore
import SwarmModel

/// How full a file system is.
struct DiskUsage: Sendable, Equatable {
    var usedBytes: UInt64
    var availableBytes: UInt64
    var inodePercent: Double = 0

    /// As `df` counts: blocks that are reserved for root are neither used nor available. The inodes count if they are
    /// fuller.
    var percent: Double {
        max(inodePercent, 100 * Double(usedBytes) / max(1, Double(usedBytes) + Double(availableBytes)))
    }
}

/// Decides when unused images are removed, and which.
package struct ImageCollectionPolicy: Sendable, Equatable {
    /// Collection starts when the disk is at least this full, in percent. 100 turns collection off.
    package var highThreshold = 85
    /// Collection stops when the disk is at most this full, in percent.
    package var lowThreshold = 80
    /// An image is kept for at least this long after its last use.
    package var minimumAge = Duration.seconds(300)

    struct Image: Sendable, Equatable {
        var id: String
        /// Tags and digest references. An image without any has its ID here.
        var names: [String]
        /// Whether a container, running or not, was created from the image.
        var hasContainer: Bool
        var unusedFor: Duration
        /// Whether all its names were fetched from other nodes.
        var isCopy = false
        /// How many of its names a build has given it. These are never tags.
        var buildNames: Int = 0
        var created: Timestamp = .zero
        var digestsBeforePush: Set<String> = []

        var isUntaggedBuild: Bool { buildNames == names.count }

        var references: [ImageReference] {
            names.filter { $0 != id && !digestsBeforePush.contains($0) }.compactMap { ImageReference($0) }
        }
    }

    package init() {}

    var isEnabled: Bool { highThreshold < 100 }
    func shouldStart(at usage: DiskUsage) -> Bool { isEnabled && usage.percent >= Double(highThreshold) }
    func shouldStop(at usage: DiskUsage) -> Bool { usage.percent <= Double(lowThreshold) }

    /// The images that may be removed if the swarm does not need them or a registry has them. Superseded builds come
    /// first, and then the least recently used.
    func candidates(among images: [Image]) -> [Image] {
        let unused: [Image] = images.filter { !$0.hasContainer && $0.unusedFor >= minimumAge }
            .sorted { ($1.unusedFor, $0.id) < ($0.unusedFor, $1.id) }
        let latest: Set<String> = Self.latestBuilds(among: images)
        return unused.filter { $0.isUntaggedBuild && !latest.contains($0.id) }
            + unused.filter { $0.isCopy || $0.buildNames == 0 && Self.isFromRegistries($0) }
    }

    /// The latest build of each name may be waiting for its deployment. One from the cache has an old date.
    private static func latestBuilds(among images: [Image]) -> Set<String> {
        let groups = Dictionary(grouping: images.filter { $0.buildNames > 0 }) { $0.references.first?.repository }
        let latest: [Image?] = groups.values.flatMap { group in
            [
                group.max { $0.created < $1.created },
                group.max { ($1.unusedFor, $0.created) < ($0.unusedFor, $1.created) },
            ]
        }
        return Set(latest.compactMap { $0?.id })
    }

    /// A pull or a push adds a digest reference. A tag in a repository without one exists only on this node.
    private static func isFromRegistries(_ image: Image) -> Bool {
        let references = image.references
        let repositories = Set(references.filter { $0.digest != nil }.map(\.repository))
        return !references.isEmpty && references.allSatisfy { repositories.contains($0.repository) }
    }
}
