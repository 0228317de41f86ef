import Glibc
import HostSystem
import SwarmModel

/// A path of this node that holds something, which a deployment must not replace with an empty volume.
package struct FilledPath: Sendable, Codable {
    package var path: String
    package var isShared: Bool
    package var sizeBytes: Int64
    /// In seconds since 1970.
    package var modified: Int64

    /// Returns those of the paths that have more than empty files, empty folders and placeholders. It may block.
    package static func find(among paths: [String]) -> [FilledPath] {
        let mounts = NodeMounts()
        return paths.compactMap { path in
            var status = stat()
            guard path.hasPrefix("/"), unsafe stat(path, &status) == 0 else { return nil }
            guard status.isDirectory ? isFilled(folder: path) : isContent(status) else { return nil }
            return FilledPath(
                path: path, isShared: mounts.mount(of: mounts.resolve(path))?.isServer == true,
                sizeBytes: Int64(status.st_size), modified: Int64(status.st_mtim.tv_sec))
        }
    }

    private static func isContent(_ status: stat) -> Bool { !status.isRegular || status.st_size > 0 }

    /// A folder that cannot be read to its end counts as filled.
    private static func isFilled(folder: String) -> Bool {
        let isEmpty: Bool? = try? OpenDirectory(path: folder).walk { _, name, status in
            status.isDirectory || !isContent(status) || FolderPlaceholder.names.contains(name.description)
        }
        return isEmpty != true
    }
}
