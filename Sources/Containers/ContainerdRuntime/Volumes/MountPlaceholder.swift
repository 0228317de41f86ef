import Glibc

/// An empty file or folder that a node has put into a volume as a mount point. It does not count as the volume's data.
///
/// Its time of modification marks it, so it becomes an ordinary entry when a task writes to it.
enum MountPlaceholder {
    private static let time = timespec(tv_sec: 0x5357_4D44, tv_nsec: 0)
    /// A folder with more entries than this holds data.
    private static let entriesMax = 1024

    static func mark(_ name: FileName, in folder: OpenDirectory) {
        _ = unsafe utimensat(folder.descriptor, name.cString, [time, time], AT_SYMLINK_NOFOLLOW)
    }

    /// Whether the entry is one, or a folder that holds nothing else.
    static func isEntry(_ name: FileName, of folder: OpenDirectory, depth: Int = 0) -> Bool {
        guard depth < OpenDirectory.depthMax, let status = try? folder.status(of: name) else { return false }
        let isMarked = status.st_mtim.tv_sec == time.tv_sec
        guard status.isDirectory else { return isMarked && status.isRegular && status.st_size == 0 }
        guard let inner = try? folder.directory(name), let first = try? inner.names(limit: 1) else { return false }
        guard let entry = first.first else { return isMarked }
        // Most folders are decided by their first entry.
        guard isEntry(entry, of: inner, depth: depth + 1), let all = try? inner.names(limit: entriesMax + 1) else {
            return false
        }
        return all.count <= entriesMax && all.allSatisfy { $0 == entry || isEntry($0, of: inner, depth: depth + 1) }
    }

    /// Gives a placeholder the content of the file in `source`. Replacing it would detach a running container's mount.
    static func fill(
        _ name: FileName, in folder: OpenDirectory, from source: OpenDirectory, metadata: MetadataCopy
    ) throws(FileError) {
        let input = try source.openFile(name, O_RDONLY | O_NONBLOCK)
        defer { close(input) }
        let output = try folder.openFile(name, O_WRONLY | O_NONBLOCK)
        defer { close(output) }
        try FileCopy.copyContent(input, to: output, name: name, metadata: metadata)
        try FileError.check(fsync(output), name)
    }
}
