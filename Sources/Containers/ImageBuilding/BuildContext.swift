import BuildPlanning
import FoundationEssentials
import Glibc
import LibCrypto
import SwarmCore

/// A build's source files on this node. Nothing outside the folder is read, wherever its links point.
struct BuildContext: Sendable {
    let root: String

    init(root: String) { self.root = Files.resolved(root) ?? root }

    /// The real path of something in the context, or nil if it is missing.
    func locate(_ name: String) throws(SwarmError) -> String? {
        guard let path = Files.resolved(root + "/" + name) else { return nil }
        guard path == root || path.utf8.starts(with: (root + "/").utf8) else {
            throw SwarmError(.invalidArgument, "\(name.debugDescription) is outside the build context")
        }
        return path
    }

    func text(_ name: String, maximumBytes: Int) throws(SwarmError) -> String? {
        guard let path = try locate(name), Files.kind(path) == S_IFREG else { return nil }
        let bytes = try Files.read(path, count: maximumBytes + 1, at: 0)
        guard bytes.count <= maximumBytes else {
            throw SwarmError(.invalidArgument, "\(name) is larger than \(maximumBytes >> 10) KiB")
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Deletes what the ignore file excludes. A client sends its Dockerfile even if that is excluded.
    func removeIgnored(_ options: BuildOptions) throws(SwarmError) {
        defer {
            for suffix in ["", ".dockerignore"] { Files.remove(root + "/" + BuildOptions.addedDockerfile + suffix) }
        }
        var found: String?
        for name in IgnoreRules.fileNames(dockerfile: options.dockerfile, usesBuilderImage: options.builderImage != nil)
        where found == nil { found = try text(name, maximumBytes: IgnoreRules.maximumBytes) }
        guard let rules = found.map(IgnoreRules.init) else { return }
        var entered: [String] = []
        try Files.walk(root) { path, status in
            guard rules.excludes(path) else { return true }
            if status.st_mode & S_IFMT == S_IFDIR, rules.mayInclude(below: path) {
                entered.append(path)
                return true
            }
            Files.remove(root + "/" + path)
            return false
        }
        // Only those that are empty now go.
        for path in entered.reversed() { unsafe rmdir(root + "/" + path) }
    }

    /// The digest of the names, modes and content at and below a path. Times do not count.
    func digest(of name: String) throws(SwarmError) -> String {
        guard let top = try locate(name) else {
            throw SwarmError(.invalidArgument, "RUN --mount: \(name.debugDescription) is not in the build context")
        }
        let hash = SHA256()
        func add(_ name: String, at path: String, _ status: stat) throws(SwarmError) {
            let kind = status.st_mode & S_IFMT
            let target = kind == S_IFLNK ? try? FileManager.default.destinationOfSymbolicLink(atPath: path) : nil
            let size = kind == S_IFREG ? Int(status.st_size) : 0
            hash.update(Array("\(name)\0\(status.st_mode)\0\(size)\0\(target ?? "")\0".utf8))
            for offset in stride(from: 0, to: size, by: 1 << 20) {
                hash.update(try Files.read(path, count: min(size - offset, 1 << 20), at: offset))
            }
        }
        if let status = Files.status(top) { try add("", at: top, status) }
        try Files.walk(top) { path, status throws(SwarmError) in
            try add(path, at: top + "/" + path, status)
            return true
        }
        return Hexadecimal.encode(hash.finish())
    }
}
