import BuildPlanning
import Glibc
import HostSystem
import SwarmCore

/// A build's source files on this node. Nothing outside the folder is read, wherever its links point.
struct BuildContext: Sendable {
    let root: String

    init(root: String) { self.root = Posix.realPath(root) ?? root }

    var tree: FileTree { FileTree(root: root) }

    /// The real path of something in the context, or nil if it is missing.
    func locate(_ name: String) throws(SwarmError) -> String? {
        guard let path = Posix.realPath(root + "/" + name) else { return nil }
        guard path == root || path.utf8.starts(with: (root + "/").utf8) else {
            throw SwarmError(.invalidArgument, "\(name.debugDescription) is outside the build context")
        }
        return path
    }

    func text(_ name: String, maximumBytes: Int) throws(SwarmError) -> String? {
        guard let path = try locate(name), Files.kind(path) == S_IFREG else { return nil }
        let bytes = try Files.read(path, count: maximumBytes + 1, at: 0)
        try ControlFile.checkSize(bytes.count, of: name, maximum: maximumBytes)
        return try UserText.decode(bytes, name: name, keepingLineEnds: true)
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
}
