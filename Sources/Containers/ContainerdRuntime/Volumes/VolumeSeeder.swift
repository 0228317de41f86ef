import Glibc

/// Fills an empty volume with what the image has at the mount's target, so that no task sees a partial copy.
///
/// The files are copied to a staging directory inside the volume. Renaming that directory commits the copy, and its
/// entries are then moved up. After a crash, the next task discards an uncommitted copy or completes a committed one.
/// Nodes that share the volume each use their own staging directory, and the first commit wins.
struct VolumeSeeder {
    static let stagingPrefix = ".swarmd-seed-"
    static let committed = FileName(".swarmd-seeded")
    /// A volume with more staging directories than this does not count as empty.
    private static let stagingCountMax = 1024

    private let volume: OpenDirectory
    private let staging: FileName
    private let metadata: MetadataCopy

    /// Two seeders with the same `identity` must not run at the same time.
    init(volume: OpenDirectory, identity: String, metadata: MetadataCopy) {
        (self.volume, self.metadata) = (volume, metadata)
        staging = FileName(Self.stagingPrefix + identity)
    }

    /// Calls `openSource` only if the volume is empty. It returns nil if the image has no such directory.
    func seed(from openSource: () throws(FileError) -> OpenDirectory?) throws(FileError) {
        try volume.remove(staging)
        if try isEmpty(), let source = try openSource() {
            if try source.names(limit: 1).isEmpty {
                try metadata.copy(from: source.descriptor, to: volume.descriptor, name: volume.name)
            } else {
                try stageAndCommit(source)
            }
        }
        try publish()
    }

    private static func isStaging(_ name: FileName) -> Bool { name.bytes.starts(with: stagingPrefix.utf8) }

    private func isEmpty() throws(FileError) -> Bool {
        func isOwn(_ name: FileName) -> Bool { Self.isStaging(name) || MountPlaceholder.isEntry(name, of: volume) }
        // Most volumes are decided by their first entry.
        guard try volume.names(limit: 1).allSatisfy(isOwn) else { return false }
        let names = try volume.names(limit: Self.stagingCountMax + 1)
        return names.count <= Self.stagingCountMax && names.allSatisfy(isOwn)
    }

    private func stageAndCommit(_ source: OpenDirectory) throws(FileError) {
        defer { try? volume.remove(staging) }
        do throws(FileError) {
            try TreeCopy.copy(source, to: volume.makeDirectory(staging), metadata: metadata)
            // Otherwise a power failure could leave committed files without their contents.
            try DiskSync.tree(volume.directory(staging))
            if try isEmpty() { try volume.move(staging, to: volume, as: Self.committed) }
        } catch {
            // The failure does not matter if another node has seeded the volume in the meantime.
            if try isEmpty() { throw error }
        }
    }

    /// Moves the entries of a committed copy into the volume. An existing entry is never replaced.
    private func publish() throws(FileError) {
        guard try volume.status(of: Self.committed)?.isDirectory == true else { return }
        do throws(FileError) {
            let copy = try volume.directory(Self.committed)
            try metadata.copy(from: copy.descriptor, to: volume.descriptor, name: volume.name)
            try moveEntries(of: copy, into: volume)
            try volume.remove(Self.committed)
        } catch {
            if try volume.status(of: Self.committed) != nil, error.number != ENOENT { throw error }
        }
        // These belong to nodes that crashed or lost the race.
        for name in try volume.names().filter(Self.isStaging) { try? volume.remove(name) }
    }

    private func moveEntries(of copy: OpenDirectory, into target: OpenDirectory, depth: Int = 0) throws(FileError) {
        for name in try copy.names() {
            guard let present = try target.status(of: name) else {
                do throws(FileError) { try copy.move(name, to: target, as: name) } catch {
                    // Another node may be moving the same entries.
                    if try target.status(of: name) == nil { throw error }
                }
                continue
            }
            guard let wanted = try copy.status(of: name) else { continue }
            let isPlaceholder = MountPlaceholder.isEntry(name, of: target)
            if present.isDirectory, wanted.isDirectory, depth < OpenDirectory.depthMax {
                let (from, to) = (try copy.directory(name), try target.directory(name))
                if isPlaceholder { try metadata.copy(from: from.descriptor, to: to.descriptor, name: name) }
                try moveEntries(of: from, into: to, depth: depth + 1)
            } else if isPlaceholder, present.isRegular, wanted.isRegular {
                try MountPlaceholder.fill(name, in: target, from: copy, metadata: metadata)
            }
        }
    }
}
