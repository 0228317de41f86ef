package import SwarmCore

/// The other nodes of the swarm, as a node's image store uses them.
package protocol ImagePeers: Sendable {
    /// Asks the managers, or in a thorough search all nodes that may have the image. Nil outside a swarm.
    func locate(_ key: ImageKey, thorough: Bool) async throws(SwarmError) -> ImageLocation?
    /// Returns the requested bytes, or none if the holder is busy with other nodes.
    func read(_ request: BlobRead, viaManager: Bool) async throws(SwarmError) -> [UInt8]
    /// For each name that this node must keep, the reason.
    func objections(to removal: ImageRemovalQuery) async -> [String: String]
    /// By each name or ID that is in use. Nil if no manager could say.
    func uses(of query: ImageUseQuery) async -> [String: ImageUse]?
}

/// A request for a range of one blob of an image.
package struct BlobRead: Sendable, Equatable, Codable {
    /// The ``ImageKey/name`` of the image that the reader needs.
    package var image: String
    /// The digest to which that name was resolved.
    package var target: String
    package var holder: String
    package var blob: String
    package var offset: Int64 = 0
    package var count: Int = 0
    /// Set by a manager that relays the request of another node.
    package var reader: String?

    package init(image: String, target: String, holder: String, blob: String) {
        (self.image, self.target, self.holder, self.blob) = (image, target, holder, blob)
    }
}

/// The names that a node is about to remove, and the other names of the same images.
package struct ImageRemovalQuery: Sendable, Equatable, Codable {
    package var removed: [SharedImage]
    package var remaining: [SharedImage]

    package init(removed: [SharedImage], remaining: [SharedImage]) {
        (self.removed, self.remaining) = (removed, remaining)
    }

    /// Whether the node has the image now, and would not have it afterwards.
    package func loses(_ key: ImageKey) -> Bool {
        removed.contains(where: key.matches) && !remaining.contains(where: key.matches)
    }
}
