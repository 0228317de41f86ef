import CLinux
package import Glibc

/// Copies files that are no directories into one tree, and keeps the hard links between them.
package struct FileCopy {
    private static let chunkBytes: Int = 1 << 20

    private let root: OpenDirectory
    private let metadata: MetadataCopy
    /// The first copy of each source file that has several links, by device and inode.
    private var linked: [[UInt64]: (directory: FileName, name: FileName)] = [:]

    package init(root: OpenDirectory, metadata: MetadataCopy) { (self.root, self.metadata) = (root, metadata) }

    /// `path` leads from the root to `target`, which must not have `newName` yet.
    package mutating func copy(
        _ name: FileName, _ status: stat, from source: OpenDirectory, as newName: FileName, in target: OpenDirectory,
        at path: FileName
    ) throws(FileError) {
        switch status.st_mode & S_IFMT {
        case S_IFREG:
            let inode = [UInt64(status.st_dev), UInt64(status.st_ino)]
            if let first = linked[inode], link(first, as: newName, in: target) { return }
            let input = try source.openFile(name, O_RDONLY)
            defer { close(input) }
            try copyContent(input, as: newName, in: target)
            if status.st_nlink > 1 { linked[inode] = (path, newName) }
            return
        // An overlayfs whiteout is not a file, and a socket is useless without its process.
        case S_IFCHR where status.st_rdev == 0, S_IFSOCK: return
        case S_IFLNK:
            let destination = try source.linkTarget(of: name).cString
            try FileError.check(unsafe symlinkat(destination, target.descriptor, newName.cString), name)
        default:
            try FileError.check(
                unsafe mknodat(target.descriptor, newName.cString, status.st_mode, status.st_rdev), name)
        }
        try metadata.apply(status, to: newName, in: target)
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

    static func copyContent(_ input: Int32, to output: Int32, name: FileName, metadata: MetadataCopy) throws(FileError)
    {
        while try FileError.check(sendfile(output, input, nil, chunkBytes), name) > 0 {}
        try metadata.copy(from: input, to: output, name: name)
    }

    private func copyContent(_ input: Int32, as name: FileName, in target: OpenDirectory) throws(FileError) {
        let output = try target.openFile(name, O_WRONLY | O_CREAT | O_EXCL)
        do throws(FileError) { try Self.copyContent(input, to: output, name: name, metadata: metadata) } catch {
            close(output)
            throw error
        }
        // NFS reports a failed write only here.
        try FileError.check(close(output), name)
    }
}

/// Copies a file's owner, mode, times and extended attributes.
package struct MetadataCopy {
    /// Whether to continue if the file system refuses them, as CIFS and NFS with `root_squash` do.
    var isBestEffort: Bool
    /// Gives the copy another owner or mode.
    private let change: (inout stat) -> Void

    package init(isBestEffort: Bool, change: @escaping (inout stat) -> Void = { _ in }) {
        (self.isBestEffort, self.change) = (isBestEffort, change)
    }

    package func copy(from source: Int32, to target: Int32, name: FileName) throws(FileError) {
        var status = stat()
        try FileError.check(unsafe fstat(source, &status), name)
        change(&status)
        // In this order: changing the owner clears the set-user-ID bit and file capabilities.
        try check(fchown(target, status.st_uid, status.st_gid), name)
        try check(fchmod(target, status.st_mode & 0o7777), name)
        try check(clinux_copy_extended_attributes(source, target), name)
        try check(unsafe futimens(target, [status.st_atim, status.st_mtim]), name)
    }

    /// For the files that cannot be opened: symbolic links, FIFOs and devices.
    func apply(_ status: stat, to name: FileName, in directory: OpenDirectory) throws(FileError) {
        let (parent, path) = (directory.descriptor, name.cString)
        var status = status
        change(&status)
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
