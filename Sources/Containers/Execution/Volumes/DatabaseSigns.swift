package import SwarmModel

/// Recognizes a database at a container's mount, by the files there and by what the container runs.
package enum DatabaseSigns {
    private static let maximumListings: Int = 48
    private static let maximumDepth: Int = 3
    /// With no more entries than this, every folder at the root may be the data directory.
    private static let fewEntries: Int = 8
    /// A folder with one of these in its name may lead to a data directory.
    private static let dataWords: [String] = [
        "data", "db", "pg", "postgres", "mysql", "maria", "mongo", "redis", "etcd", "member", "docker", "main",
    ]
    /// A path with one of these holds copies, or something else than a server's working files.
    private static let asideWords: [String] = [
        "backup", "dump", "archive", "snapshot", "restore", "initdb", "conf", "log", "sock", "cert", "/etc/",
    ]

    /// The database whose files lie in a mount. `listing` returns the names in a directory below it; "" is its root.
    package static func files(listing: (String) -> [String]) -> Database? {
        var queue: [(path: String, depth: Int)] = [("", 0)]
        var position: Int = 0
        while position < queue.count {
            let (path, depth) = queue[position]
            position += 1
            let names: Set<String> = Set(listing(path))
            if let found = Database.allCases.first(where: { $0.hasFiles(among: names, isRoot: depth == 0) }) {
                return found
            }
            guard depth < maximumDepth else { continue }
            // A folder `_data` is another container's volume, which a host's agent sees.
            let folders: [String] = names.filter { name in
                name != "_data" && (depth == 0 && names.count <= fewEntries || mayLeadToData(name)) && !isAside(name)
            }.sorted()
            queue += folders.prefix(maximumListings - queue.count).map {
                (depth == 0 ? $0 : "\(path)/\($0)", depth + 1)
            }
        }
        return nil
    }

    /// The server that keeps its files in the mount at the normalized `path`, or is about to.
    ///
    /// `arguments` and `environment` include the image's. `processes` has the names of those that run.
    package static func server(
        at path: String, files: Database?, isEmpty: Bool, container: ContainerSpec, arguments: [String],
        environment: [String], imageVolumes: [String], processes: [String]
    ) -> Database? {
        let command = DatabaseCommand(arguments)
        var servers: [Database] = command.isSentinel ? [] : processes.compactMap(Database.init(program:))
        if let named = Database(serverOf: container) { servers.append(named) }
        if case .server(let started) = command.role { servers.append(started) }
        if servers.isEmpty, command.role == .starter, Database.ImageKind(container.image) != .tool {
            // A tool gets the variable from its spec, while a server's image has it, or a volume for the directory.
            servers = Database.allCases.filter { server in
                guard let chosen = server.chosenDirectory(arguments: [], environment: environment) else { return false }
                return server.chosenDirectory(arguments: [], environment: container.env ?? []) == nil
                    || imageVolumes.contains { ContainerPath.isPath(chosen, in: $0) }
            }
        }
        let mounts: [Mount] = container.mounts ?? []
        let holders: [Database] = servers.filter { server in
            let chosen: String? = server.chosenDirectory(arguments: arguments, environment: environment)
            let directories: [String] = chosen.map { [$0] } ?? server.usualDirectories
            if directories.contains(where: { container.keeps($0, at: path) }) { return true }
            // A configuration file may choose another directory, unless a mount has the expected one.
            guard !isAside(path + "/"), !ContainerPath.isTemporary(path),
                !mounts.contains(where: { directories.contains(where: $0.contains) })
            else { return false }
            let paths: [String] = mounts.filter { $0.readOnly != true }.map(\.mountPoint) + imageVolumes
            return files == server || isEmpty && chosen == nil && paths.allSatisfy { $0 == path }
        }
        return holders.first { $0 == files } ?? Database.allCases.first(where: holders.contains)
    }

    private static func mayLeadToData(_ name: String) -> Bool {
        // PostgreSQL's folders have the number of its version.
        name.count <= 2 && name.allSatisfy(\.isNumber)
            || (!name.contains(".") || name.hasSuffix(".etcd")) && dataWords.contains { name.lowercased().contains($0) }
    }

    private static func isAside(_ path: String) -> Bool { asideWords.contains { path.lowercased().contains($0) } }
}
