import Archives
import CLinux
import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import HostSystem
package import Ports
package import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Copying into containers and out of them, whether they run or not.
extension ContainerdRuntimeService {
    private func withTree<Value: Sendable>(
        of id: String, toWrite: Bool = false, _ body: @Sendable (ContainerTree) async throws -> Value
    ) async throws(SwarmError) -> Value {
        let record = try table.record(of: id)
        do {
            var pid: Int? = table[id].pid
            // A task's container has its process and its mounts, read-only ones too, before it is started.
            if table[id].state == .created, record.standalone == nil {
                pid = Int(try await client.waitingProcess(of: id))
            }
            let mounted: String? = pid.map { rootDirectory(of: id, pid: $0) }
            if let mounted, !isSandboxed(id) { return try await body(ContainerTree(root: mounted)) }
            await pluginVolumes.pin(id)
            defer { Task { await pluginVolumes.unpin(id) } }
            let root = try await mountTree(of: record, mounted: mounted, toWrite: toWrite)
            defer { unmountTree(root) }
            return try await body(ContainerTree(root: root))
        } catch let error as SwarmError {
            throw error
        } catch {
            throw SwarmError(.unknown, "cannot copy from or to container \(id)", cause: "\(error)")
        }
    }

    /// Its file system with its volumes, for as long as it does not run or runs in a sandbox.
    ///
    /// `mounted` is where its snapshot is in use. A second overlay of the same layers could damage it.
    /// `toWrite` makes read-only what is read-only for the container.
    private func mountTree(
        of record: ContainerRecord, mounted: String?, toWrite: Bool
    ) async throws(SwarmError) -> String {
        for mount in record.mounts ?? [] where mount.type == "volume" { try await remountVolume(mount, for: record.id) }
        let root = configuration.runDirectory + "/trees/\(record.id)-\(UInt32.random(in: 0 ... .max))"
        try Directory.make(root)
        var mounts = try await client.snapshotMounts(of: record.id)
        if let mounted { mounts = [.with { ($0.type, $0.source) = ("bind", mounted) }] }
        for mount in mounts {
            let isBind = mount.type == "bind"
            let data = isBind ? "" : shortened(mount.options.filter { $0 != "rw" }.joined(separator: ","))
            let flags = isBind ? UInt(MS_BIND | MS_REC) : 0
            guard unsafe Glibc.mount(mount.source, root, mount.type, flags, data) == 0 else {
                let failure = errno
                unmountTree(root)
                throw SwarmError(
                    .internal, "cannot mount the file system of container \(record.id): \(SystemError(failure))")
            }
        }
        let tree = ContainerTree(root: root)
        let depth = { (mount: ContainerMount) in ContainerPath.depth(of: mount.destination) }
        for mount in (record.mounts ?? []).sorted(by: { depth($0) < depth($1) }) where mount.type != "tmpfs" {
            stopPropagation(below: root)
            guard let source = try? Self.source(of: mount) else {
                unmountTree(root)
                throw SwarmError(.invalidArgument, "cannot mount \(mount.destination) of container \(record.id)")
            }
            var place = unsafe clinux_open_beneath(root, mount.destination, ContainerTree.pathOnly, 0)
            if place < 0, errno == ENOENT, Self.isDirectory(source) {
                // Made here when the container was not started yet: what is copied to the volume must reach it.
                _ = try? TreeWriter(root: root).makeDirectories(mount.destination)
                place = unsafe clinux_open_beneath(root, mount.destination, ContainerTree.pathOnly, 0)
            }
            guard place >= 0 else { continue }
            defer { close(place) }
            // What is mounted below a read-only source would stay writable, so it is left out.
            let isProtected = toWrite && !mount.isWritable
            let flags = isProtected ? UInt(MS_BIND) : UInt(MS_BIND | MS_REC)
            guard unsafe Glibc.mount(source, "/proc/self/fd/\(place)", "", flags, nil) == 0,
                !isProtected || tree.makeReadOnly(mount.destination)
            else {
                unmountTree(tree.root)
                throw SwarmError(.internal, "cannot mount \(mount.destination) of container \(record.id)")
            }
        }
        if toWrite, record.spec.readOnly == true, !tree.makeReadOnly("/") {
            unmountTree(root)
            throw SwarmError(.internal, "cannot mount the file system of container \(record.id) read-only")
        }
        return root
    }

