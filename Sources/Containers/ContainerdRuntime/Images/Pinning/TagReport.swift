package import Ports
package import SwarmCore

/// What one node has under a tag, and of the digests to which services have pinned that tag.
package struct TagReport: Sendable, Equatable, Codable {
    package struct Image: Sendable, Equatable, Codable {
        package var digest: String
        package var mediaType: String
        package var size: Int64
        package var architecture: String
        package var os: String
        package var layers: [String]
        package var configuration: ImageConfiguration
        /// When it got its name on this node.
        package var namedAt: Timestamp
        /// Whether other nodes can fetch it from this one. Otherwise its registry has had it.
        package var isShared: Bool
        /// Whether it was fetched from another node.
        package var isCopy: Bool
        /// Whether it has its digest as a name, and so outlives the tag.
        package var isKept: Bool

        package var isBuilt: Bool { SharedImageStore.isBuilt(configuration) }

        /// Two imports or builds of the same files differ in their dates, and so in their digests.
        func hasContent(of other: Image) -> Bool {
            architecture == other.architecture && layers == other.layers && configuration == other.configuration
        }
    }

    /// Nil unless the tag was made on this node.
    package var image: Image?
    package var state: TagState?
    package var versions: [Image] = []

    package init() {}
}
