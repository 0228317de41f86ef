import CLinux
import Glibc
package import SwarmCore

/// Writes the entries of an untrusted archive below a root that they cannot leave, even if another process changes the
/// tree meanwhile. The kernel resolves an entry's directory within the root. Other calls get one name and follow no
/// link.
package struct TreeWriter: Sendable {
    package typealias Owner = (uid: UInt32, gid: UInt32)

    /// A file gets its name only when it is complete, so an interrupted copy keeps the file that was there.
    package struct PendingFile: Sendable {
        fileprivate let entry: TarEntry, path: String, folder: OpenDirectory, temporary: String, descriptor: Int32

        package func write(_ bytes: [UInt8]) throws(SwarmError) {
            guard InPlaceFile.writeAll(bytes, to: descriptor) else { throw ContainerTree.failure("write", path) }
        }

        /// Call it once. An incomplete file is removed.
        package func close(isComplete: Bool) throws(SwarmError) {
            defer { _ = unsafe unlinkat(folder.descriptor, temporary, 0) }
            do {
                // Closed before the rename, because a program that is open for writing cannot be run.
                defer { Glibc.close(descriptor) }
                guard isComplete else { return }
                try entry.setOwnerAndMode(of: descriptor, path)
                _ = unsafe futimens(descriptor, entry.times)
            }
            let name: String = ContainerTree.parts(of: path).last ?? "."
            try check(unsafe renameat(folder.descriptor, temporary, folder.descriptor, name), "replace", path)
        }
    }

    private let root: String
    private let base: String
    private let owner: Owner?

    /// Names start at `base`, a directory within the root. An `owner` replaces those that the archive names.
    package init(root: String, base: String = "/", owner: Owner? = nil) {
        (self.root, self.base, self.owner) = (root, base.hasSuffix("/") ? base : base + "/", owner)
    }

    /// Returns the file to fill, if the entry is one. With `keepsKinds`, directories and other files do not replace
    /// each other.
    package func add(_ entry: TarEntry, keepsKinds: Bool = false) throws(SwarmError) -> PendingFile? {
        var entry: TarEntry = entry
        if let owner { (entry.uid, entry.gid) = (Int64(owner.uid), Int64(owner.gid)) }
        let path: String = base + entry.name
        let parts: [String] = ContainerTree.parts(of: path)
        let directory: OpenDirectory = try makeDirectories(parts.dropLast())
        defer { withExtendedLifetime(directory) {} }
        let (folder, name) = (directory.descriptor, parts.last ?? ".")
        if let isFolder = try? directory.status(of: FileName(name))?.isDirectory {
            if keepsKinds, isFolder != (entry.kind == .folder) {
                let (old, new) = isFolder ? ("directory", "non-directory") : ("non-directory", "directory")
                throw SwarmError(.invalidArgument, "cannot overwrite \(old) \"\(path)\" with \(new)")
            }
            // A file replaces anything but a directory by its rename.
            if entry.kind != (isFolder ? .folder : .file) {
                try check(unsafe unlinkat(folder, name, isFolder ? AT_REMOVEDIR : 0), "replace", path)
            }
        }
        switch entry.kind {
        case .folder:
            guard unsafe mkdirat(folder, name, 0o700) == 0 || errno == EEXIST else {
                throw ContainerTree.failure("make", path)
            }
            let made = try check(unsafe openat(folder, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), "open", path)
            defer { close(made) }
            try entry.setOwnerAndMode(of: made, path)
        case .file:
            let temporary: String = ".swarmd-cp-" + String(UInt64.random(in: 0 ... .max), radix: 16)
            let flags: Int32 = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
            let file: Int32 = try check(unsafe openat(folder, temporary, flags, 0o600), "make", path)
            return PendingFile(entry: entry, path: path, folder: directory, temporary: temporary, descriptor: file)
        case .symbolicLink:
            let (uid, gid) = entry.owner
            try check(unsafe symlinkat(entry.target, folder, name), "make", path)
            try check(unsafe fchownat(folder, name, uid, gid, AT_SYMLINK_NOFOLLOW), "give an owner to", path)
            _ = unsafe utimensat(folder, name, entry.times, AT_SYMLINK_NOFOLLOW)
        case .hardLink:
            let (target, flags) = (base + entry.target, ContainerTree.pathOnly | O_NOFOLLOW)
            let file: Int32 = try check(unsafe clinux_open_beneath(root, target, flags, 0), "link to", target)
            defer { close(file) }
            let source: String = "/proc/self/fd/\(file)"
            try check(unsafe linkat(AT_FDCWD, source, folder, name, AT_SYMLINK_FOLLOW), "link to", target)
        }
        return nil
    }

    /// Filling a directory changes its time, so call this afterwards.
    package func setTime(of folder: TarEntry) {
        let descriptor = unsafe clinux_open_beneath(root, base + folder.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, 0)
        guard descriptor >= 0 else { return }
        _ = unsafe futimens(descriptor, folder.times)
        close(descriptor)
    }

    /// Opens the directory with these names from the root, and makes those that are missing.
    func makeDirectories(_ names: [String]) throws(SwarmError) -> OpenDirectory {
        let path: String = "/" + names.joined(separator: "/")
        var folder: Int32 = unsafe clinux_open_beneath(root, path, O_DIRECTORY, 0)
        if folder < 0, errno == ENOENT, let name = names.last {
            let parent: OpenDirectory = try makeDirectories(names.dropLast())
            do { _ = try parent.makeDirectory(FileName(name), mode: 0o755) } catch {
                guard error.number == EEXIST else { throw ContainerTree.failure("make", path) }
            }
            folder = unsafe clinux_open_beneath(root, path, O_DIRECTORY, 0)
        }
        return OpenDirectory(try check(folder, "open", path), FileName(path))
    }
}

@discardableResult
private func check(_ result: Int32, _ action: String, _ path: String) throws(SwarmError) -> Int32 {
    guard result >= 0 else { throw ContainerTree.failure(action, path) }
    return result
}

extension TarEntry {
    fileprivate var owner: TreeWriter.Owner { (UInt32(truncatingIfNeeded: uid), UInt32(truncatingIfNeeded: gid)) }
    fileprivate var times: [timespec] { Array(repeating: timespec(tv_sec: Int(modified), tv_nsec: 0), count: 2) }

    /// The owner comes first, because changing it clears the set-user-ID bit.
    fileprivate func setOwnerAndMode(of descriptor: Int32, _ path: String) throws(SwarmError) {
        try check(fchown(descriptor, owner.uid, owner.gid), "give an owner to", path)
        try check(fchmod(descriptor, mode & 0o7777), "set the mode of", path)
    }
}
