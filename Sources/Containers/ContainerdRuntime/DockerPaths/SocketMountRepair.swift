import CLinux
import Glibc
import HostSystem
package import Logging
import Ports
import SwarmCore
import SwarmModel

/// Keeps the API reachable from running containers that have mounted one of its sockets.
///
/// A bind mount holds a file, not a path, and each start of the daemon makes new socket files. So the new file is
/// mounted in place of the old one, inside the container.
package struct SocketMountRepair: Sendable {
    struct Target: Sendable, Hashable {
        var containerID: String
        var pid: Int
        /// The path on the host.
        var source: String
        /// The path in the container.
        var destination: String
        var isReadOnly: Bool
    }

    /// A mount inside a bound `/run` also disappears when dockerd replaces its socket, so the check is repeated.
    private static let interval = Duration.seconds(2)

    private let runtime: ContainerdRuntimeService
    private let sockets: [String]
    private let logger: Logger

    /// `sockets` has the paths of all the API's Unix sockets.
    package init(runtime: ContainerdRuntimeService, sockets: [String], logger: Logger) {
        (self.runtime, self.sockets, self.logger) = (runtime, sockets, logger)
    }

    /// Runs until it is cancelled.
    package func run() async {
        var previous: Set<Target> = []
        var failed: Set<Target> = []
        var known: Set<String> = []
        repeat {
            let sockets = self.sockets + (await runtime.openServiceSockets())
            // A service's socket may open later than its mounts were first seen.
            if !known.isSuperset(of: sockets) { previous = [] }
            known = Set(sockets)
            let targets = await runtime.socketMounts(names: Set(sockets.map(Self.fileName)))
            // A socket that is mounted by itself stays in place for as long as this daemon runs.
            let due = targets.filter { !previous.contains($0.key) || $0.value || failed.contains($0.key) }.keys
            previous = Set(targets.keys)
            failed.formIntersection(previous)
            for target in due {
                do throws(SwarmError) {
                    try await BlockingWork.run { () throws(SwarmError) in try repair(target, sockets) }
                    failed.remove(target)
                } catch {
                    guard failed.insert(target).inserted else { continue }
                    logger.warning(
                        "failed to mount the new API socket in a container: restart the container",
                        metadata: ["container.id": "\(target.containerID)", "error": "\(error)"])
                }
            }
        } while await Ticks.next(every: Self.interval)
    }

    static func fileName(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

    private func repair(_ target: Target, _ sockets: [String]) throws(SwarmError) {
        let resolve = Posix.realPath
        guard let file = resolve(target.source), sockets.contains(where: { resolve($0) == file }) else { return }
        let namespace = unsafe open("/proc/\(target.pid)/ns/mnt", O_RDONLY | O_CLOEXEC)
        guard namespace >= 0 else { return }
        defer { close(namespace) }
        // The container may have exited, and another process may have its ID.
        guard ContainerProcess(pid: target.pid, containerID: target.containerID).signal(0) else { return }
        if unsafe clinux_replace_socket_mount(namespace, target.source, target.destination, target.isReadOnly) < 0 {
            throw SwarmError(.internal, "mount \(target.destination): \(SystemError(errno))")
        }
    }
}

extension ContainerdRuntimeService {
    /// Keeps a socket open for each running task with a role, and returns the paths.
    ///
    /// One that cannot be opened is tried again next time. Until then its tasks reach no API.
    fileprivate func openServiceSockets() -> [String] {
        guard let provider = configuration.serviceSockets else { return [] }
        var paths: [APIGrant: String] = [:]
        for entry in table.entries.values where entry.pid != nil {
            guard let grant = entry.record?.taskHost?.apiGrant, paths[grant] == nil else { continue }
            paths[grant] = try? provider.socket(for: grant)
        }
        provider.closeUnused()
        return Array(paths.values)
    }

    /// The mounts that may be of an API socket, each with whether it lies inside a bound directory.
    fileprivate func socketMounts(names: Set<String>) -> [SocketMountRepair.Target: Bool] {
        var targets: [SocketMountRepair.Target: Bool] = [:]
        for (id, entry) in table.entries {
            for mount in entry.record?.mounts ?? [] where mount.type == "bind" {
                guard let pid = entry.pid else { continue }
                var target = SocketMountRepair.Target(
                    containerID: id, pid: pid, source: mount.part ?? mount.source, destination: mount.destination,
                    isReadOnly: !mount.isWritable)
                let inner = DockerPaths.socketTarget(
                    source: mount.source, target: mount.destination, propagation: mount.propagation)
                if let inner, let socket = configuration.dockerPaths?.socket {
                    (target.source, target.destination) = (socket, inner)
                    targets[target] = true
                } else if target.source.hasSuffix(".sock") || names.contains(SocketMountRepair.fileName(target.source))
                {
                    targets[target] = false
                }
            }
        }
        return targets
    }
}
