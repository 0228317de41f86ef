import BuildPlanning
import ContainerdRuntime
import Glibc
import SwarmCore

/// Puts the sources of a `COPY` into a stage, by BuildKit's rules. It blocks.
struct FilePlacement: Sendable {
    let tree: FileTree
    let destination: String
    /// Whether the destination is a folder even if it does not exist yet.
    var isIntoFolder: Bool = false
    var owner: FileOwner?
    var mode: FileMode?
    /// Whether a file may replace a folder, and the other way round.
    var replacesKinds: Bool = false

    /// For `--link`: makes the destination look as it would in an empty layer, where nothing is followed or kept.
    func coverDestination(withFolder: Bool) throws {
        var (names, folder) = (FileTree.names(FileName(destination)), try tree.open([]))
        let file = withFolder ? nil : names.popLast()
        for name in names {
            if try folder.status(of: name)?.isDirectory == true {
                folder = try folder.directory(name)
            } else {
                try folder.remove(name)
                folder = try folder.makeDirectory(name)
            }
            try FileError.check(fchown(folder.descriptor, owner?.uid ?? 0, owner?.gid ?? 0), name)
            try FileError.check(fchmod(folder.descriptor, 0o755), name)
        }
        if let file { try folder.remove(file) }
    }

    /// A folder's contents are copied, and not the folder itself.
    func copy(_ source: FileSelection) throws {
        let metadata = MetadataCopy(isBestEffort: false) { status in
            if let owner { (status.st_uid, status.st_gid) = owner }
            guard let mode else { return }
            status.st_mode =
                status.st_mode & S_IFMT | mode.applied(to: status.st_mode & 0o7777, isFolder: status.isDirectory)
        }
        var files = FileCopy(root: try tree.open([]), metadata: metadata)

        func place(
            _ entry: FileSelection.Entry, called name: FileName, from folder: OpenDirectory, to target: OpenDirectory,
            at path: FileTree.Path
        ) throws {
            var existing = try target.status(of: entry.name)
            if replacesKinds, existing?.isDirectory != entry.status.isDirectory {
                try target.remove(entry.name)
                existing = nil
            }
            if let existing, existing.isDirectory != entry.status.isDirectory {
                let (new, old) = existing.isDirectory ? ("file", "folder") : ("folder", "file or link")
                throw SwarmError(
                    .invalidArgument,
                    "a \(new) cannot replace the \(old) \(FileTree.joined(path + [entry.name])): remove that first")
            }
            guard entry.status.isDirectory else {
                try target.remove(entry.name)
                return try files.copy(
                    name, entry.status, from: folder, as: entry.name, in: target,
                    at: FileTree.joined([FileName(".")] + path))
            }
            let inner = try folder.directory(name)
            let copy = existing == nil ? try target.makeDirectory(entry.name) : try target.directory(entry.name)
            for child in entry.children {
                try place(child, called: child.name, from: inner, to: copy, at: path + [entry.name])
            }
            if entry.isSelected || existing == nil {
                try metadata.copy(from: inner.descriptor, to: copy.descriptor, name: name)
            } else {
                try FileError.check(fchmod(copy.descriptor, entry.status.st_mode & 0o7777), name)
            }
        }

        var (path, top) = (try tree.resolve(destination), source.top)
        guard !top.status.isDirectory else {
            let (folder, target) = (try source.tree.open(source.path), try tree.makeFolders(path, owner: owner))
            for child in top.children { try place(child, called: child.name, from: folder, to: target, at: path) }
            return
        }
        if !isIntoFolder, try tree.status(path)?.isDirectory != true, let name = path.popLast() { top.name = name }
        try place(
            top, called: source.path.last ?? top.name, from: source.tree.open(source.path.dropLast()),
            to: tree.makeFolders(path, owner: owner), at: path)
    }
}
