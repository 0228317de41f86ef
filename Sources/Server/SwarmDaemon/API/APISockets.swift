import ContainerdRuntime
import EngineHTTP
import Glibc
import Logging
import SwarmCore

/// The API's Unix sockets: their group, the one for containers, and the link at Docker's path.
struct APISockets: Sendable {
    /// The group that may use the sockets of `--host`.
    let group: UInt32?
    /// Nil with `--docker-paths=false`.
    let dockerPaths: DockerPaths?
    let services: ServiceSockets
    private let hostSockets: [String]

    init(_ configuration: DaemonConfiguration) throws(SwarmError) {
        group = try configuration.socketGroup.map { name throws(SwarmError) in
            guard let id = Self.groupID(name) else {
                throw SwarmError(
                    .invalidArgument, "--group \(name): no such group. Create it with 'groupadd', or give a number")
            }
            return id
        }
        hostSockets = try configuration.addresses().compactMap { address in
            if case .unix(let path) = address { path } else { nil }
        }
        let paths = DockerPaths(
            socket: configuration.runDirectory + "/api/docker.sock", dataDirectory: configuration.dataDirectory)
        dockerPaths = configuration.usesDockerPaths ? paths : nil
        services = ServiceSockets(runDirectory: configuration.runDirectory, adminSockets: hostSockets + [paths.socket])
    }

    var paths: [String] { hostSockets + [dockerPaths?.socket].compactMap(\.self) }

    /// Opens the containers' socket. It must exist before the first task starts, which is before the API is served.
    ///
    /// Its group defaults to `docker`, which stack files add to unprivileged containers. That gives the group nothing
    /// on the host, where only root can enter the socket's directory.
    func listenForContainers() throws -> Listener.Address? {
        guard let path = dockerPaths?.socket else { return nil }
        try StateDirectory.make(String(path.dropLast("/docker.sock".count)))
        return try .listening(on: path, mode: 0o660, group: group ?? Self.groupID("docker"))
    }

    func linkDockerSocket(logger: Logger) {
        guard dockerPaths != nil, let link else { return }
        do {
            if try link.create() { return }
            logger.info("another engine owns \(link.path): for Docker's client, set DOCKER_HOST=unix://\(link.socket)")
        } catch {
            logger.warning(
                "failed to link Docker's socket; set DOCKER_HOST for Docker's client", metadata: ["error": "\(error)"])
        }
    }

    func unlinkDockerSocket() { link?.remove() }

    private var link: DockerSocketLink? {
        guard !hostSockets.contains(where: { DockerPaths.hostSocket.hasSuffix($0) }) else { return nil }
        return hostSockets.first.map { DockerSocketLink(path: DockerPaths.hostSocket, socket: $0) }
    }

    private static func groupID(_ name: String) -> UInt32? { unsafe getgrnam(name)?.pointee.gr_gid ?? UInt32(name) }
}
