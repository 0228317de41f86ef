/// What a task's node has seen at one of the task's writable mounts. The leader knows no more than the spec otherwise.
package struct MountFinding: Sendable, Hashable, Codable {
    /// Where the data lies.
    package enum Place: String, Sendable, Codable {
        /// A plain local volume with a name.
        case volume
        /// A volume that nobody has named, such as one for a `VOLUME` of the image.
        case unnamed
        /// A file or a folder on the node's own disk, which ``Mount/hostFolder`` or a volume made by hand leads to.
        case disk
        /// A network or FUSE file system, or a plugin's volume.
        case server
    }

    /// The findings go into the swarm's log, so a task has no more than these.
    package static let maximumCount: Int = 32

    /// The normalized path in the container.
    package var path: String
    package var place: Place
    /// The volume's name, or else the path on the node.
    package var source: String
    /// Whether the task has written there. Nodes watch only the places `unnamed` and `disk`.
    package var isWritten: Bool = false
    /// The database whose files lie there.
    package var files: Database?
    /// Set if the task is a server that keeps its files there, or is about to.
    package var server: Database?

    package init(path: String, place: Place, source: String) {
        self.path = path
        self.place = place
        self.source = source
    }

    package var database: Database? { files ?? server }

    enum CodingKeys: String, CodingKey {
        case path = "Path", place = "Place", source = "Source", isWritten = "Written"
        case files = "Files", server = "Server"
    }
}

extension SwarmTask {
    /// Whether its node has seen data that the swarm may have to keep track of.
    package var hasFoundData: Bool { status.mounts?.contains { $0.isWritten || $0.database != nil } == true }
}
