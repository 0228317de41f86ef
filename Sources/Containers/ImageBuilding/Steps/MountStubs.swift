import ContainerdRuntime
import Glibc

/// The empty files and folders that runc creates to mount something on. They do not belong into the layer.
struct MountStubs: Sendable {
    private let tree: FileTree
    private var paths: [FileTree.Path] = []

    init(_ targets: [String], in tree: FileTree) throws(FileError) {
        self.tree = tree
        for target in targets {
            var path = try tree.resolve(target)
            while !path.isEmpty, try tree.status(path) == nil {
                paths.append(path)
                path.removeLast()
            }
        }
        paths.sort { $0.count > $1.count }
    }

    /// Keeps those that the step has filled or replaced.
    func remove() throws(FileError) {
        for path in paths {
            guard let name = path.last, let status = try? tree.status(path) else { continue }
            let folder = try tree.open(path.dropLast())
            let isEmpty =
                status.isDirectory
                ? try folder.directory(name).names(limit: 1).isEmpty
                : status.st_mode & S_IFMT == S_IFREG && status.st_size == 0
            if isEmpty { try folder.remove(name) }
        }
    }
}
