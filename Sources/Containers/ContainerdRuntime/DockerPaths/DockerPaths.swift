import SwarmModel

/// Decides what a container gets when it binds one of Docker's own paths.
package struct DockerPaths: Sendable, Equatable {
    /// The API socket that containers get in place of Docker's.
    package var socket: String
    package var dataDirectory: String

    package static let hostSocket = "/var/run/docker.sock"
    private static let root = "/var/lib/docker"

    package init(socket: String, dataDirectory: String) {
        (self.socket, self.dataDirectory) = (socket, dataDirectory)
    }

    /// The path to mount for a bind of `source`, or nil if that is the source itself.
    ///
    /// A path inside a volume or container that we lack stays the host's. Docker may have data there, and creating the
    /// directory here would make a local volume that hides a plugin's.
    func replacement(for source: String, exists: (String) -> Bool) -> String? {
        guard source.hasPrefix("/") else { return nil }
        let path = ContainerPath.normalized(source)
        if path == Self.hostSocket || path == "/run/docker.sock" { return socket }
        if path == Self.root { return dataDirectory }
        guard path.hasPrefix(Self.root + "/") else { return nil }
        let parts = path.dropFirst(Self.root.count).split(separator: "/")
        guard parts[0] == "volumes" || parts[0] == "containers" else { return nil }
        let object = "/" + parts.prefix(2).joined(separator: "/")
        if parts.count > 1, !exists(dataDirectory + object) { return nil }
        return dataDirectory + "/" + parts.joined(separator: "/")
    }

    /// Whether a bind also appears at our own path, which is the one that the API gives for logs and volumes.
    static func isShownTwice(source: String, target: String) -> Bool {
        ContainerPath.normalized(source) == target && [root, root + "/containers", root + "/volumes"].contains(target)
    }

    /// Where the container has Docker's socket if the bind is of the socket's directory.
    ///
    /// Returns nil for shared propagation: a mount there would also cover the socket on the host.
    static func socketTarget(source: String, target: String, propagation: String) -> String? {
        guard source.hasPrefix("/"), !propagation.hasSuffix("shared") else { return nil }
        return ["/run", "/var/run"].contains(ContainerPath.normalized(source)) ? target + "/docker.sock" : nil
    }
}
