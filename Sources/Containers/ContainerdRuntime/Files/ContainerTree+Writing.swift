import CLinux
import Glibc
import Ports
import SwarmCore

extension ContainerTree {
    /// An `owner` replaces those that the archive names. With `isTemporary`, only the mounts outlive a reboot.
    func write(
        _ path: String, container: String, _ options: ArchiveOptions, owner: TreeWriter.Owner?,
        _ archive: AsyncThrowingStream<[UInt8], any Error>, mountPoints: MountPoints = MountPoints(),
        isTemporary: Bool = false
    ) async throws {
        try checkDestination(path, container: container, isWritable: options.needsWritableDestination)
        let reader = TarReader(archive, keepsLinks: true, entriesMax: TarReader.treeEntriesMax)
        var writer = TreeWriter(root: root, base: path, owner: owner)
        writer.mountPoints = mountPoints
        var previous: TreeWriter.Place?
        var written = UnsyncedFiles(except: isTemporary ? root : nil)
        // The directories around the current entry. Filling one changes its time, so that is set when it is left.
        var unfinished: [TarEntry] = []
        defer { for folder in unfinished { writer.setTime(of: folder) } }
        while let entry = try await reader.next() {
            guard !entry.name.isEmpty else { continue }
            while let folder = unfinished.last, !entry.name.utf8.starts(with: (folder.name + "/").utf8) {
                writer.setTime(of: unfinished.removeLast())
            }
            let place = try writer.place(of: entry, after: previous)
            previous = place
            written.add(place.name, in: place.folder)
            if let file = try writer.add(entry, keepsKinds: options.keepsKinds, at: place) {
                do { try await reader.read(entry) { try file.write($0) } } catch {
                    try file.close(isComplete: false)
                    throw error
                }
                try file.close(isComplete: true)
            }
            if entry.kind == .folder { unfinished.append(entry) }
        }
        try await written.sync()
    }

    /// Asks the kernel, because a link may lead from one mount to another. The messages are Docker's.
    private func checkDestination(_ path: String, container: String, isWritable: Bool) throws(SwarmError) {
        let place = unsafe clinux_open_beneath(root, path, Self.pathOnly, 0)
        guard place >= 0 else { throw Self.missing(path, container) }
        defer { close(place) }
        var (about, top) = (stat(), stat())
        guard unsafe fstat(place, &about) == 0, about.st_mode & S_IFMT == S_IFDIR else {
            throw SwarmError(.invalidArgument, "extraction point is not a directory")
        }
        guard isWritable, unsafe faccessat(place, ".", W_OK, 0) != 0, errno == EROFS else { return }
        let isOnRoot = unsafe stat(root, &top) == 0 && top.st_dev == about.st_dev
        throw SwarmError(.permissionDenied, (isOnRoot ? "container rootfs" : "mounted volume") + " is marked read-only")
    }
}
