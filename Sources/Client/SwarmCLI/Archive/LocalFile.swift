import FoundationEssentials
import HostSystem
import NIOCore
import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// This machine's files, for copying.
enum LocalFile {
    static func reason(_ code: CInt) -> String { SystemError(code).description }

    /// Whether there is a folder behind a path, links followed; nil when there is nothing.
    static func isFolder(_ path: String) -> Bool? {
        var about = stat()
        guard unsafe stat(path, &about) == 0 else { return nil }
        return about.st_mode & S_IFMT == S_IFDIR
    }

    /// Whether there is a file of bytes behind a path, links followed; nil when there is nothing.
    static func isPlain(_ path: String) -> Bool? {
        var about = stat()
        guard unsafe stat(path, &about) == 0 else { return nil }
        return about.st_mode & S_IFMT == S_IFREG
    }

    static func names(in folder: String) throws(SwarmError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: folder).sorted() } catch {
            throw SwarmError(.permissionDenied, "open \(folder): \(error)")
        }
    }

    static func target(of link: String) throws(SwarmError) -> String {
        var bytes = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = unsafe readlink(link, &bytes, bytes.count)
        guard count >= 0 else { throw SwarmError(.unknown, "readlink \(link): \(reason(errno))") }
        return String(decoding: bytes.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    static func read(_ descriptor: CInt, _ count: Int, of path: String) throws -> ByteBuffer {
        var buffer = ByteBufferAllocator().buffer(capacity: count)
        var failure: CInt = 0
        unsafe buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { target in
            while true {
                let found = unsafe Glibc.read(descriptor, target.baseAddress, count)
                if found >= 0 { return found }
                guard errno == EINTR else {
                    failure = errno
                    return 0
                }
            }
        }
        guard failure == 0 else { throw SwarmError(.unknown, "read \(path): \(reason(failure))") }
        return buffer
    }

    static func write(_ bytes: [UInt8], to descriptor: CInt, _ path: String) throws(SwarmError) {
        guard Posix.writeAll(bytes, to: descriptor) else {
            throw SwarmError(.resourceExhausted, "write \(path): \(reason(errno))")
        }
    }
}
