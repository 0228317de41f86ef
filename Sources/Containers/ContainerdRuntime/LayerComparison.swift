import CLinux
import FoundationEssentials
import Glibc
import Ports

/// What a container has changed in its image, as Docker tells it: whole trees are compared, and every directory above a
/// change counts as modified.
///
/// Only what the upper layer has can differ. In the lower ones, topmost first, a name hides what those after it have
/// under it when it is a whiteout (a character device 0:0), anything else that is no directory, or an opaque directory.
struct LayerComparison {
    /// Made at the start of every container, not by it.
    private static let ownPlaces: Set = [
        "/.dockerenv", "/dev", "/proc", "/sys", "/etc/hostname", "/etc/hosts", "/etc/mtab", "/etc/resolv.conf",
    ]

    /// A name in the image.
    private struct Place {
        var about: stat
        /// Where the names in it lie, topmost first; none when it is no directory.
        var folders: [String]
    }

    /// A directory of the upper layer.
    private struct Folder {
        var path: String
        /// Where the image has it.
        var before: [String]
        /// What the image has in it is gone, unless it is here again.
        var isOpaque: Bool
    }

    private let upper: String
    private var kinds: [String: PathChange.Kind] = [:]

    private init(upper: String) { self.upper = upper }

    /// Off the caller's actor, and with a pause after each directory: a large tree takes its time.
    ///
    /// - Returns: sorted by path.
    @concurrent static func changes(in layers: ContainerdRuntimeService.Layers) async -> [PathChange] {
        guard !layers.upper.isEmpty else { return [] }
        var comparison = LayerComparison(upper: layers.upper)
        var folders = [Folder(path: "", before: layers.lower, isOpaque: false)]
        while let folder = folders.popLast() {
            folders += comparison.compare(folder)
            await Task.yield()
        }
        comparison.markFolders()
        return comparison.kinds.map { PathChange(path: $0.key, kind: $0.value) }.sorted { $0.path < $1.path }
    }

    /// - Returns: the directories in it.
    private mutating func compare(_ folder: Folder) -> [Folder] {
        let names = Self.names(in: [upper + folder.path])
        var inner: [Folder] = []
        for name in names {
            let path = folder.path + "/" + name
            // What goes away meanwhile does not count.
            guard !Self.ownPlaces.contains(path), let about = Self.status(upper + path) else { continue }
            let before = Self.place(name, in: folder.before)
            if Self.isWhiteout(about) {
                if before != nil { kinds[path] = .deleted }
                continue
            }
            let isFolder = about.st_mode & S_IFMT == S_IFDIR
            if isFolder {
                let isOpaque = unsafe clinux_is_opaque(upper + path) == 1
                inner.append(
                    Folder(path: path, before: before?.folders ?? [], isOpaque: folder.isOpaque || isOpaque))
            }
            if let before {
                if Self.isChanged(about, before.about) { kinds[path] = .modified }
            } else if !isFolder || !Self.ownPlaces.contains(where: { $0.hasPrefix(path + "/") }) {
                // Else it may be there for a place of ours alone.
                kinds[path] = .added
            }
        }
        guard folder.isOpaque else { return inner }
        for name in Self.names(in: folder.before).subtracting(names) {
            let path = folder.path + "/" + name
            guard !Self.ownPlaces.contains(path), Self.place(name, in: folder.before) != nil else { continue }
            kinds[path] = .deleted
        }
        return inner
    }

    private mutating func markFolders() {
        for path in Array(kinds.keys) {
            var folder = path[...]
            while let slash = folder.lastIndex(of: "/"), slash > folder.startIndex {
                folder = folder[..<slash]
                // Those above it are marked for its own sake.
                guard kinds[String(folder)] == nil else { break }
                kinds[String(folder)] = .modified
            }
        }
    }

    // MARK: Looking

    static func status(_ path: String) -> stat? {
        var about = stat()
        return unsafe lstat(path, &about) == 0 ? about : nil
    }

    private static func names(in folders: [String]) -> Set<String> {
        var names: Set<String> = []
        for folder in folders {
            names.formUnion((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [])
        }
        return names
    }

    private static func isWhiteout(_ about: stat) -> Bool { about.st_mode & S_IFMT == S_IFCHR && about.st_rdev == 0 }

    /// What the image shows under a name of a directory that lies in these places.
    private static func place(_ name: String, in folders: [String]) -> Place? {
        var found: Place?
        for folder in folders {
            let path = folder + "/" + name
            guard let about = status(path) else { continue }
            let isFolder = about.st_mode & S_IFMT == S_IFDIR
            guard isFolder else { return found ?? (isWhiteout(about) ? nil : Place(about: about, folders: [])) }
            if found == nil { found = Place(about: about, folders: []) }
            found?.folders.append(path)
            if unsafe clinux_is_opaque(path) == 1 { break }
        }
        return found
    }

    /// By what Docker looks at: the size and the time of a directory say nothing.
    private static func isChanged(_ now: stat, _ before: stat) -> Bool {
        guard (now.st_mode, now.st_uid, now.st_gid, now.st_rdev)
            == (before.st_mode, before.st_uid, before.st_gid, before.st_rdev)
        else { return true }
        guard now.st_mode & S_IFMT != S_IFDIR else { return false }
        let (time, earlier) = (now.st_mtim, before.st_mtim)
        // Archives have whole seconds.
        let isSameMoment = time.tv_nsec == earlier.tv_nsec || time.tv_nsec == 0 || earlier.tv_nsec == 0
        return now.st_size != before.st_size || time.tv_sec != earlier.tv_sec || !isSameMoment
    }
}
