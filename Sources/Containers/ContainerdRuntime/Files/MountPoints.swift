import CLinux
import Glibc
import Ports
import SwarmCore

/// The names that a copy into a container must not replace.
///
/// Linux refuses to replace a mount point only within its mount namespace. From the daemon's, it detaches the mount.
/// In a stopped container the next start would cover the new file.
struct MountPoints: Sendable {
    /// The folders that have a mount point, by its name.
    private var folders: [String: [(root: String, path: String)]] = [:]

    /// Adds the mounts of a container whose files are at `root`.
    mutating func add(_ destinations: [String], below root: String) {
        for destination in destinations {
            let (folder, name) = ContainerTree.split(destination)
            folders[name, default: []].append((root, folder))
        }
    }

    func includes(_ name: String, in folder: OpenDirectory) -> Bool {
        if unsafe clinux_is_mount_point("/proc/self/fd/\(folder.descriptor)", name) == 1 { return true }
        // A folder can have several paths, and the copy itself may have created it.
        return folders[name, default: []].contains { root, path in
            let other = unsafe clinux_open_beneath(root, path, ContainerTree.pathOnly, 0)
            guard other >= 0 else { return false }
            defer { close(other) }
            var (first, second) = (stat(), stat())
            guard unsafe fstat(folder.descriptor, &first) == 0, unsafe fstat(other, &second) == 0 else { return false }
            return first.st_dev == second.st_dev && first.st_ino == second.st_ino
        }
    }
}

extension ContainerdRuntimeService {
    /// Those of the container, and those that running containers have inside a volume or folder that it shares.
    func mountPoints(of id: String, at root: String) async throws(SwarmError) -> MountPoints {
        var points = MountPoints()
        points.add(try await storedSpecification(of: id).mounts.map(\.destination), below: root)
        let sources = (table[id].record?.mounts ?? []).map(\.source).filter { !$0.isEmpty }.map { $0 + "/" }
        func isShared(_ mount: ContainerMount) -> Bool {
            !mount.source.isEmpty
                && sources.contains { $0.hasPrefix(mount.source + "/") || (mount.source + "/").hasPrefix($0) }
        }
        for other in table.identifiers(where: { $0.record?.mounts?.contains(where: isShared) == true })
        where other != id {
            guard let pid = table[other].pid, let mounts = try? await storedSpecification(of: other).mounts else {
                continue
            }
            points.add(mounts.map(\.destination), below: rootDirectory(of: other, pid: pid))
        }
        return points
    }
}