    /// Options of an overlay with a link for the folder that its layers lie in: mount(2) takes one page of them, which
    /// the paths of fifty layers fill.
    func shortened(_ data: String) -> String {
        guard let end = data.firstRange(of: "/snapshots/")?.lowerBound else { return data }
        let start = data[..<end].lastIndex { $0 == "=" || $0 == ":" }.map { data.index(after: $0) } ?? data.startIndex
        let (folder, link) = (data[start..<end] + "/snapshots", configuration.runDirectory + "/l")
        // It is there already after the first time, and always leads to the same place.
        unsafe symlink(String(folder), link)
        guard (try? FileManager.default.destinationOfSymbolicLink(atPath: link)) == String(folder) else { return data }
        return data.replacing(folder + "/", with: link + "/")
    }

    private static func isDirectory(_ path: String) -> Bool {
        var about = stat()
        return unsafe stat(path, &about) == 0 && about.st_mode & S_IFMT == S_IFDIR
    }

    /// A killed swarmd may have been copying.
    func removeTrees() {
        let base = configuration.runDirectory + "/trees"
        for name in (try? FileManager.default.contentsOfDirectory(atPath: base)) ?? [] {
            unmountTree(base + "/" + name)
        }
    }

    /// Under systemd all mounts are shared: mounting or unmounting below a bind mount would also change its source.
    private func stopPropagation(below root: String) {
        _ = unsafe Glibc.mount(nil, root, nil, UInt(MS_PRIVATE | MS_REC), nil)
    }

    func unmountTree(_ root: String) {
        stopPropagation(below: root)
        unsafe umount2(root, Int32(MNT_DETACH))
        // Only if it is empty: what is still mounted must not be emptied.
        unsafe rmdir(root)
    }

    package func pathStatus(_ containerID: String, _ path: String) async throws(SwarmError) -> PathStatus {
        try await withTree(of: containerID) { tree in try tree.status(path, container: containerID) }
    }

    package func readArchive(
        _ containerID: String, _ path: String, to deliver: @escaping @Sendable ([UInt8]) async throws -> Void
    ) async throws(SwarmError) {
        try await withTree(of: containerID) { tree in
            try await tree.read(path, container: containerID, to: deliver)
        }
    }

    package func writeArchive(
        _ containerID: String, _ path: String, options: ArchiveOptions,
        _ archive: AsyncThrowingStream<[UInt8], any Error>
    ) async throws(SwarmError) {
        keepThawed(containerID)
        defer { table[containerID].operations.thawedCalls -= 1 }
        let owner = options.isOwnedByUser ? try table.record(of: containerID).namedUser : nil
        let isTask = try table.record(of: containerID).standalone == nil
        try await withTree(of: containerID, toWrite: true) { tree in
            try await tree.write(
                path, container: containerID, options, owner: owner, archive,
                mountPoints: mountPoints(of: containerID, at: tree.root), isTemporary: isTask)
        }
    }
}

extension ContainerRecord {
    /// Nil if it runs as root without having asked to.
    fileprivate var namedUser: TreeWriter.Owner? {
        guard let user = process?.user else { return nil }
        return user.uid != 0 || user.gid != 0 || spec.user?.isEmpty == false ? (user.uid, user.gid) : nil
    }
}

/// A container's file system as a tree: every path and every link in it stays below its root.
struct ContainerTree: Sendable {
    let root: String
    /// `O_PATH`, which Glibc's module hides.
    static let pathOnly: Int32 = 0o10_000_000
    private static let chunkBytes = 256 * 1024
    /// Directories inside directories that are followed.
    private static let depthMax = 512

    private static func notFound(_ path: String, _ container: String) -> SwarmError {
        SwarmError(.notFound, "Could not find the file \(path) in container \(container)")
    }

