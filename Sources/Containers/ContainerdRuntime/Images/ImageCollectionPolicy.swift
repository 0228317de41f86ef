import Execution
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
        var isPulledByTasks: Bool = false
        /// The names that no pull has given it.
        var localNames: Set<String> = []
        /// Of its manifests and indexes.
        var digests: Set<String> = []

        var isUntaggedBuild: Bool { buildNames == names.count }

        var references: [ImageReference] {
            names.filter { $0 != id && !digestsBeforePush.contains($0) }.compactMap { ImageReference($0) }
        }
    }

    /// A name that its registry must confirm before the image may go.
    struct Lookup: Sendable, Equatable {
        var reference: ImageReference
        /// Whether the last login for the repository may be sent. The node's own logins always are.
        var usesLogin: Bool
        /// Whether the name must still stand for this image.
        var isExact: Bool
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

    /// The lookups that show that a candidate's users can fetch it again. Nil if it must stay.
    ///
    /// `uses` is nil if no manager could say. Any name may then be that of a service without a login.
    static func lookups(beforeRemoving image: Image, uses: [String: ImageUse]?) -> [Lookup]? {
        // The nodes that keep the copies of these decide for themselves, but no worker counts as a keeper of a tag.
        if image.isCopy || image.isUntaggedBuild {
            let tags: [String] = image.names.filter { !ImageService.isNameless($0) }
            return tags.contains { uses == nil || uses?[$0] != nil } ? nil : []
        }
        guard let uses else { return image.references.map { Lookup(reference: $0, usesLogin: false, isExact: true) } }
        guard uses[image.id] == nil else { return nil }
        return image.references.compactMap { reference in
            let name: String = ImageKey(reference.canonical)?.name ?? reference.canonical
            if let use = uses[name] { return Lookup(reference: reference, usesLogin: use.hasLogin, isExact: true) }
            if image.isPulledByTasks { return nil }
            return Lookup(reference: reference, usesLogin: true, isExact: image.localNames.contains(name))
        }
    }

    /// Those that nothing names first, and those that a service names now last.
    static func inOrderOfRemoval(_ candidates: [Image], uses: [String: ImageUse]?) -> [Image] {
        func rank(_ image: Image) -> Int {
            image.names.compactMap { uses?[$0] }.map { $0.isCurrent ? 2 : 1 }.max() ?? 0
        }
        return (0...2).flatMap { level in candidates.filter { rank($0) == level } }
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
