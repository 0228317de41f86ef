import SwarmModel

/// How full a file system is.
struct DiskUsage: Sendable, Equatable {
    var usedBytes: UInt64
    var availableBytes: UInt64

    /// As `df` counts: blocks that are reserved for root are neither used nor available.
    var percent: Double { 100 * Double(usedBytes) / max(1, Double(usedBytes) + Double(availableBytes)) }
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

        var references: [ImageReference] { names.filter { $0 != id }.compactMap { ImageReference($0) } }
    }

    package init() {}

    var isEnabled: Bool { highThreshold < 100 }
    func shouldStart(at usage: DiskUsage) -> Bool { isEnabled && usage.percent >= Double(highThreshold) }
    func shouldStop(at usage: DiskUsage) -> Bool { usage.percent <= Double(lowThreshold) }

    /// The images that may be removed if they can be pulled or fetched again, least recently used first.
    func candidates(among images: [Image]) -> [Image] {
        images.filter { !$0.hasContainer && $0.unusedFor >= minimumAge && ($0.isCopy || Self.isFromRegistries($0)) }
            .sorted { ($1.unusedFor, $0.id) < ($0.unusedFor, $1.id) }
    }

    /// A pull or a push adds a digest reference. A tag in a repository without one exists only on this node.
    private static func isFromRegistries(_ image: Image) -> Bool {
        let references = image.references
        let repositories = Set(references.filter { $0.digest != nil }.map(\.repository))
        return !references.isEmpty && references.allSatisfy { repositories.contains($0.repository) }
    }
}
