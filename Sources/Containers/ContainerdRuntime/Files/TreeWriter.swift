import CLinux
import Glibc
import HostSystem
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
            guard Posix.writeAll(bytes, to: descriptor) else { throw ContainerTree.failure("write", path) }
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
            let name: String = ContainerTree.split(path).name
            try check(unsafe renameat(folder.descriptor, temporary, folder.descriptor, name), "replace", path)
        }
    }

    /// Where an entry goes: a name in the folder at `path`.
    struct Place: Sendable {
        let path: String, folder: OpenDirectory, name: String
    }

    private let root: String
    private let base: String
    private let owner: Owner?
    /// Nil for a tree that no container uses.
    var mountPoints: MountPoints?

    /// Names start at `base`, a directory within the root. An `owner` replaces those that the archive names.
    package init(root: String, base: String = "/", owner: Owner? = nil) {
        (self.root, self.base, self.owner) = (root, base.hasSuffix("/") ? base : base + "/", owner)
    }

    /// Returns the file to fill, if the entry is one. With `keepsKinds`, directories and other files do not replace
    /// each other.
    package func add(_ entry: TarEntry, keepsKinds: Bool = false) throws(SwarmError) -> PendingFile? {
        try add(entry, keepsKinds: keepsKinds, at: place(of: entry))
    }

    /// Opens the folder of an entry, and creates it if it is missing.
    ///
    /// Most entries lie beside or inside the `previous` one, which spares the kernel a walk from the root.
    func place(of entry: TarEntry, after previous: Place? = nil) throws(SwarmError) -> Place {
        let (path, name) = ContainerTree.split(base + entry.name)
        // By bytes, as the kernel does: two spellings of one accented letter are equal strings.
        func isSame(_ first: String, _ second: String) -> Bool { unsafe strcmp(first, second) == 0 }
        var folder: OpenDirectory?
        if let previous, isSame(path, previous.path) {
            folder = previous.folder
        } else if let previous, isSame(path, previous.path + previous.name + "/") {
            folder = try? previous.folder.directory(FileName(previous.name))
        }
        if let folder { return Place(path: path, folder: folder, name: name) }
        return Place(path: path, folder: try makeDirectories(path), name: name)
    }

    func add(_ entry: TarEntry, keepsKinds: Bool, at place: Place) throws(SwarmError) -> PendingFile? {
        var entry: TarEntry = entry
        if let owner { (entry.uid, entry.gid) = (Int64(owner.uid), Int64(owner.gid)) }
        let path: String = base + entry.name
        let (directory, folder, name) = (place.folder, place.folder.descriptor, place.name)
        defer { withExtendedLifetime(directory) {} }
        let isFolder = try? directory.status(of: FileName(name))?.isDirectory
        if entry.kind != .folder || isFolder == false, mountPoints?.includes(name, in: directory) == true {
            throw SwarmError(
                .invalidArgument,
                "cannot replace \(path): a container has a mount there. Change the config, secret or host file that is "
                    + "mounted, or copy to another path")
        }
        if let isFolder {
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

    /// Opens the directory at this path from the root, and makes the parts that are missing.
    func makeDirectories(_ path: String) throws(SwarmError) -> OpenDirectory {
        let found: Int32 = unsafe clinux_open_beneath(root, path, O_DIRECTORY, 0)
        if found >= 0 || errno != ENOENT { return OpenDirectory(try check(found, "open", path), FileName(path)) }
        var (folder, prefix) = (try open("/"), "")
        for name in ContainerTree.parts(of: path) {
            prefix += "/" + name
            guard unsafe mkdirat(folder.descriptor, name, 0o755) == 0 || errno == EEXIST else {
                throw ContainerTree.failure("make", prefix)
            }
            // Only a link or a step upwards needs the whole path, whose cost grows with the depth.
            if name != "..", let inner = try? folder.directory(FileName(name)) {
                folder = inner
            } else {
                folder = try open(prefix)
            }
        }
        return folder
    }

    private func open(_ path: String) throws(SwarmError) -> OpenDirectory {
        OpenDirectory(try check(unsafe clinux_open_beneath(root, path, O_DIRECTORY, 0), "open", path), FileName(path))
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
