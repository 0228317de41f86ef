import CLinux
package import Glibc
import HostSystem

/// A file name or relative path as the kernel stores it. It need not be UTF-8.
package struct FileName: Sendable, Hashable, CustomStringConvertible {
    package let bytes: [UInt8]

    package init(bytes: [UInt8]) { self.bytes = bytes }
    package init(_ text: String) { bytes = Array(text.utf8) }

    package var cString: [CChar] { bytes.map { CChar(truncatingIfNeeded: $0) } + [0] }
    package var description: String { String(decoding: bytes, as: UTF8.self) }

    package func appending(_ name: FileName) -> FileName { FileName(bytes: bytes + [UInt8(ascii: "/")] + name.bytes) }
}

/// A failed system call on a file.
package struct FileError: Error, CustomStringConvertible {
    package var number: Int32
    package var name: FileName

    package init(number: Int32, name: FileName) { (self.number, self.name) = (number, name) }

    package var description: String { "\(name): \(SystemError(number))" }

    /// Returns the result of a system call, or throws `errno` if it is negative.
    @discardableResult
    package static func check<Number: SignedInteger>(_ result: Number, _ name: FileName) throws(FileError) -> Number {
        guard result >= 0 else { throw FileError(number: errno, name: name) }
        return result
    }
}

extension stat {
    package var isDirectory: Bool { st_mode & S_IFMT == S_IFDIR }
    var isRegular: Bool { st_mode & S_IFMT == S_IFREG }
}

/// A directory whose entries are accessed through its descriptor, without following symbolic links.
///
/// A running container can write to a volume, so a path through that volume could lead anywhere on the host.
package final class OpenDirectory: Sendable {
    /// The deepest nesting that is copied or removed.
    package static let depthMax = 256
    private static let flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC

    package let descriptor: Int32
    let name: FileName

    init(_ descriptor: Int32, _ name: FileName) { (self.descriptor, self.name) = (descriptor, name) }

    package convenience init(path: String) throws(FileError) {
        let name = FileName(path)
        self.init(try FileError.check(unsafe open(path, Self.flags), name), name)
    }

    deinit { close(descriptor) }

    package func directory(_ name: FileName) throws(FileError) -> OpenDirectory {
        OpenDirectory(try openFile(name, Self.flags), name)
    }

    /// Resolves `path`, symbolic links included, as if this directory were the root.
    package func directory(inRoot path: FileName) throws(FileError) -> OpenDirectory {
        let result = unsafe clinux_open_beneath("/proc/self/fd/\(descriptor)", path.cString, Self.flags, 0)
        return OpenDirectory(try FileError.check(result, path), path)
    }

    package func makeDirectory(_ name: FileName, mode: mode_t = 0o700) throws(FileError) -> OpenDirectory {
        try FileError.check(unsafe mkdirat(descriptor, name.cString, mode), name)
        return try directory(name)
    }

    /// The caller closes the result.
    package func openFile(_ name: FileName, _ flags: Int32, mode: mode_t = 0o600) throws(FileError) -> Int32 {
        try FileError.check(unsafe openat(descriptor, name.cString, flags | O_NOFOLLOW | O_CLOEXEC, mode), name)
    }

    /// Returns nil if there is no such entry.
    package func status(of name: FileName) throws(FileError) -> stat? {
        var status = stat()
        if unsafe fstatat(descriptor, name.cString, &status, AT_SYMLINK_NOFOLLOW) == 0 { return status }
        guard errno == ENOENT else { throw FileError(number: errno, name: name) }
        return nil
    }

    package func linkTarget(of name: FileName) throws(FileError) -> FileName {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try FileError.check(unsafe readlinkat(descriptor, name.cString, &buffer, buffer.count), name)
        return FileName(bytes: buffer.prefix(count).map { UInt8(truncatingIfNeeded: $0) })
    }

    package func names(limit: Int = .max) throws(FileError) -> [FileName] {
        let listing = try openFile(FileName("."), Self.flags)
        guard let stream = unsafe fdopendir(listing) else {
            defer { close(listing) }
            throw FileError(number: errno, name: name)
        }
        defer { unsafe closedir(stream) }
        var names: [FileName] = []
        while names.count < limit {
            errno = 0
            guard let entry = unsafe readdir(stream) else {
                if errno != 0 { throw FileError(number: errno, name: name) }
                break
            }
            let bytes = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { unsafe Array($0.prefix { $0 != 0 }) }
            if bytes != Array(".".utf8), bytes != Array("..".utf8) { names.append(FileName(bytes: bytes)) }
        }
        return names
    }

    /// Visits everything below, until `visit` returns false. Returns false then, and for a tree that is too deep.
    func walk(
        depth: Int = 0, _ visit: (OpenDirectory, FileName, stat) throws(FileError) -> Bool
    ) throws(FileError) -> Bool {
        guard depth < Self.depthMax else { return false }
        for name in try names() {
            guard let status = try status(of: name) else { continue }
            guard try visit(self, name, status) else { return false }
            if status.isDirectory, try !directory(name).walk(depth: depth + 1, visit) { return false }
        }
        return true
    }

    package func move(_ name: FileName, to other: OpenDirectory, as newName: FileName) throws(FileError) {
        try FileError.check(unsafe renameat(descriptor, name.cString, other.descriptor, newName.cString), name)
    }

    /// Removes an entry and everything below it, if it exists.
    package func remove(_ name: FileName, depth: Int = 0) throws(FileError) {
        guard let status = try status(of: name) else { return }
        if status.isDirectory {
            guard depth <= Self.depthMax else { throw FileError(number: ENAMETOOLONG, name: name) }
            let child = try directory(name)
            for entry in try child.names() { try child.remove(entry, depth: depth + 1) }
        }
        try FileError.check(unsafe unlinkat(descriptor, name.cString, status.isDirectory ? AT_REMOVEDIR : 0), name)
    }
}
