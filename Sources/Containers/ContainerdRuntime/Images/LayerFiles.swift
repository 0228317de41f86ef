import Glibc
import SwarmCore

/// The files of one unpacked layer. Its calls block.
struct LayerFiles {
    /// `SEEK_HOLE`, which Glibc's module hides.
    private static let seekHole: Int32 = 4
    private static let chunkBytes = 256 << 10

    let directory: String

    /// Whether the layer is smaller than containerd has measured it at its commit, or has a file with a hole.
    ///
    /// Unpacking makes no holes, and blocks that were allocated but never written count as one. A file system that
    /// compresses makes them too, so they mean nothing with `trustsHoles`.
    func showsLoss(bytes: Int64, inodes: Int64, trustsHoles: Bool) -> Bool {
        guard let root = try? OpenDirectory(path: directory), let top = LayerComparison.status(directory) else {
            return true
        }
        var (seen, blocks, hasHole) = (Set([top.st_ino]), Int64(top.st_blocks), false)
        let isWalked = try? root.walk { folder, name, status throws(FileError) in
            guard seen.insert(status.st_ino).inserted else { return true }
            blocks += Int64(status.st_blocks)
            guard !trustsHoles, status.isRegular, status.st_size > 0 else { return true }
            let file = try folder.openFile(name, O_RDONLY)
            defer { close(file) }
            hasHole = (0..<status.st_size).contains(lseek(file, 0, Self.seekHole))
            return !hasHole
        }
        return hasHole || isWalked != false && (seen.count < inodes || blocks * 512 < bytes)
    }

    /// Moves what differs from a new copy of the layer into place, and returns how many entries that were.
    func restore(from intact: String) throws(SwarmError) -> Int {
        try Directory.make(directory)
        do throws(FileError) {
            let root = try OpenDirectory(path: directory)
            let count = try Self.restore(root, from: OpenDirectory(path: intact), depth: 0)
            try DiskSync.tree(root)
            return count
        } catch {
            throw SwarmError(.unavailable, "cannot repair the layer in \(directory): \(error)", underlying: error)
        }
    }

    private static func restore(_ target: OpenDirectory, from intact: OpenDirectory, depth: Int) throws(FileError)
        -> Int
    {
        guard depth < OpenDirectory.depthMax else { return 0 }
        // Moving an entry changes the times of both directories.
        let times = try intact.status(of: FileName(".")).map { [$0.st_atim, $0.st_mtim] }
        var count = 0
        for name in try intact.names() {
            guard let wanted = try intact.status(of: name) else { continue }
            let found = try target.status(of: name)
            if wanted.isDirectory, found?.isDirectory == true {
                count += try restore(target.directory(name), from: intact.directory(name), depth: depth + 1)
                continue
            }
            if let found, try isSame(name, wanted, in: intact, as: found, in: target) { continue }
            if wanted.isDirectory || found?.isDirectory == true { try target.remove(name) }
            try intact.move(name, to: target, as: name)
            count += 1
        }
        guard count > 0, let times else { return count }
        try MetadataCopy(isBestEffort: false).copy(from: intact.descriptor, to: target.descriptor, name: target.name)
        try FileError.check(unsafe futimens(target.descriptor, times), target.name)
        return count
    }

    private static func isSame(
        _ name: FileName, _ wanted: stat, in intact: OpenDirectory, as found: stat, in target: OpenDirectory
    ) throws(FileError) -> Bool {
        guard
            (wanted.st_mode, wanted.st_uid, wanted.st_gid, wanted.st_rdev, wanted.st_size)
                == (found.st_mode, found.st_uid, found.st_gid, found.st_rdev, found.st_size)
        else { return false }
        if wanted.st_mode & S_IFMT == S_IFLNK { return try intact.linkTarget(of: name) == target.linkTarget(of: name) }
        guard wanted.isRegular else { return true }
        let first = try intact.openFile(name, O_RDONLY)
        defer { close(first) }
        let second = try target.openFile(name, O_RDONLY)
        defer { close(second) }
        return stride(from: 0, to: Int(wanted.st_size), by: chunkBytes).allSatisfy { offset in
            let count = min(chunkBytes, Int(wanted.st_size) - offset)
            let bytes = [first, second].map { FileBytes.read($0, at: offset, count: count) }
            return unsafe bytes.allSatisfy { $0.count == count } && memcmp(bytes[0], bytes[1], count) == 0
        }
    }
}
