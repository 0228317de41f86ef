import CLinux
import Glibc
package import SwarmCore

/// Measures directories, and the room for their copies. Its calls block.
package enum DiskSpace {
    /// A copy leaves a twentieth of the file system free, or this much if that is less.
    private static let marginMax: Int64 = 1 << 30
    /// Each level takes a descriptor. What lies deeper is not counted.
    private static let depthMax: Int = 128

    /// The bytes that a tree takes on disk, with holes left out and hard links counted once. Nil after `timeout`.
    ///
    /// Other file systems below it are left out. Also nil if the directory is missing.
    package static func used(by directory: String, timeout: Duration) -> Int64? {
        let deadline: ContinuousClock.Instant = .now + timeout
        var root = stat()
        guard unsafe stat(directory, &root) == 0 else { return nil }
        var (bytes, linked): (Int64, Set<ino_t>) = (Int64(root.st_blocks) * 512, [])

        /// Goes by descriptors, so that a link that replaces a directory meanwhile is not followed.
        func add(_ descriptor: Int32, depth: Int) {
            guard let stream = unsafe fdopendir(descriptor) else { return _ = close(descriptor) }
            defer { unsafe closedir(stream) }
            while .now < deadline, let name: [CChar] = unsafe nextName(in: stream) {
                var file = stat()
                guard unsafe fstatat(descriptor, name, &file, AT_SYMLINK_NOFOLLOW) == 0, file.st_dev == root.st_dev
                else { continue }
                let isDirectory: Bool = file.st_mode & S_IFMT == S_IFDIR
                guard isDirectory || file.st_nlink < 2 || linked.insert(file.st_ino).inserted else { continue }
                bytes += Int64(file.st_blocks) * 512
                guard isDirectory, depth < depthMax else { continue }
                add(unsafe openat(descriptor, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), depth: depth + 1)
            }
        }
        add(unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), depth: 0)
        return .now < deadline ? bytes : nil
    }

    /// The next name other than `.` and `..`, with its final zero.
    private static func nextName(in stream: OpaquePointer) -> [CChar]? {
        while let entry = unsafe readdir(stream), let field = unsafe entry.pointer(to: \.d_name) {
            let start = unsafe UnsafeRawPointer(field).assumingMemoryBound(to: CChar.self)
            let name: [CChar] = unsafe Array(UnsafeBufferPointer(start: start, count: strlen(start) + 1))
            if name != [46, 0], name != [46, 46, 0] { return name }
        }
        return nil
    }

    /// Throws unless the file system of `directory` has room for so many more bytes, and a margin for the node itself.
    package static func require(_ bytes: Int64, in directory: String) throws(SwarmError) {
        guard bytes > 0 else { return }
        var system = statvfs()
        guard unsafe statvfs(directory, &system) == 0 else {
            throw SwarmError(errno: errno, "cannot measure the free space of \(directory)")
        }
        // Some file systems have no size.
        guard system.f_blocks > 0 else { return }
        let free: Int64 = Int64(clamping: system.f_bavail &* system.f_frsize)
        let margin: Int64 = min(Int64(clamping: system.f_blocks &* system.f_frsize) / 20, marginMax)
        guard bytes > free - margin else { return }
        let needed: Int64 = (bytes - 1) >> 20 + 1
        throw SwarmError(
            .resourceExhausted,
            "not enough space in \(directory) on node \(EngineProcess.hostname): the copy needs \(needed) "
                + "MiB and must leave \(margin >> 20) MiB, but \(free >> 20) MiB are free. Free some space there",
            reason: .diskFull)
    }

    /// Writes everything of the directory's file system to its disk.
    package static func sync(_ directory: String) throws(SwarmError) {
        let descriptor: Int32 = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0, clinux_sync_file_system(descriptor) == 0 else {
            throw SwarmError(errno: errno, "cannot write \(directory) to the disk")
        }
    }
}
