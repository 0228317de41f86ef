import HostSystem
package import SwarmCore
package import SwarmModel

/// Serves the API on a separate socket for each service that has a role.
package protocol ServiceSocketProvider: Sendable {
    /// The sockets on which every client is an admin.
    var adminSockets: [String] { get }
    /// The directory of the services' sockets.
    var directory: String { get }

    /// Opens the grant's socket if it is not open, and returns its path.
    func socket(for grant: APIGrant) throws(SwarmError) -> String
    /// Closes the sockets that nobody has asked for in a while.
    func closeUnused()
}

/// What a task with a role gets for one bind.
enum LimitedBind: Equatable {
    /// The source has nothing to do with the API.
    case unchanged
    case ownSocket
    /// The source holds a socket with other rights.
    case refused

    /// `resolve` follows symbolic links, and returns nil for a path that does not exist.
    init(source: String, adminSockets: [String], directory: String, resolve: (String) -> String?) {
        // A socket may not exist yet while the daemon starts, but its directory does.
        func real(_ path: String) -> String {
            let parts = ContainerPath.normalized(path).split(separator: "/")
            let parent = "/" + parts.dropLast().joined(separator: "/")
            return resolve(path) ?? ContainerPath.normalized("\(resolve(parent) ?? parent)/\(parts.last ?? "")")
        }
        let path = real(source)
        let prefix = path == "/" ? path : path + "/"
        let sockets = (adminSockets + [DockerPaths.hostSocket]).map(real)
        if APIGrant.isDockerSocket(source) || sockets.contains(path) || path.hasPrefix(real(directory) + "/") {
            self = .ownSocket
        } else if (sockets + [real("/var/run") + "/", real(directory) + "/"]).contains(where: { $0.hasPrefix(prefix) })
        {
            self = .refused
        } else {
            self = .unchanged
        }
    }
}

extension RuntimeConfiguration {
    /// The socket to mount in place of `source`, or nil if the source is no API socket.
    func limitedSocket(replacing source: String, for grant: APIGrant) throws(SwarmError) -> String? {
        guard let serviceSockets else { throw SwarmError(.unimplemented, "this daemon serves no sockets for api.role") }
        let bind = LimitedBind(
            source: source, adminSockets: serviceSockets.adminSockets, directory: serviceSockets.directory,
            resolve: Posix.realPath)
        switch bind {
        case .unchanged: return nil
        case .ownSocket: return try serviceSockets.socket(for: grant)
        case .refused:
            throw SwarmError(
                .invalidArgument,
                "cannot bind \(source) into a task with api.role: it holds an API socket with admin rights. Bind "
                    + "\(DockerPaths.hostSocket) by itself")
        }
    }
}
