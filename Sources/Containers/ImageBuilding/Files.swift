import ContainerdRuntime
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// The file operations of a build. They block, so callers run the large ones through `BlockingWork`.
enum Files {
    static func failure(_ action: String, _ path: String) -> SwarmError {
        let code = errno
        return SwarmError(
            code == ENOSPC ? .resourceExhausted : .unknown, "cannot \(action) \(path)",
            cause: unsafe String(cString: strerror(code)))
    }

    static func status(_ path: String) -> stat? {
        var status = stat()
        return unsafe lstat(path, &status) == 0 ? status : nil
    }

    static func kind(_ path: String) -> mode_t? { status(path).map { $0.st_mode & S_IFMT } }

    static func names(in folder: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
    }

    /// Creates the folder and its parents, for root only.
    static func makeFolder(_ path: String) throws(SwarmError) {
        var prefix = path.hasPrefix("/") ? "" : "."
        for name in path.split(separator: "/") {
            prefix += "/" + name
            guard unsafe mkdir(prefix, 0o700) == 0 || errno == EEXIST else { throw failure("create", prefix) }
        }
    }

    /// Follows no link. What cannot be removed now goes with a later daemon's first build, or with its cache.
    static func remove(_ path: String) { try? FileManager.default.removeItem(atPath: path) }

    static func move(_ path: String, to destination: String) { unsafe rename(path, destination) }

    static func link(_ path: String, to target: String) throws(SwarmError) {
        guard unsafe symlink(target, path) == 0 else { throw failure("create", path) }
    }

    static func create(_ path: String, mode: mode_t = 0o600) throws(SwarmError) -> Int32 {
        unsafe unlink(path)
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw failure("create", path) }
        fchmod(file, mode)
        return file
    }

    static func write(_ bytes: [UInt8], to file: Int32, _ path: String) throws(SwarmError) {
        guard Posix.writeAll(bytes, to: file) else { throw failure("write", path) }
    }

    static func write(_ bytes: some Sequence<UInt8>, to path: String, mode: mode_t = 0o600) throws(SwarmError) {
        let file = try create(path, mode: mode)
        defer { close(file) }
        try write(Array(bytes), to: file, path)
    }

    /// Empty at the end of the file. Without an offset it reads from the current position.
    static func read(_ file: Int32, count: Int, at offset: Int? = nil) throws(SwarmError) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: count)
        while true {
            let found =
                if let offset { unsafe pread(file, &buffer, count, offset) } else {
                    unsafe Glibc.read(file, &buffer, count)
                }
            guard found >= 0 || errno == EINTR else { throw failure("read", "a file of the build") }
            guard found >= 0 else { continue }
            buffer.removeLast(count - found)
            return buffer
        }
    }

    static func read(_ path: String, count: Int, at offset: Int) throws(SwarmError) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
        guard file >= 0 else { throw failure("open", path) }
        defer { close(file) }
        return try read(file, count: count, at: offset)
    }

    static func contents(_ path: String) -> [UInt8]? { FileManager.default.contents(atPath: path).map { Array($0) } }

    static func pieces(of path: String) -> AsyncThrowingStream<[UInt8], any Error> {
        let reader = PieceReader(path: path)
        return AsyncThrowingStream { try await reader.next() }
    }

    /// Visits everything below a folder in sorted order, by relative path. `visit` returns whether to enter a folder.
    static func walk(_ root: String, _ visit: (String, stat) throws(SwarmError) -> Bool) throws(SwarmError) {
        var pending = Array(names(in: root).reversed())
        while let path = pending.popLast() {
            guard let status = status(root + "/" + path), try visit(path, status), status.st_mode & S_IFMT == S_IFDIR
            else { continue }
            pending += names(in: root + "/" + path).reversed().map { path + "/" + $0 }
        }
    }

    static func size(of root: String) -> (bytes: Int64, entries: Int) {
        var total: (bytes: Int64, entries: Int) = (0, 0)
        try? walk(root) { _, status in
            total = (total.bytes.saturatingAdd(Int64(status.st_size)), total.entries + 1)
            return true
        }
        return total
    }
}

private actor PieceReader {
    private let path: String
    private var offset = 0

    init(path: String) { self.path = path }

    func next() async throws(SwarmError) -> [UInt8]? {
        let piece = try await BlockingWork.run { [path, offset] () throws(SwarmError) in
            try Files.read(path, count: 1 << 20, at: offset)
        }
        offset += piece.count
        return piece.isEmpty ? nil : piece
    }
}
