import Glibc
import Ports
import SwarmCore

/// The mounts that lie inside a read-only volume or host folder, where runc cannot create their mount points.
struct NestedMounts: Sendable {
    private var nested: [(inner: OCISpecification.Mount, outer: ContainerMount)] = []

    /// `ordered` is the list for runc, and `described` has the volumes and host folders among them.
    init(_ ordered: [OCISpecification.Mount], _ described: [ContainerMount], archives: [String: TaskArchive] = [:]) {
        // An unpacked folder is the task's own, so it gets mount points as a volume does.
        let unpacked = archives.map { target, archive in
            ContainerMount(
                type: "volume", name: archive.name, source: archive.path, destination: target, isWritable: false)
        }
        let readOnly = Dictionary((unpacked + described).map { ($0.destination, $0) }) { $1 }
            .filter { !$0.value.isWritable && $0.value.type != "tmpfs" }
        guard !readOnly.isEmpty else { return }
        var mounted: Set<String> = []
        for mount in ordered {
            var above = mount.destination[...]
            repeat {
                above = above[..<(above.lastIndex(of: "/") ?? above.startIndex)]
            } while !above.isEmpty
                && !mounted.contains(String(above))
            if let outer = readOnly[String(above)] { nested.append((mount, outer)) }
            mounted.insert(mount.destination)
        }
    }

    /// Creates those that a volume lacks. A host's folder that was mounted read-only is not changed.
    func makeMountPoints() async throws(SwarmError) {
        guard !nested.isEmpty else { return }
        try await BlockingWork.run { () throws(SwarmError) in
            for (inner, outer) in nested {
                let path = String(inner.destination.dropFirst(outer.destination.count + 1))
                var source = stat()
                let isFile =
                    unsafe inner.type == "bind" && stat(inner.source ?? "", &source) == 0 && !source.isDirectory
                do throws(FileError) { try Self.make(path, isFile: isFile, in: outer) } catch {
                    let place = outer.type == "volume" ? "volume \(outer.name)" : "host folder \(outer.source)"
                    let words =
                        "cannot mount \(inner.destination) inside the read-only \(place): \(error). Create the "
                        + "\(isFile ? "file" : "folder") \(path) in it, or choose a target outside \(outer.destination)"
                    throw RequestCheck.startFailure(words, underlying: SwarmError(.invalidArgument, words))
                }
            }
        }
    }

    private static func make(_ path: String, isFile: Bool, in outer: ContainerMount) throws(FileError) {
        var folder = try OpenDirectory(path: outer.part ?? outer.source)
        let names = ContainerTree.parts(of: path).map { FileName($0) }
        for (index, name) in names.enumerated() {
            let isLast = index == names.count - 1
            if let status = try folder.status(of: name) {
                // Only runc can follow a link, because it leads to a path of the container.
                if isLast || status.st_mode & S_IFMT == S_IFLNK { return }
            } else if outer.type != "volume" {
                throw FileError(number: ENOENT, name: FileName(path))
            } else if isLast, isFile {
                close(try folder.openFile(name, O_RDONLY | O_CREAT | O_NONBLOCK, mode: 0o644))
                MountPlaceholder.mark(name, in: folder)
                return
            } else if unsafe mkdirat(folder.descriptor, name.cString, 0o755) == 0 {
                // The daemon's umask is not the container's.
                let made = try folder.directory(name)
                try FileError.check(fchmod(made.descriptor, 0o755), made.name)
                MountPlaceholder.mark(name, in: folder)
            } else if errno != EEXIST {
                throw FileError(number: errno, name: name)
            }
            folder = try folder.directory(name)
        }
    }
}
