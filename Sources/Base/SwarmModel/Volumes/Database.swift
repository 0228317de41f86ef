/// The servers whose files only one process may open, and what shows them.
package enum Database: String, Sendable, Codable, CaseIterable {
    case postgres, mysql, mongo, redis, etcd

    /// The server that a container runs, as far as its image's name and its command show.
    package init?(serverOf container: ContainerSpec?) {
        guard let container else { return nil }
        let image = ImageKind(container.image)
        switch (DatabaseCommand(container.commandLine).role, image) {
        case (.tool, _), (.unknown, _), (_, .tool): return nil
        case (.server(let named), _), (.starter, .server(let named)): self = named
        case (.starter, _): return nil
        }
    }

    /// Whether its users expect it to fail over without its unnamed volume.
    package var isCache: Bool { self == .redis }

    /// Whether a container runs a member of a cluster that is no ``Database``, and needs files of its own.
    package static func isClusterMember(_ container: ContainerSpec?) -> Bool {
        guard let container, ImageKind(container.image) == .clusterMember else { return false }
        return DatabaseCommand(container.commandLine).role != .tool
    }

    /// For messages.
    package var title: String {
        switch self {
        case .postgres: "PostgreSQL"
        case .mysql: "MySQL or MariaDB"
        case .mongo: "MongoDB"
        case .redis: "Redis or Valkey"
        case .etcd: "etcd"
        }
    }

    // MARK: Images

    /// What an image's name says about its program.
    package enum ImageKind: Equatable, Sendable {
        case server(Database)
        case clusterMember
        /// An exporter, a backup tool, an administration interface or a pooler.
        case tool
        case unknown

        package init(_ image: String?) {
            let parts: [Substring] = Database.repository(of: image).split(separator: "/")
            let name: String = parts.last.map(String.init) ?? ""
            if let server = Database.serversByImage[name] {
                self = .server(server)
            } else if Database.clusterImages.contains(name) {
                self = .clusterMember
            } else {
                self = Database.namesTool(name) ? .tool : .unknown
            }
        }
    }

    /// An image's name without its tag and digest, and without the parts that Docker Hub's names may omit.
    package static func repository(of image: String?) -> String {
        var name: Substring = image?.prefix { $0 != "@" } ?? ""
        if let colon = name.lastIndex(of: ":"), !name[colon...].contains("/") { name = name[..<colon] }
        for prefix in ["docker.io/", "library/"] where name.hasPrefix(prefix) { name = name.dropFirst(prefix.count) }
        return String(name)
    }

    /// The last parts of the repositories' names, under any registry and owner.
    private var images: [String] {
        switch self {
        case .postgres:
            [
                "postgres", "postgresql", "postgresql-repmgr", "postgis", "timescaledb", "timescaledb-ha", "pgvector",
                "pgvecto-rs", "pgrouting", "paradedb", "citus", "pgautoupgrade", "percona-distribution-postgresql",
            ]
        case .mysql:
            [
                "mysql", "mysql-server", "mariadb", "mariadb-galera", "mariadb-aria", "percona", "percona-server",
                "percona-xtradb-cluster",
            ]
        case .mongo:
            ["mongo", "mongodb", "mongodb-community-server", "mongodb-enterprise-server", "percona-server-mongodb"]
        case .redis:
            ["redis", "redis-stack", "redis-stack-server", "redis-cluster", "valkey", "valkey-cluster", "keydb"]
        case .etcd: ["etcd"]
        }
    }

    private static let serversByImage: [String: Database] = index(\.images)
    private static let clusterImages: Set<String> = [
        "elasticsearch", "elasticsearch-oss", "opensearch", "rabbitmq", "minio", "kafka", "kafka-native", "cp-kafka",
        "zookeeper", "cp-zookeeper", "consul",
    ]
    /// An image or a program with one of these in its name works beside a server.
    private static let toolWords: [String] = [
        "backup", "backrest", "dump", "restore", "restic", "borg", "kopia", "duplica", "barman", "wal-g", "walg",
        "cron", "exporter", "admin", "bouncer", "pgpool", "proxy", "sentinel", "migrat", "client",
    ]

    static func namesTool(_ name: String) -> Bool { toolWords.contains { name.contains($0) } }

    // MARK: Programs

    /// The server whose program or process has this name.
    package init?(program name: String) {
        guard let found = Self.serversByProgram[name] else { return nil }
        self = found
    }

    private var programs: [String] {
        switch self {
        case .postgres: ["postgres", "postmaster", "patroni"]
        case .mysql: ["mysqld", "mariadbd", "mysqld_safe", "mariadbd-safe"]
        case .mongo: ["mongod"]
        case .redis: ["redis-server", "redis-stack-server", "valkey-server", "keydb-server"]
        case .etcd: ["etcd"]
        }
    }

    private static let serversByProgram: [String: Database] = index(\.programs)

    /// The clients, and the programs that keep a container of a server's image busy without a server.
    static let toolPrograms: Set<String> = [
        "psql", "pg_isready", "pg_receivewal", "pgbench", "vacuumdb", "mysql", "mariadb", "mysqlsh", "mysqlcheck",
        "mongo", "mongosh", "mongos", "mongoimport", "mongoexport", "redis-cli", "valkey-cli", "redis-benchmark",
        "etcdctl", "etcdutl", "mc", "rabbitmqctl", "curl", "sleep", "tail", "tar", "rsync", "true",
    ]

    private static func index(_ names: (Database) -> [String]) -> [String: Database] {
        Dictionary(uniqueKeysWithValues: allCases.flatMap { database in names(database).map { ($0, database) } })
    }

    // MARK: Data directories

    /// The directory that the command line or the environment chooses for the files.
    package func chosenDirectory(arguments: [String], environment: [String]) -> String? {
        let fromEnvironment: String? = environment.last { entry in
            directoryVariables.contains { entry.hasPrefix($0 + "=") }
        }.map { String($0.drop { $0 != "=" }.dropFirst()) }
        let chosen: String? = DatabaseCommand(arguments).value(ofAny: directoryOptions) ?? fromEnvironment
        // Only the container can resolve a relative path or a variable.
        guard let chosen, chosen.hasPrefix("/"), !chosen.contains("$") else { return nil }
        return ContainerPath.normalized(chosen)
    }

    /// The directory that a container's spec shows, by its settings or by the version of its image.
    package func directory(in container: ContainerSpec) -> String? {
        let chosen: String? = chosenDirectory(arguments: container.commandLine, environment: container.env ?? [])
        guard chosen == nil, self == .postgres, let image = container.image?.split(separator: "@").first,
            let name = image.split(separator: "/").last?.split(separator: ":"), name.count == 2,
            ["postgres", "postgis", "pgvector"].contains(name[0]),
            let major = Int(name[1].trimmingPrefix("pg").prefix(while: \.isNumber)), major > 0
        else { return chosen }
        return major < 18 ? usualDirectories[0] : "/var/lib/postgresql/\(major)/docker"
    }

    private var directoryOptions: [String] {
        switch self {
        case .postgres: ["-D"]
        case .mysql: ["--datadir"]
        case .mongo: ["--dbpath"]
        case .redis: ["--dir"]
        case .etcd: ["--data-dir", "-data-dir"]
        }
    }

    private var directoryVariables: [String] {
        switch self {
        case .postgres: ["PGDATA", "POSTGRESQL_DATA_DIR", "PATRONI_POSTGRESQL_DATA_DIR"]
        case .mysql, .mongo: []
        case .redis: ["REDIS_DATA_DIR", "VALKEY_DATA_DIR"]
        case .etcd: ["ETCD_DATA_DIR"]
        }
    }

    /// Where the common images keep the files.
    package var usualDirectories: [String] {
        switch self {
        case .postgres: ["/var/lib/postgresql/data", "/bitnami/postgresql/data", "/home/postgres/pgdata/data"]
        case .mysql: ["/var/lib/mysql", "/bitnami/mysql/data", "/bitnami/mariadb/data"]
        case .mongo: ["/data/db", "/bitnami/mongodb/data"]
        case .redis: ["/data", "/bitnami/redis/data", "/bitnami/valkey/data"]
        case .etcd: ["/etcd-data", "/var/lib/etcd", "/bitnami/etcd/data", "/default.etcd"]
        }
    }

    // MARK: Files

    /// Whether a directory with these entries holds its files. Any folder may have a saved `dump.rdb`, so that counts
    /// only at the root of a mount.
    package func hasFiles(among names: Set<String>, isRoot: Bool) -> Bool {
        switch self {
        case .postgres: names.contains("PG_VERSION")
        case .mysql: !names.isDisjoint(with: ["ibdata1", "mysql.ibd", "aria_log_control"])
        case .mongo: !names.isDisjoint(with: ["WiredTiger", "WiredTiger.wt", "mongod.lock"])
        case .redis:
            !names.isDisjoint(with: ["appendonlydir", "appendonly.aof"]) || isRoot && names.contains("dump.rdb")
        case .etcd: names.isSuperset(of: ["snap", "wal"])
        }
    }
}

extension ContainerSpec {
    /// The entrypoint and the arguments that the spec sets. The image supplies the rest.
    package var commandLine: [String] { (command ?? []) + (args ?? []) }

    /// Where its database server keeps its files, if it runs one and the spec shows that.
    package var dataDirectory: String? { Database(serverOf: self)?.directory(in: self) }

    /// Whether a variable or an argument has the path in it.
    package func mentions(_ path: String) -> Bool {
        (commandLine + (env ?? [])).contains { word in
            word.ranges(of: path).contains { word[$0.upperBound...].first.map("/ ;&,?\"'".contains) != false }
        }
    }

    /// Whether the mount at a normalized path is the innermost one around the directory.
    package func keeps(_ directory: String, at path: String) -> Bool {
        ContainerPath.isPath(directory, in: path)
            && !(mounts ?? []).contains { $0.mountPoint.count > path.count && $0.contains(directory) }
    }
}

extension Mount {
    /// Whether a normalized path in the container is the mount point, or lies below it.
    package func contains(_ path: String) -> Bool { ContainerPath.isPath(path, in: mountPoint) }
}
