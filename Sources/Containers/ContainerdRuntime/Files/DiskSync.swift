import CLinux
import Glibc
import HostSystem
package import SwarmCore

/// Makes what was written survive a power loss. Its calls block.
package enum DiskSync {
    /// A disk writes about this much in the time of one `fsync`.
    private static let bytesPerSync: Int64 = 64 << 10

    /// Syncs the names in a directory, but not the files that they stand for.
    package static func directory(_ path: String) throws(SwarmError) {
        do { try sync(OpenDirectory(path: path)) } catch { throw SwarmError(unsynced: error) }
    }

    /// Syncs the creation, renaming or removal of `path`.
    package static func name(of path: String) throws(SwarmError) {
        try directory(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".")
    }

    /// Syncs a directory and everything below it.
    package static func tree(_ path: String) throws(SwarmError) {
        do { try tree(OpenDirectory(path: path)) } catch { throw SwarmError(unsynced: error) }
    }

    /// One `syncfs` waits for the dirty pages of every other program too, and an `fsync` for each file takes long in a
    /// large tree. This takes the way that costs less.
    static func tree(_ root: OpenDirectory, dirtyBytes: Int64 = DiskSync.dirtyBytes) throws(FileError) {
        do throws(FileError) {
            if try syncEntries(of: root, atMost: dirtyBytes / bytesPerSync) { return }
        } catch {
            // A server may refuse to open a file for root.
            if [EIO, ENOSPC, EDQUOT].contains(error.number) { throw error }
        }
        try fileSystem(of: root)
    }

    static func fileSystem(of directory: OpenDirectory) throws(FileError) {
        try FileError.check(clinux_sync_file_system(directory.descriptor), directory.name)
    }

    static func sync(_ directory: OpenDirectory) throws(FileError) { try sync(directory.descriptor, directory.name) }

    /// Other kinds of files have only metadata, which the sync of their directory covers.
    static func sync(_ name: FileName, _ status: stat, in directory: OpenDirectory) throws(FileError) {
        guard status.isRegular || status.isDirectory else { return }
        let file = try directory.openFile(name, O_RDONLY | O_NONBLOCK)
        defer { close(file) }
        try sync(file, name)
    }

    /// `EINVAL` and `EROFS` come from a file system that has nothing to sync.
    private static func sync(_ file: Int32, _ name: FileName) throws(FileError) {
        guard fsync(file) != 0, case let number = errno, number != EINVAL, number != EROFS else { return }
        throw FileError(number: number, name: name)
    }

    /// Returns false if the tree has more entries.
    private static func syncEntries(of root: OpenDirectory, atMost limit: Int64) throws(FileError) -> Bool {
        var count: Int64 = 0
        // All data starts on its way first, so that the files share one commit of the journal.
        let isSmall = try root.walk { directory, name, status throws(FileError) in
            count += 1
            if status.isRegular, status.st_size > 0 {
                let file = try directory.openFile(name, O_RDONLY | O_NONBLOCK)
                clinux_start_writeback(file)
                close(file)
            }
            return count <= limit
        }
        guard isSmall else { return false }
        try sync(root)
        return try root.walk { directory, name, status throws(FileError) in
            try sync(name, status, in: directory)
            return true
        }
    }

    /// What the kernel has yet to write, to all disks.
    static var dirtyBytes: Int64 {
        SystemFile.text("/proc/meminfo").split(separator: "\n")
            .filter { $0.hasPrefix("Dirty:") || $0.hasPrefix("Writeback:") }
            .reduce(0) { $0 + (Int64($1.filter(\.isNumber)) ?? 0) * 1024 }
    }
}

extension SwarmError {
    init(unsynced error: FileError) {
        let isFull = error.number == ENOSPC || error.number == EDQUOT
        self.init(
            isFull ? .resourceExhausted : .unavailable, "cannot write to the disk: \(error)",
            reason: isFull ? .diskFull : nil, underlying: error)
    }
}
