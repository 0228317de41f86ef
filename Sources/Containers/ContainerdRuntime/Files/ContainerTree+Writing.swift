import CLinux
import Glibc
import Ports
import SwarmCore

/// Unpacks archives. Only `clinux_open_beneath` resolves paths: other calls get one name, and follow no link.
extension ContainerTree {
    typealias Owner = (uid: UInt32, gid: UInt32)

    /// An `owner` replaces those that the archive names.
    func write(
        _ path: String, container: String, _ options: ArchiveOptions, owner: Owner?,
        _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) async throws {
        try checkDestination(path, container: container, isWritable: options.needsWritableDestination)
        let reader = TarReader(
            Inflate.ifCompressed(archive), keepsLinks: true, entriesMax: TarReader.treeEntriesMax)
        let base = path.hasSuffix("/") ? path : path + "/"
        // The directories around the current entry. Filling one changes its time, so that is set when it is left.
        var unfinished: [TarEntry] = []
        defer { for folder in unfinished { setTime(of: folder, base) } }
        while var entry = try await reader.next() {
            guard !entry.name.isEmpty else { continue }
            while let folder = unfinished.last, !entry.name.utf8.starts(with: (folder.name + "/").utf8) {
                setTime(of: unfinished.removeLast(), base)
            }
            if let owner { (entry.uid, entry.gid) = (Int64(owner.uid), Int64(owner.gid)) }
            try await put(entry, at: base + entry.name, base, options.keepsKinds, reader)
            if entry.kind == .folder { unfinished.append(entry) }
        }
    }

    /// Asks the kernel, because a link may lead from one mount to another. The messages are Docker's.
    private func checkDestination(_ path: String, container: String, isWritable: Bool) throws(SwarmError) {
        let place = unsafe clinux_open_beneath(root, path, Self.pathOnly, 0)
        guard place >= 0 else { throw Self.missing(path, container) }
        defer { close(place) }
        var (about, top) = (stat(), stat())
        guard unsafe fstat(place, &about) == 0, about.st_mode & S_IFMT == S_IFDIR else {
            throw SwarmError(.invalidArgument, "extraction point is not a directory")
        }
        guard isWritable, unsafe faccessat(place, ".", W_OK, 0) != 0, errno == EROFS else { return }
        let isOnRoot = unsafe stat(root, &top) == 0 && top.st_dev == about.st_dev
        throw SwarmError(.permissionDenied, (isOnRoot ? "container rootfs" : "mounted volume") + " is marked read-only")
    }

    private func setTime(of folder: TarEntry, _ base: String) {
        let descriptor = unsafe clinux_open_beneath(root, base + folder.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW, 0)
        guard descriptor >= 0 else { return }
        _ = unsafe futimens(descriptor, folder.times)
        close(descriptor)
    }

