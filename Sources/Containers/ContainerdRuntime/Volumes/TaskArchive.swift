import Archives
import Glibc
import Ports
import SwarmCore
import SwarmModel

/// The file or folder that a task's archives hold for one path. See ``SwarmModel/Driver/archive``.
struct TaskArchive: Sendable {
    /// It holds nothing but that file or folder.
    let directory: String
    let name: String
    let isFolder: Bool

    var path: String { directory + "/" + name }

    /// Unpacks the archives of a request into `place`, and returns them by their path in the container.
    ///
    /// A folder's private files come in an archive of their own, so two archives can have the same path.
    static func unpack(
        _ request: ContainerRequest, in place: String, user: TreeWriter.Owner
    ) async throws(SwarmError) -> [String: TaskArchive] {
        let files = request.files.filter(\.isArchive)
        guard !files.isEmpty else { return [:] }
        let mounted = Set((request.spec.mounts ?? []).map(\.mountPoint))
        return try await BlockingWork.run { () throws(SwarmError) -> [String: TaskArchive] in
            var archives: [String: TaskArchive] = [:]
            for (path, parts) in Dictionary(grouping: files, by: { ContainerPath.normalized($0.path) }) {
                do throws(SwarmError) {
                    archives[path] = try TaskArchive(
                        parts.map(\.data), in: "\(place)/archive-\(archives.count)", user: user,
                        isForVolume: mounted.contains(path))
                } catch {
                    throw SwarmError(error.code, "cannot unpack the files for \(path): \(error.message)")
                }
            }
            return archives
        }
    }

    /// An entry of root goes to the container's `user` if it is for a volume, or if others may not read it.
    init(_ parts: [[UInt8]], in directory: String, user: TreeWriter.Owner, isForVolume: Bool) throws(SwarmError) {
        try Directory.make(directory)
        let writer = TreeWriter(root: directory)
        var kinds: [[UInt8]: TarEntry.Kind] = [:]
        var top: TarEntry?
        for part in parts {
            var pending: TreeWriter.PendingFile?
            defer { try? pending?.close(isComplete: false) }
            for event in try TarDecoder().events(in: part) {
                if case .data(let bytes) = event {
                    try pending?.write(bytes)
                    continue
                }
                try pending.take()?.close(isComplete: true)
                guard case .entry(let written) = event else { throw Self.refusal("a device or a pipe") }
                var entry = try written.confined(keepingSymbolicLinks: true)
                top = top ?? entry
                try Self.check(entry, below: top, among: &kinds)
                if entry.uid == 0, isForVolume || entry.mode & 0o004 == 0 {
                    (entry.uid, entry.gid) = (Int64(user.uid), Int64(user.gid))
                }
                // A web server takes an edit that keeps a file's size and time for no change.
                (entry.mode, entry.modified) = (entry.mode & 0o777, Int64(time(nil)))
                pending = try writer.add(entry)
            }
            try pending.take()?.close(isComplete: true)
        }
        guard let top else { throw Self.refusal("no entry") }
        (self.directory, name, isFolder) = (directory, top.name, top.kind == .folder)
    }

    /// runc would follow a link at the top on the host. Each other entry needs its folder, which bounds their number.
    private static func check(
        _ entry: TarEntry, below top: TarEntry?, among kinds: inout [[UInt8]: TarEntry.Kind]
    ) throws(SwarmError) {
        let name = Array(entry.name.utf8)
        guard kinds.updateValue(entry.kind, forKey: name).map({ $0 == .folder && entry.kind == .folder }) ?? true else {
            throw refusal("\(entry.name) twice")
        }
        if let slash = name.lastIndex(of: UInt8(ascii: "/")) {
            guard kinds[Array(name[..<slash])] == .folder else { throw refusal("\(entry.name) without its folder") }
        } else if name.isEmpty || name != Array((top?.name ?? "").utf8) || ![.file, .folder].contains(entry.kind) {
            throw refusal("\(entry.name.isEmpty ? "." : entry.name) at its top")
        }
    }

    private static func refusal(_ fault: String) -> SwarmError {
        SwarmError(
            .invalidArgument, "the archive has \(fault). Pack one file or folder by its name, as `tar -c site` does")
    }

    func mount(at target: String) -> OCISpecification.Mount {
        .init(destination: target, type: "bind", source: path, options: ["rbind", "rprivate", "ro"])
    }
}