    static func failure(_ what: String, _ path: String) -> SwarmError {
        SwarmError(
            errno == ENOSPC ? .resourceExhausted : .unknown,
            "cannot \(what) \(path): \(SystemError(errno))")
    }

    /// By bytes, as the kernel does: a slash followed by a combining mark is one Character.
    static func parts(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The last name of a path without a trailing slash, and what comes before it.
    static func split(_ path: String) -> (folder: String, name: String) {
        let start = path.utf8.lastIndex(of: UInt8(ascii: "/")).map(path.utf8.index(after:)) ?? path.startIndex
        let (folder, name) = (String(Substring(path.utf8[..<start])), String(Substring(path.utf8[start...])))
        return (folder.isEmpty ? "/" : folder, name.isEmpty ? "." : name)
    }

    /// Changes only the mount at this path, and neither its source nor those below it.
    fileprivate func makeReadOnly(_ path: String) -> Bool {
        let place = unsafe clinux_open_beneath(root, path, Self.pathOnly, 0)
        guard place >= 0 else { return false }
        defer { close(place) }
        return unsafe Glibc.mount(nil, "/proc/self/fd/\(place)", nil, UInt(MS_REMOUNT | MS_BIND | MS_RDONLY), nil) == 0
    }

    /// The directory that holds the path's last part, open, and that part; `.` for the root.
    private func parent(of path: String, container: String) throws(SwarmError) -> (
        descriptor: Int32, name: String
    ) {
        let parts = Self.parts(of: path).filter { $0 != "." }
        let name = parts.last ?? "."
        let folder = "/" + parts.dropLast().joined(separator: "/")
        let isPlain = name != ".."
        let descriptor = unsafe clinux_open_beneath(root, isPlain ? folder : path, O_RDONLY | O_DIRECTORY, 0)
        guard descriptor >= 0 else { throw Self.notFound(path, container) }
        return (descriptor, isPlain ? name : ".")
    }

    /// What is at the path: itself, or with a slash behind it the directory that it leads to.
    /// - Returns: the open directory to look in, the name there, and the name to show.
    private func place(
        _ path: String, container: String, _ about: inout stat
    ) throws(SwarmError) -> (folder: Int32, name: String, shown: String) {
        let (folder, name) = try parent(of: path, container: container)
        guard unsafe fstatat(folder, name, &about, AT_SYMLINK_NOFOLLOW) == 0 else {
            close(folder)
            throw Self.notFound(path, container)
        }
        guard about.st_mode & S_IFMT != S_IFDIR, path.hasSuffix("/") || path.hasSuffix("/.") else {
            return (folder, name, name)
        }
        close(folder)
        let inner = unsafe clinux_open_beneath(root, path, O_RDONLY | O_DIRECTORY, 0)
        guard inner >= 0 else { throw Self.missing(path, container) }
        _ = unsafe fstat(inner, &about)
        return (inner, ".", name)
    }

    /// Why a path could not be opened as a directory.
    static func missing(_ path: String, _ container: String) -> SwarmError {
        errno == ENOTDIR ? SwarmError(.invalidArgument, "\(path): not a directory") : notFound(path, container)
    }

    func status(_ path: String, container: String) throws(SwarmError) -> PathStatus {
        var about = stat()
        let (folder, name, shown) = try place(path, container: container, &about)
        defer { close(folder) }
        let kind: PathStatus.Kind =
            switch about.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .directory
            case S_IFLNK: .symbolicLink
            default: .other
            }
        // A file can be dated after 2262, where nanoseconds since 1970 overflow.
        let age = Duration.seconds(about.st_mtim.tv_sec) + .nanoseconds(about.st_mtim.tv_nsec)
        return PathStatus(
            name: shown == "." ? "/" : shown, size: Int64(about.st_size), kind: kind,
            permissions: UInt32(about.st_mode) & 0o7777, modified: Timestamp(nanoseconds: age.wholeNanoseconds),
            target: kind == .symbolicLink ? Self.target(of: name, in: folder) : "")
    }

