import CLinux
import Glibc

/// Copies a directory tree with its owners, modes, times, hard links and extended attributes.
struct TreeCopy {
    private static let chunkBytes = 1 << 20

    private let root: OpenDirectory
    private let metadata: MetadataCopy
    /// The first copy of each source file that has several links, by device and inode.
    private var linked: [[UInt64]: (directory: FileName, name: FileName)] = [:]

    /// Copies the contents and the metadata of `source` to `target`, which must be empty.
    static func copy(_ source: OpenDirectory, to target: OpenDirectory, metadata: MetadataCopy) throws(FileError) {
        var copy = TreeCopy(root: target, metadata: metadata)
        try copy.copyDirectory(source, to: target, path: FileName("."), depth: 0)
    }

    private mutating func copyDirectory(
        _ source: OpenDirectory, to target: OpenDirectory, path: FileName, depth: Int
    ) throws(FileError) {
        guard depth < OpenDirectory.depthMax else { throw FileError(number: ENAMETOOLONG, name: path) }
        for name in try source.names() {
            guard let status = try source.status(of: name) else { continue }
            switch status.st_mode & S_IFMT {
            case S_IFDIR:
                try copyDirectory(
                    source.directory(name), to: target.makeDirectory(name), path: path.appending(name),
                    depth: depth + 1)
            case S_IFREG:
                let inode = [UInt64(status.st_dev), UInt64(status.st_ino)]
                if let first = linked[inode], link(first, as: name, in: target) { continue }
                try copyFile(name, from: source, to: target)
                if status.st_nlink > 1 { linked[inode] = (path, name) }
            // An overlayfs whiteout is not a file, and a socket is useless without its process.
            case S_IFCHR where status.st_rdev == 0, S_IFSOCK: continue
            default: try copySpecialFile(name, status, from: source, to: target)
            }
        }
        try metadata.copy(from: source.descriptor, to: target.descriptor, name: path)
    }

    /// Returns false if the file system has no hard links.
    private func link(
        _ first: (directory: FileName, name: FileName), as name: FileName, in target: OpenDirectory
    ) -> Bool {
        guard let directory = try? root.directory(inRoot: first.directory) else { return false }
        return withExtendedLifetime(directory) {
            unsafe linkat(directory.descriptor, first.name.cString, target.descriptor, name.cString, 0) == 0
        }
    }

    private func copyFile(_ name: FileName, from source: OpenDirectory, to target: OpenDirectory) throws(FileError) {
        let input = try source.openFile(name, O_RDONLY)
        defer { close(input) }
        let output = try target.openFile(name, O_WRONLY | O_CREAT | O_EXCL)
        do throws(FileError) {
            while try FileError.check(sendfile(output, input, nil, Self.chunkBytes), name) > 0 {}
            try metadata.copy(from: input, to: output, name: name)
        } catch {
            close(output)
            throw error
        }
        // NFS reports a failed write only here.
        try FileError.check(close(output), name)
    }

    private func copySpecialFile(
        _ name: FileName, _ status: stat, from source: OpenDirectory, to target: OpenDirectory
    ) throws(FileError) {
        if status.st_mode & S_IFMT == S_IFLNK {
            var destination = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
            try FileError.check(unsafe readlinkat(source.descriptor, name.cString, &destination, Int(PATH_MAX)), name)
            try FileError.check(unsafe symlinkat(destination, target.descriptor, name.cString), name)
        } else {
            try FileError.check(unsafe mknodat(target.descriptor, name.cString, status.st_mode, status.st_rdev), name)
        }
        try metadata.apply(status, to: name, in: target)
    }
}

/// Copies a file's owner, mode, times and extended attributes.
struct MetadataCopy {
    /// Whether to continue if the file system refuses them, as CIFS and NFS with `root_squash` do.
    var isBestEffort: Bool

    func copy(from source: Int32, to target: Int32, name: FileName) throws(FileError) {
        var status = stat()
        try FileError.check(unsafe fstat(source, &status), name)
        // In this order: changing the owner clears the set-user-ID bit and file capabilities.
        try check(fchown(target, status.st_uid, status.st_gid), name)
        try check(fchmod(target, status.st_mode & 0o7777), name)
        try check(clinux_copy_extended_attributes(source, target), name)
        try check(unsafe futimens(target, [status.st_atim, status.st_mtim]), name)
    }

    /// For the files that cannot be opened: symbolic links, FIFOs and devices.
    func apply(_ status: stat, to name: FileName, in directory: OpenDirectory) throws(FileError) {
        let (parent, path) = (directory.descriptor, name.cString)
        try check(unsafe fchownat(parent, path, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW), name)
        if status.st_mode & S_IFMT != S_IFLNK {
            try check(unsafe fchmodat(parent, path, status.st_mode & 0o7777, AT_SYMLINK_NOFOLLOW), name)
        }
        try check(unsafe utimensat(parent, path, [status.st_atim, status.st_mtim], AT_SYMLINK_NOFOLLOW), name)
    }

    private func check(_ result: Int32, _ name: FileName) throws(FileError) {
        let number = errno
        guard result < 0, !(isBestEffort && [EPERM, EACCES, EINVAL, EOPNOTSUPP].contains(number)) else { return }
        throw FileError(number: number, name: name)
    }
}
