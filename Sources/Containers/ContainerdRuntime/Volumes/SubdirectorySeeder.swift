import Glibc

/// Creates the subdirectory of a mount that stands for an image's `VOLUME`, with the image's owners and modes.
struct SubdirectorySeeder {
    let mount: OpenDirectory
    let metadata: MetadataCopy

    /// Returns the directory at `parts` below the mount, or nil if a link or a file is in the way.
    ///
    /// `image` opens what the image has at the first so many parts.
    func open(_ parts: [FileName], image: (Int) throws(FileError) -> OpenDirectory?) throws(FileError) -> OpenDirectory?
    {
        var current: OpenDirectory = mount
        for (index, name) in parts.enumerated() {
            if let status = try current.status(of: name) {
                guard status.isDirectory else { return nil }
                current = try current.directory(name)
                continue
            }
            do throws(FileError) { current = try current.makeDirectory(name, mode: 0o755) } catch {
                // Another node may share the mount.
                guard error.number == EEXIST else { throw error }
                current = try current.directory(name)
                continue
            }
            if let model = try image(index + 1) {
                try metadata.copy(from: model.descriptor, to: current.descriptor, name: name)
            } else {
                // The daemon's umask is not the container's.
                fchmod(current.descriptor, 0o755)
            }
        }
        return current
    }
}