    private static func target(of name: String, in folder: Int32) -> String {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = unsafe readlinkat(folder, name, &buffer, buffer.count)
        return count > 0
            ? String(decoding: buffer.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self) : ""
    }

    // MARK: Out

    func read(
        _ path: String, container: String, to deliver: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        var about = stat()
        let (folder, name, known) = try place(path, container: container, &about)
        defer { close(folder) }
        // `directory/.` is what is in it, and not the directory under its name.
        let shown = path.hasSuffix("/.") ? "." : known
        try await add(name, in: folder, as: shown, about, depth: 0, to: deliver)
        try await deliver(TarEncoder.end)
    }

    /// All that there is, each thing by its place below the root.
    func readAll(to deliver: @Sendable ([UInt8]) async throws -> Void) async throws {
        let folder = unsafe openat(AT_FDCWD, root, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw Self.failure("read", "/") }
        defer { close(folder) }
        for child in try Self.names(in: folder, "/") {
            var about = stat()
            guard unsafe fstatat(folder, child, &about, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
            try await add(child, in: folder, as: child, about, depth: 0, to: deliver)
        }
        try await deliver(TarEncoder.end)
    }

    private func add(
        _ name: String, in folder: Int32, as shown: String, _ about: stat, depth: Int,
        to deliver: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        guard depth < Self.depthMax else {
            throw SwarmError(.invalidArgument, "\(shown) is too deep to be copied")
        }
        var entry = TarEntry(name: shown, kind: .file)
        (entry.mode, entry.uid, entry.gid) = (UInt32(about.st_mode), Int64(about.st_uid), Int64(about.st_gid))
        entry.modified = Int64(about.st_mtim.tv_sec)
        switch about.st_mode & S_IFMT {
        case S_IFREG:
            let file = unsafe openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
            guard file >= 0 else { throw Self.failure("read", shown) }
            defer { close(file) }
            var now = stat()
            guard unsafe fstat(file, &now) == 0 else { throw Self.failure("read", shown) }
            entry.sizeBytes = Int64(now.st_size)
            try await deliver(TarEncoder.header(entry))
            try await copy(file, entry.sizeBytes, shown, to: deliver)
        case S_IFDIR:
            entry.kind = .folder
            try await deliver(TarEncoder.header(entry))
            let inner = unsafe openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            guard inner >= 0 else { throw Self.failure("read", shown) }
            defer { close(inner) }
            for child in try Self.names(in: inner, shown) {
                var about = stat()
                // Gone since it was listed.
                guard unsafe fstatat(inner, child, &about, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
                try await add(child, in: inner, as: shown + "/" + child, about, depth: depth + 1, to: deliver)
            }
        case S_IFLNK:
            (entry.kind, entry.target) = (.symbolicLink, Self.target(of: name, in: folder))
            try await deliver(TarEncoder.header(entry))
        // Devices, pipes and sockets are nothing outside.
        default: break
        }
    }

    private static func names(in folder: Int32, _ shown: String) throws(SwarmError) -> [String] {
        do {
            return try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd/\(folder)").sorted()
        } catch { throw failure("list", shown) }
    }

    /// Exactly as many bytes as the header says: a file that shrinks meanwhile is filled up, as tar does.
    private func copy(
        _ file: Int32, _ size: Int64, _ shown: String, to deliver: @Sendable ([UInt8]) async throws -> Void
    ) async throws {
        var left = size
        var buffer = [UInt8](repeating: 0, count: Self.chunkBytes)
        while left > 0 {
            let wanted = Int(min(left, Int64(buffer.count)))
            let count = unsafe buffer.withUnsafeMutableBytes {
                unsafe Glibc.read(file, $0.baseAddress, wanted)
            }
            guard count >= 0 || errno == EINTR else { throw Self.failure("read", shown) }
            if count == 0 {
                try await deliver([UInt8](repeating: 0, count: wanted))
                left -= Int64(wanted)
            } else if count > 0 {
                try await deliver(Array(buffer.prefix(count)))
                left -= Int64(count)
            }
        }
        try await deliver(TarEncoder.padding(after: size))
    }
}
