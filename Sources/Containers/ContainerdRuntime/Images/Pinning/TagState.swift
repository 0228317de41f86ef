import ContainerdAPI
import FoundationEssentials
package import SwarmCore

/// Says whether a tag of this node stands for the node's image or for the registry's. A label of its record keeps it.
package struct TagState: Sendable, Equatable, Codable {
    package enum Source: String, Sendable, Codable {
        /// The tag was built, loaded, imported, committed or set here.
        case node
        /// A user has pulled or pushed the tag, or it has moved in its registry.
        case registry
    }

    /// How the registry's digest of the tag relates to this state.
    package enum Comparison: Sendable, Equatable {
        /// The registry has the node's image.
        case same
        case unchanged, changed
        /// No earlier lookup has seen the registry's digest.
        case unknown
    }

    /// The value of ``registryDigest`` after a registry has answered that it lacks the tag.
    package static let absent: String = "none"
    static let label: String = "com.swarmd.tag-state"

    package var source: Source
    /// The image that the state is about.
    package var digest: String
    /// When the tag was made, pulled or pushed.
    package var since: Timestamp
    /// What the registry had at the first lookup that it answered.
    package var registryDigest: String?

    package init(_ source: Source, digest: String, since: Timestamp) {
        (self.source, self.digest, self.since) = (source, digest, since)
    }

    /// Nil for a tag that a task has fetched, or that an earlier release has written.
    init?(of record: Containerd_Services_Images_V1_Image) {
        guard let text = record.labels[Self.label],
            let stored = try? JSONDecoder().decode(TagState.self, from: Data(text.utf8))
        else { return nil }
        // A lookup may have written its note just after the tag had moved.
        let isCurrent: Bool = stored.digest == record.target.digest
        guard isCurrent || ImageOrigin(of: record) == .local else { return nil }
        self = isCurrent ? stored : TagState(.node, digest: record.target.digest, since: record.changedAt)
    }

    var text: String? { (try? ImageService.encode(self)).map { String(decoding: $0, as: UTF8.self) } }

    /// Some registries hide a private repository as absent, so only a lookup without a login proves that a tag is new.
    package func compare(with found: String, hasLogin: Bool) -> Comparison {
        if found == digest { return .same }
        guard let registryDigest, registryDigest != Self.absent || !hasLogin else { return .unknown }
        return found == registryDigest ? .unchanged : .changed
    }

    enum CodingKeys: String, CodingKey {
        case source = "Source", digest = "Digest", since = "Since", registryDigest = "RegistryDigest"
    }
}
