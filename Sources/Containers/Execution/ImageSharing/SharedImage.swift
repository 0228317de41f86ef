package import SwarmCore

/// One name of an image that a node offers to others: one that it has neither pulled from a registry nor pushed to one.
package struct SharedImage: Sendable, Equatable, Codable {
    /// See ``ImageKey/name``.
    package var name: String
    package var id: String
    /// The digest, media type and size of the manifest or index.
    package var digest: String
    package var mediaType: String
    package var size: Int64
    package var architecture: String
    /// When the name was given to this image.
    package var namedAt: Timestamp
    /// For a tag that was copied from another node: the manager on which it was built or loaded.
    package var tagOwner: String?

    package init(
        name: String, id: String, digest: String, mediaType: String, size: Int64, architecture: String,
        namedAt: Timestamp, tagOwner: String? = nil
    ) {
        (self.name, self.id, self.digest, self.mediaType, self.size) = (name, id, digest, mediaType, size)
        (self.architecture, self.namedAt, self.tagOwner) = (architecture, namedAt, tagOwner)
    }
}

/// The images that one node offers.
package struct ImageInventory: Sendable, Equatable, Codable {
    /// A node with more offers the most recent ones.
    package static let maximumImages: Int = 4096

    package var architecture: String
    package var images: [SharedImage]

    package init(architecture: String, images: [SharedImage]) {
        (self.architecture, self.images) = (architecture, images)
    }
}

/// A node that has an image.
package struct ImageHolder: Sendable, Equatable, Codable {
    package var nodeID: String
    package var hostname: String
    package var isManager: Bool

    package init(nodeID: String, hostname: String, isManager: Bool) {
        (self.nodeID, self.hostname, self.isManager) = (nodeID, hostname, isManager)
    }
}

/// A manager's answer to a node that looks for an image.
package struct ImageLocation: Sendable, Equatable, Codable {
    /// Nil if no node that answered has it.
    package var image: SharedImage?
    package var holders: [ImageHolder] = []
    /// The IDs of the managers that answered.
    package var managers: [String] = []
    /// The host names of a few nodes that did not answer.
    package var silent: [String] = []

    package init() {}
}