    private func put(
        _ entry: TarEntry, at path: String, _ base: String, _ keepsKinds: Bool, _ reader: TarReader
    ) async throws {
        let parts = Self.parts(of: path)
        let (folderPath, name) = ("/" + parts.dropLast().joined(separator: "/"), parts.last ?? ".")
        let folder = try openFolder(folderPath)
        defer { close(folder) }
        var about = stat()
        let isThere = unsafe fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) == 0
        let isFolder = isThere && about.st_mode & S_IFMT == S_IFDIR
        if isThere, keepsKinds, isFolder != (entry.kind == .folder) {
            throw SwarmError(
                .invalidArgument,
                isFolder
                    ? "cannot overwrite directory \"\(path)\" with non-directory"
                    : "cannot overwrite non-directory \"\(path)\" with directory")
        }
        // A file replaces anything but a directory by its rename.
        if isThere, isFolder ? entry.kind != .folder : entry.kind != .file {
            guard unsafe unlinkat(folder, name, isFolder ? AT_REMOVEDIR : 0) == 0 else {
                throw Self.failure("replace", path)
            }
        }
        let target = entry.target
        switch entry.kind {
        case .folder:
            guard unsafe mkdirat(folder, name, 0o700) == 0 || errno == EEXIST else {
                throw Self.failure("make", path)
            }
            let made = unsafe openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            guard made >= 0 else { throw Self.failure("open", path) }
            defer { close(made) }
            try Self.setOwnerAndMode(of: made, entry, path)
        case .file: try await putFile(entry, named: name, in: folder, at: path, reader)
        case .symbolicLink:
            guard unsafe symlinkat(target, folder, name) == 0 else { throw Self.failure("make", path) }
            guard unsafe fchownat(folder, name, entry.owner.uid, entry.owner.gid, AT_SYMLINK_NOFOLLOW) == 0 else {
                throw Self.failure("give an owner to", path)
            }
            _ = unsafe utimensat(folder, name, entry.times, AT_SYMLINK_NOFOLLOW)
        case .hardLink:
            let source = unsafe clinux_open_beneath(root, base + target, Self.pathOnly | O_NOFOLLOW, 0)
            guard source >= 0 else { throw Self.failure("link to", base + target) }
            defer { close(source) }
            guard unsafe linkat(AT_FDCWD, "/proc/self/fd/\(source)", folder, name, AT_SYMLINK_FOLLOW) == 0
            else {
                throw Self.failure("link to", base + target)
            }
        }
    }

    /// The owner comes first, because changing it clears the set-user-ID bit.
    private static func setOwnerAndMode(of descriptor: Int32, _ entry: TarEntry, _ path: String) throws(SwarmError) {
        guard fchown(descriptor, entry.owner.uid, entry.owner.gid) == 0 else { throw failure("give an owner to", path) }
        guard fchmod(descriptor, entry.mode & 0o7777) == 0 else { throw failure("set the mode of", path) }
    }

    /// The file gets its name only when it is complete, so an interrupted copy keeps the file that was there.
    private func putFile(
        _ entry: TarEntry, named name: String, in folder: Int32, at path: String, _ reader: TarReader
    ) async throws {
        let temporary = ".swarmd-cp-" + String(UInt64.random(in: 0 ... .max), radix: 16)
        let file = unsafe openat(folder, temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Self.failure("make", path) }
        do {
            // Closed before the rename, because a program that is open for writing cannot be run.
            defer { close(file) }
            try await reader.read { bytes in try Self.fill(file, bytes, path) }
            try Self.setOwnerAndMode(of: file, entry, path)
            _ = unsafe futimens(file, entry.times)
        } catch {
            _ = unsafe unlinkat(folder, temporary, 0)
            throw error
        }
        guard unsafe renameat(folder, temporary, folder, name) == 0 else {
            let error = Self.failure("replace", path)
            _ = unsafe unlinkat(folder, temporary, 0)
            throw error
        }
    }

    /// Makes what is missing on the way.
    func openFolder(_ path: String) throws(SwarmError) -> Int32 {
        var folder = unsafe clinux_open_beneath(root, path, O_RDONLY | O_DIRECTORY, 0)
        guard folder < 0, errno == ENOENT else {
            guard folder >= 0 else { throw Self.failure("open", path) }
            return folder
        }
        let parts = Self.parts(of: path)
        guard let name = parts.last else { throw Self.failure("open", path) }
        let parent = try openFolder("/" + parts.dropLast().joined(separator: "/"))
        defer { close(parent) }
        guard unsafe mkdirat(parent, name, 0o755) == 0 || errno == EEXIST else {
            throw Self.failure("make", path)
        }
        folder = unsafe clinux_open_beneath(root, path, O_RDONLY | O_DIRECTORY, 0)
        guard folder >= 0 else { throw Self.failure("open", path) }
        return folder
    }

    private static func fill(_ file: Int32, _ bytes: [UInt8], _ path: String) throws(SwarmError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { unsafe Glibc.write(file, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { throw failure("write", path) }
            rest = rest.dropFirst(max(0, count))
        }
    }
}

extension TarEntry {
    fileprivate var owner: ContainerTree.Owner { (UInt32(truncatingIfNeeded: uid), UInt32(truncatingIfNeeded: gid)) }
    fileprivate var times: [timespec] { Array(repeating: timespec(tv_sec: Int(modified), tv_nsec: 0), count: 2) }
}
