/// The body of `POST /swarmd/mounts/sources`, which asks what the swarm knows of a project's relative mounts.
package struct SourceQuery: Sendable, Equatable, Codable {
    /// Each list has at most this many items.
    package static let maximumCount: Int = 4096

    package var stack: String
    /// Absolute paths, which the nodes look at.
    package var paths: [String] = []
    package var volumes: [String] = []
    package var images: [String] = []

    package init(stack: String) { self.stack = stack }

    enum CodingKeys: String, CodingKey { case stack = "Stack", paths = "Paths", volumes = "Volumes", images = "Images" }
}

/// The response of that route.
package struct SourceReport: Sendable, Equatable, Codable {
    /// A path on one node.
    package struct Place: Sendable, Equatable, Codable {
        package var path: String
        package var node: String
        /// Whether it lies on a file server.
        package var isShared: Bool = false
        package var sizeBytes: Int64 = 0
        /// The time of its last change, in seconds since 1970.
        package var modified: Int64 = 0

        package init(path: String, node: String) { (self.path, self.node) = (path, node) }

        enum CodingKeys: String, CodingKey {
            case path = "Path", node = "Node", isShared = "Shared", sizeBytes = "Size", modified = "Modified"
        }
    }

    /// The host folders that the stack's tasks have written to, and those of other services among the paths.
    package var written: [Place] = []
    /// The paths that hold something. It is empty for a caller that may not bind them.
    package var present: [Place] = []
    /// The volumes that have data.
    package var volumes: [String] = []
    /// The `VOLUME`s of the images that the answering manager has.
    package var imageVolumes: [String: [String]] = [:]
    /// The ID of that manager.
    package var ownNode: String?
    /// The names of the nodes that should have looked at the paths, and did not answer.
    package var silent: [String] = []

    package init() {}

    enum CodingKeys: String, CodingKey {
        case written = "Written", present = "Present", volumes = "Volumes", imageVolumes = "ImageVolumes"
        case ownNode = "OwnNode", silent = "Silent"
    }
}
