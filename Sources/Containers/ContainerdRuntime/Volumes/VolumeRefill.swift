import Execution
import Glibc
import SwarmModel

/// Decides whether a slot's unnamed volume holds only the code of an earlier image, such as WordPress's.
struct VolumeRefill: Sendable {
    let volumes: LocalVolumes
    /// The image and the requested mounts of the new container.
    let imageID: String
    let mounts: [Mount]

    /// Whether the container gets a new volume, because the user keeps the data in a mount below it. It may block.
    func replaces(_ name: String, at path: String) -> Bool {
        guard let volume = volumes.info(name), let filler = volume.labels[SlotLabels.image], filler != imageID,
            mounts.contains(where: { $0.mountPoint.hasPrefix(path + "/") && Self.isDataDirectory($0) }),
            let root = try? OpenDirectory(path: volume.mountpoint)
        else { return false }
        return DatabaseSigns.files(listing: root.listing) == nil
    }

    private static func isDataDirectory(_ mount: Mount) -> Bool {
        guard let storage = WritableStorage(mount) else { return false }
        guard storage.kind == .bind else { return true }
        var status = stat()
        // A missing source is created as a directory, or else fails the task.
        return unsafe stat(storage.source, &status) != 0 || status.isDirectory
    }
}

extension OpenDirectory {
    /// Returns the first names in a directory below this one. No link leads out of it.
    func listing(of path: String) -> [String] {
        ((try? directory(inRoot: FileName("/" + path)).names(limit: 4096)) ?? []).map(\.description)
    }
}
