/// The servers whose files only one process may open.
package enum Database: String, Sendable, Codable, CaseIterable {
    case postgres, mysql, mongo, redis, etcd

    /// The server that a container runs, as far as its image's name and its command show.
    package init?(serverOf container: ContainerSpec?) {
        let names: [String: Database] = [
            "postgres": .postgres, "mysql": .mysql, "mariadb": .mysql, "mongo": .mongo, "redis": .redis,
            "valkey": .redis, "etcd": .etcd,
        ]
        let last: Substring? = container?.image.flatMap(ImageReference.init)?.path.split(separator: "/").last
        guard let found = last.flatMap({ names[String($0)] }) else { return nil }
        self = found
    }

    /// Whether its users expect it to fail over without its unnamed volume.
    package var isCache: Bool { self == .redis }

    /// Whether a container runs a member of a cluster that is no ``Database``, and needs files of its own.
    package static func isClusterMember(_ container: ContainerSpec?) -> Bool {
        let last: Substring? = container?.image.flatMap(ImageReference.init)?.path.split(separator: "/").last
        return ["elasticsearch", "rabbitmq", "minio", "kafka", "zookeeper", "consul"].contains(last)
    }
}
