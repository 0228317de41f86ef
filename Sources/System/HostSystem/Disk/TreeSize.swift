import Glibc

/// What a directory tree takes on its disk, with holes left out and hard links counted once.
package struct TreeSize: Sendable, Equatable, Codable {
    /// Each level takes a descriptor. What lies deeper is not counted.
    private static let depthMax: Int = 128

    package var bytes: Int64
    package var inodes: Int64
    package var largestFile: Int64 = 0
    /// Also set if a part of the tree was not read.
    package var mayHaveHardLinks: Bool = false

    package init(bytes: Int64 = 0, inodes: Int64 = 0) { (self.bytes, self.inodes) = (bytes, inodes) }

    /// Blocks. Nil after `timeout`, or if the directory is missing. Other file systems below it are left out.
    package static func of(_ directory: String, timeout: Duration = .seconds(60)) -> TreeSize? {
        let deadline: ContinuousClock.Instant = .now + timeout
        var root = stat()
        guard unsafe stat(directory, &root) == 0 else { return nil }
        var (size, linked): (TreeSize, Set<ino_t>) = (TreeSize(bytes: Int64(root.st_blocks) * 512, inodes: 1), [])

        /// Goes by descriptors, so that a link that replaces a directory meanwhile is not followed.
        func add(_ descriptor: Int32, depth: Int) {
            guard depth < depthMax, let stream = unsafe fdopendir(descriptor) else {
                size.mayHaveHardLinks = true
                return _ = close(descriptor)
            }
            defer { unsafe closedir(stream) }
            while .now < deadline, let name: [CChar] = unsafe nextName(in: stream) {
                var file = stat()
                guard unsafe fstatat(descriptor, name, &file, AT_SYMLINK_NOFOLLOW) == 0, file.st_dev == root.st_dev
                else { continue }
                let (isDirectory, bytes): (Bool, Int64) = (
                    file.st_mode & S_IFMT == S_IFDIR, Int64(file.st_blocks) * 512
                )
                guard isDirectory || file.st_nlink < 2 || linked.insert(file.st_ino).inserted else { continue }
                (size.bytes, size.inodes) = (size.bytes + bytes, size.inodes + 1)
                if isDirectory {
                    let flags: Int32 = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
                    add(unsafe openat(descriptor, name, flags), depth: depth + 1)
                } else {
                    size.largestFile = max(size.largestFile, bytes)
                }
            }
        }
        add(unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), depth: 0)
        if !linked.isEmpty { size.mayHaveHardLinks = true }
        return .now < deadline ? size : nil
    }

    /// What the files below a directory hold, links not followed. Others get their turn after each folder.
    @concurrent package static func fileBytes(under path: String) async -> Int64 {
        guard !path.isEmpty else { return 0 }
        var total: Int64 = 0
        var folders = [path]
        while let folder = folders.popLast() {
            for name in SystemFile.names(in: folder) {
                let child = folder + "/" + name
                var about = stat()
                // What goes away meanwhile does not count.
                guard unsafe lstat(child, &about) == 0 else { continue }
                switch about.st_mode & S_IFMT {
                case S_IFDIR: folders.append(child)
                case S_IFREG: total += min(Int64(about.st_size), .max - total)
                default: break
                }
            }
            await Task.yield()
        }
        return total
    }

    package static func + (left: TreeSize, right: TreeSize) -> TreeSize {
        var sum = TreeSize(bytes: left.bytes + right.bytes, inodes: left.inodes + right.inodes)
        sum.largestFile = max(left.largestFile, right.largestFile)
        sum.mayHaveHardLinks = left.mayHaveHardLinks || right.mayHaveHardLinks
        return sum
    }

    /// What is left of this once the other has been written.
    func beyond(_ other: TreeSize) -> TreeSize {
        TreeSize(bytes: max(bytes - other.bytes, 0), inodes: max(inodes - other.inodes, 0))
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
}
