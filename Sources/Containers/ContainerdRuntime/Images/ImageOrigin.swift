import ContainerdAPI
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Where a name of an image came from. It is kept in the labels of containerd's record.
enum ImageOrigin: Sendable, Equatable {
    /// Built, loaded, imported, committed or tagged here. Earlier releases left pulled images like this too.
    case local
    /// The digest or the ID under which a build on this node has stored its result, or a digest that a lookup has
    /// given out for a tag of this node.
    case build
    /// Pulled from a registry or pushed to one.
    case registry
    /// Fetched from another node. A tag has the ID of the manager that owns it.
    case peer(tagOwner: String?)

    private static let originLabel: String = "com.swarmd.origin"
    private static let ownerLabel: String = "com.swarmd.tag-owner"

    init(of record: Containerd_Services_Images_V1_Image) {
        switch record.labels[Self.originLabel] {
        case "registry": self = .registry
        case "build": self = .build
        case "peer": self = .peer(tagOwner: record.labels[Self.ownerLabel])
        default: self = .local
        }
    }

    var labels: [String: String] {
        switch self {
        case .local: [:]
        case .build: [Self.originLabel: "build"]
        case .registry: [Self.originLabel: "registry"]
        case .peer(let owner): [Self.originLabel: "peer", Self.ownerLabel: owner].compactMapValues(\.self)
        }
    }

    var isPeer: Bool { if case .peer = self { true } else { false } }
    var tagOwner: String? { if case .peer(let owner) = self { owner } else { nil } }
}

/// Who brought a name from a registry, or to it. It is kept in a label, which earlier releases did not write.
enum ImagePuller: String, Sendable {
    case task, user

    static let label: String = "com.swarmd.pulled-by"
}

extension Containerd_Services_Images_V1_Image {
    var puller: ImagePuller? { labels[ImagePuller.label].flatMap(ImagePuller.init) }
    var changedAt: Timestamp { Timestamp(nanoseconds: updatedAt.seconds &* 1_000_000_000 &+ Int64(updatedAt.nanos)) }
    /// A lookup changes a tag's record, but not its age.
    var namedAt: Timestamp { TagState(of: self)?.since ?? changedAt }
}

extension [ResolvedImage] {
    /// Whether only tasks have pulled this image. Without a label, a name counts as a task's if it is a digest, which
    /// is how services name their images.
    var isPulledByTasks: Bool {
        allSatisfy { $0.origin == .registry && ($0.puller == .task || $0.puller == nil && $0.name.contains("@")) }
    }

    /// Of one image's names: the digests from before a push compressed it. Services may be pinned to them, but the
    /// registry does not have them.
    var digestsBeforePush: Set<String> {
        let pushed: [String] = filter { $0.origin == .registry }.compactMap { ImageReference($0.name)?.repository }
        let own: [ResolvedImage] = filter { $0.origin == .build || $0.origin == .local && SharedImageStore.isBuilt($0) }
        return Set(own.map(\.name).filter { name in pushed.contains { name.hasPrefix($0 + "@") } })
    }
}
