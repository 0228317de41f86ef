import ContainerdRuntime
import Glibc
import SwarmCore

/// Keeps a cache that a power loss may have damaged from being used. Its calls block.
///
/// Neither buildah nor a step syncs its files, and a build should not wait for that. So a file names the boot in which
/// the cache has unsynced writes, and is emptied once they are on the disk.
struct CacheSync: Sendable {
    /// The kernel has written nearly everything by then.
    static let delay = Duration.seconds(40)

    let store: BuildahStore

    private var path: String { store.folder + "/unsynced" }
    private var unsyncedBoot: [UInt8] { Files.contents(path) ?? [] }

    /// Whether the node went down before the cache was synced.
    func isSuspect(in boot: String) -> Bool { !unsyncedBoot.isEmpty && unsyncedBoot != Array(boot.utf8) }

    func willWrite(in boot: String) throws(SwarmError) {
        guard unsyncedBoot != Array(boot.utf8) else { return }
        try Files.makeFolder(store.folder)
        let file = try Files.create(path)
        defer { close(file) }
        try Files.write(Array(boot.utf8), to: file, path)
        guard fsync(file) == 0 else { throw Files.failure("write", path) }
        try DiskSync.name(of: path)
    }

    /// No build may use the cache meanwhile.
    func sync(in boot: String) throws(SwarmError) {
        guard unsyncedBoot == Array(boot.utf8) else { return }
        try DiskSync.tree(store.folder)
        // A removal would change the folder's time, which is the cache's last use.
        unsafe truncate(path, 0)
    }
}
