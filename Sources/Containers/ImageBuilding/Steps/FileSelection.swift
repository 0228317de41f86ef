import BuildPlanning
import CLinux
import ContainerdRuntime
import Glibc
import LibCrypto
import SwarmCore

/// One source of a `COPY`: a file, or what the patterns leave of a folder.
struct FileSelection: Sendable {
    struct Entry: Sendable {
        var name: FileName
        var status: stat
        var children: [Entry] = []
        /// False for a folder that is here only as the parent of something.
        var isSelected: Bool = true
    }

    /// Patterns for the paths below the source.
    struct Filter: Sendable {
        var excluded: IgnoreRules
        /// If present, it "excludes" what is wanted.
        var only: IgnoreRules?

        init(excluded: [String] = [], only: String? = nil) {
            (self.excluded, self.only) = (IgnoreRules(patterns: excluded), only.map { IgnoreRules(patterns: [$0]) })
        }
    }

    let tree: FileTree
    /// With its links followed.
    let path: FileTree.Path
    /// Has the name by which the source was found, which a link does not change.
    private(set) var top: Entry

    /// The sources that a path names. Wildcards may match none.
    static func matching(_ pattern: String, in tree: FileTree, _ filter: Filter) throws -> [FileSelection] {
        let names = FileTree.names(FileName(pattern))
        let fixed = Array(names.prefix { !Glob.hasWildcards($0.description) })
        guard fixed.count < names.count else { return [try FileSelection(names, in: tree, filter)] }
        var found: [FileTree.Path] = [try tree.resolve(fixed)]
        guard try tree.status(found[0]) != nil else { throw missing(fixed) }
        for glob in names.dropFirst(fixed.count).map({ Glob($0.description) }) {
            found = try found.filter { try tree.status($0)?.isDirectory == true }.flatMap { folder in
                try sorted(tree.open(folder).names()).filter { glob.matches($0.description[...]) }.map { folder + [$0] }
            }
        }
        return try found.map { try FileSelection($0, in: tree, filter) }
    }

    init(_ written: FileTree.Path, in tree: FileTree, _ filter: Filter = Filter()) throws {
        (self.tree, path) = (tree, try tree.resolve(written))
        guard let status = try tree.status(path) else { throw Self.missing(written) }
        top = Entry(name: written.last ?? FileName("."), status: status)
        if status.isDirectory { top.children = try Self.entries(in: tree.open(path), at: [], filter) }
    }

    mutating func rename(_ name: String) { top.name = FileName(name) }

    static func missing(_ path: FileTree.Path) -> SwarmError {
        SwarmError(
            .notFound,
            "\(FileTree.joined(path).description.debugDescription): no such file or directory. "
                + "Check the path, and that .dockerignore allows it")
    }

    private static func entries(in folder: OpenDirectory, at path: FileTree.Path, _ filter: Filter) throws -> [Entry] {
        guard path.count < OpenDirectory.depthMax else {
            throw FileError(number: ENAMETOOLONG, name: FileTree.joined(path))
        }
        return try sorted(folder.names()).compactMap { name in
            guard let status = try folder.status(of: name) else { return nil }
            let text = FileTree.joined(path + [name]).description
            let (isWanted, isExcluded) = (filter.only?.excludes(text) ?? true, filter.excluded.excludes(text))
            var entry = Entry(name: name, status: status, isSelected: isWanted && !isExcluded)
            if status.isDirectory, filter.only?.mayMatch(below: text) ?? true,
                !isExcluded || filter.excluded.mayInclude(below: text)
            {
                entry.children = try entries(in: folder.directory(name), at: path + [name], filter)
            }
            return entry.isSelected || !entry.children.isEmpty ? entry : nil
        }
    }

    private static func sorted(_ names: [FileName]) -> [FileName] {
        names.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    }

    /// Of the names, owners, modes, capabilities and content. Times do not count.
    func digest() throws -> String {
        let hash = SHA256()
        func add(_ entry: Entry, as name: FileName, in folder: OpenDirectory) throws {
            let (status, kind) = (entry.status, entry.status.st_mode & S_IFMT)
            let count = kind == S_IFREG ? Int(status.st_size) : entry.children.count
            let facts = "\0\(status.st_mode) \(status.st_uid) \(status.st_gid) \(status.st_rdev) \(count)\0"
            hash.update(entry.name.bytes + facts.utf8)
            switch kind {
            case S_IFDIR:
                let inner = try folder.directory(name)
                for child in entry.children { try add(child, as: child.name, in: inner) }
            case S_IFLNK: hash.update(try folder.linkTarget(of: name).bytes + [0])
            case S_IFREG:
                let file = try folder.openFile(name, O_RDONLY)
                defer { close(file) }
                var capabilities = [UInt8](repeating: 0, count: 32)
                _ = unsafe clinux_file_capabilities(file, &capabilities, capabilities.count)
                hash.update(capabilities)
                for offset in stride(from: 0, to: count, by: 1 << 20) {
                    hash.update(try Files.read(file, count: min(count - offset, 1 << 20), at: offset))
                }
            default: break
            }
        }
        try add(top, as: path.last ?? FileName("."), in: tree.open(path.dropLast()))
        return Hexadecimal.encode(hash.finish())
    }
}
