import ContainerdRuntime
import Glibc
import SwarmCore

/// A folder in which links and `..` work as if it were the root: a context, or the files of a stage.
///
/// No step runs while the daemon uses a tree, so a resolved path stays valid.
struct FileTree: Sendable {
    /// The names that lead from the root to a file. None of them is a link, except perhaps the last.
    typealias Path = [FileName]

    private static let maximumLinks: Int = 255
    private static let maximumAccountBytes: Int = 16 << 20

    /// Where buildah sees it.
    let root: String
    /// Leads the daemon into the mount namespace that has the root.
    var prefix: String = ""

    /// Follows all links. What is missing is taken as it is written.
    func resolve(_ path: String) throws(FileError) -> Path { try resolve(Self.names(FileName(path))) }

    func resolve(_ path: Path) throws(FileError) -> Path {
        var (resolved, pending, links): (Path, Path, Int) = ([], path.reversed(), 0)
        while let name = pending.popLast() {
            if name == FileName("..") {
                _ = resolved.popLast()
            } else if try status(resolved + [name]).map({ $0.st_mode & S_IFMT }) == S_IFLNK {
                links += 1
                guard links <= Self.maximumLinks else { throw FileError(number: ELOOP, name: Self.joined(path)) }
                let target = try open(resolved).linkTarget(of: name)
                if target.bytes.first == UInt8(ascii: "/") { resolved = [] }
                pending += Self.names(target).reversed()
            } else {
                resolved.append(name)
            }
        }
        return resolved
    }

    /// Nil if nothing is there.
    func status(_ path: Path) throws(FileError) -> stat? {
        do { return try open(path.dropLast()).status(of: path.last ?? FileName(".")) } catch {
            guard error.number == ENOENT || error.number == ENOTDIR else { throw error }
            return nil
        }
    }

    func open(_ path: Path) throws(FileError) -> OpenDirectory {
        var folder = try OpenDirectory(path: prefix + root)
        for name in path { folder = try folder.directory(name) }
        return folder
    }

    /// Only the folders that it creates get the owner.
    @discardableResult
    func makeFolders(_ path: Path, owner: FileOwner?) throws(FileError) -> OpenDirectory {
        var folder = try open([])
        for name in path {
            if try folder.status(of: name) != nil {
                folder = try folder.directory(name)
                continue
            }
            folder = try folder.makeDirectory(name)
            if let owner { try FileError.check(fchown(folder.descriptor, owner.uid, owner.gid), name) }
            try FileError.check(fchmod(folder.descriptor, 0o755), name)
        }
        return folder
    }

    /// Looks `USER[:GROUP]` up in this tree. Nil for an empty text.
    func owner(_ text: String) throws -> FileOwner? {
        func contents(_ name: String) throws -> String {
            let path = try resolve(name)
            guard let status = try status(path), status.st_mode & S_IFMT == S_IFREG else { return "" }
            let count = min(Int(status.st_size), Self.maximumAccountBytes)
            return String(decoding: try Files.read(prefix + location(path), count: count, at: 0), as: UTF8.self)
        }
        guard !text.isEmpty else { return nil }
        return try UserLookup(passwd: contents("/etc/passwd"), group: contents("/etc/group")).owner(text)
    }

    /// The path for buildah.
    func location(_ path: Path) throws(FileError) -> String {
        let joined = Self.joined(path)
        guard let text = String(validating: joined.bytes, as: UTF8.self) else {
            throw FileError(number: EILSEQ, name: joined)
        }
        return root + text
    }

    static func names(_ path: FileName) -> Path {
        path.bytes.split(separator: UInt8(ascii: "/")).map { FileName(bytes: Array($0)) }.filter { $0 != FileName(".") }
    }

    /// Empty for the root.
    static func joined(_ path: Path) -> FileName { path.reduce(FileName("")) { $0.appending($1) } }
}

typealias FileOwner = (uid: UInt32, gid: UInt32)

extension BlockingWork {
    /// For work on a tree, which throws `FileError` too.
    static func onFiles<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try Task.checkCancellation()
        return try await run { () throws(SwarmError) in
            do { return try body() } catch { throw error as? SwarmError ?? SwarmError(.unknown, "\(error)") }
        }
    }
}
