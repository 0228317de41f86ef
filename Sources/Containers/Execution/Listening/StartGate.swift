package import SwarmModel

/// Decides whether a starting task is far enough for a health check to mean anything.
///
/// The images of PostgreSQL, MySQL and MongoDB load their first data through a temporary server, which only the
/// container itself can reach. The usual checks pass on that server.
package struct StartGate: Sendable {
    /// What the node sees of the container.
    package struct Signs: Sendable {
        let sockets: [BoundSocket]
        let hasUnixListener: Bool
        /// The first word of each command line, with that of the main process first.
        let programs: [String]

        package init(sockets: [BoundSocket], hasUnixListener: Bool = false, programs: [String] = []) {
            self.sockets = sockets
            self.hasUnixListener = hasUnixListener
            self.programs = programs
        }

        fileprivate var hasPrivateServer: Bool { hasUnixListener || sockets.contains(where: \.isPrivate) }

        /// Whether a script runs a database server beside itself. At its end, it becomes the lasting server.
        fileprivate var hasScriptedDatabase: Bool {
            let servers: [Bool] = programs.map { path in
                let server: Database? = path.split(separator: "/").last.flatMap { Database(program: String($0)) }
                return [.postgres, .mysql, .mongo].contains(server)
            }
            return servers.first == false && servers.contains(true)
        }
    }

    /// A script may also keep a private server for good, so the regular checks wait no longer than this.
    package static let longestSetUp: Duration = .seconds(120)

    private let expected: [TaskPort]?
    private let exposed: [TaskPort]

    /// `expected` has the ports that the swarm knows, and is empty for a worker. `exposed` has the image's.
    package init(expected: [TaskPort]?, exposed: [TaskPort]) {
        self.expected = expected
        self.exposed = exposed
    }

    /// `signs` is nil if the node cannot see the sockets. Such a task gets only its regular checks.
    package func allowsCheck(isEarly: Bool, _ signs: Signs?, age: Duration) -> Bool {
        guard let signs else { return !isEarly }
        let reachable: [TaskPort] = signs.sockets.filter(\.isReachable).map(\.port)
        func listens(onAny ports: [TaskPort]) -> Bool { reachable.contains { ports.isEmpty || ports.contains($0) } }
        guard isEarly else {
            return age >= Self.longestSetUp || !signs.hasScriptedDatabase || !signs.hasPrivateServer
                || listens(onAny: exposed + (expected ?? []))
        }
        let ports: [TaskPort] = expected ?? exposed
        // A worker has no port to wait for, and no server on which a check could pass too soon.
        return listens(onAny: ports) || ports.isEmpty && !signs.hasPrivateServer && !signs.hasScriptedDatabase
    }
}
