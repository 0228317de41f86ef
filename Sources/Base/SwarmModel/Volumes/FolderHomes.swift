/// The swarm's record of the nodes on whose disks a service has written to bind mounts. It outlives the service.
package struct FolderHomes: ResourcePayload, Equatable {
    package static let kind: String = "folder-homes"
    /// Beyond it, removed services are forgotten, and then further services are not bound.
    package static let maximumCount: Int = 5000

    /// The folders that one node has.
    package struct Home: Sendable, Equatable, Codable {
        /// It is nil unless each slot has folders of its own.
        package var slot: Int?
        package var node: ObjectID
        package var hostname: String
        /// They have only the type and the source that the spec had.
        package var mounts: [Mount] = []

        package init(slot: Int?, on node: Node) {
            self.slot = slot
            self.node = node.id
            hostname = node.displayName
        }

        /// This is such as `path /srv/db`, for messages.
        package var subject: String { mounts.first.flatMap(WritableStorage.init)?.description ?? "its folder" }

        package func has(_ mount: Mount) -> Bool { mounts.contains { $0.source == mount.source } }

        /// Whether a task with this spec would write to one of the folders.
        package func isUsed(by template: TaskSpec) -> Bool {
            let own: StorageIndex<WritableStorage> = StorageIndex(mounts.compactMap(WritableStorage.init))
            return (template.containerSpec?.mounts ?? []).compactMap(WritableStorage.init).contains { own.overlaps($0) }
        }
    }

    /// This is the service's name.
    package var service: String
    package var stack: String?
    package var homes: [Home] = []
    /// The tasks that `service reassign` has freed. What they have written binds no other one.
    package var freedTasks: [ObjectID]?

    package init(of spec: ServiceSpec) {
        service = spec.name
        stack = spec.labels?[StackLabel.namespace]
    }

    package static func resourceID(of service: String) -> ObjectID { "folders:" + service.lowercased() }

    package func validate() {}
}
