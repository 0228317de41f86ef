package import SwarmCore

/// The files around a project's stack files. Every path is absolute.
package protocol ProjectFolder: StackFiles {
    /// Whether the paths are made up, so that no node can have them.
    var isUpload: Bool { get }
    /// Describes a link itself, and returns nil if nothing is there.
    func entry(at path: String) throws(SwarmError) -> FolderEntry?
    func names(in folder: String) throws(SwarmError) -> [String]
    /// What git knows of these paths, which have no links. Nil if the directory is in no checkout.
    func gitListing(of paths: [String], in directory: String) -> GitListing?
}

/// A file, folder or link in a ``ProjectFolder``.
package struct FolderEntry: Sendable, Equatable {
    package enum Kind: Sendable, Equatable {
        case file, folder, link(String)
        /// A socket, a pipe or a device.
        case special
    }

    package var kind: Kind
    package var mode: UInt32
    package var sizeBytes: Int64
    package var uid: UInt32 = 0
    package var gid: UInt32 = 0
    /// In seconds since 1970.
    package var modified: Int64 = 0

    package init(_ kind: Kind, mode: UInt32, sizeBytes: Int64 = 0) {
        (self.kind, self.mode, self.sizeBytes) = (kind, mode, sizeBytes)
    }
}

/// Tells what git tracks and ignores below some paths.
package struct GitListing: Sendable {
    enum State: Comparable { case ignored, untracked, tracked }

    private let roots: Set<String>
    /// A submodule or a nested checkout is one entry, and so stands for all that it holds.
    private var listed: [String: State] = [:]
    /// A folder has the highest state of its files.
    private var folders: [String: State] = [:]

    /// `untracked` has the files that git does not ignore. So any other file below the `roots` is ignored.
    package init(roots: [String], tracked: [String], untracked: [String]) {
        self.roots = Set(roots)
        for (paths, state) in [(tracked, State.tracked), (untracked, .untracked)] {
            for path in paths {
                listed[path] = state
                var folder: String = FilePath.parent(of: path)
                while folders[folder] == nil {
                    folders[folder] = state
                    folder = FilePath.parent(of: folder)
                }
            }
        }
    }

    /// Nil for a path that git was not asked about.
    func state(of path: String) -> State? {
        if let state = listed[path] ?? folders[path] { return state }
        var (folder, isAsked): (String, Bool) = (path, roots.contains(path))
        while folder != "/" {
            folder = FilePath.parent(of: folder)
            if let state = listed[folder] { return state }
            isAsked = isAsked || roots.contains(folder)
        }
        return isAsked ? .ignored : nil
    }
}
