import Glibc

/// Copies a directory tree with its owners, modes, times, hard links and extended attributes.
package enum TreeCopy {
    /// Copies the contents and the metadata of `source` to `target`, which must be empty.
    package static func copy(_ source: OpenDirectory, to target: OpenDirectory, metadata: MetadataCopy)
        throws(FileError)
    {
        var files = FileCopy(root: target, metadata: metadata)
        func copy(_ source: OpenDirectory, to target: OpenDirectory, path: FileName, depth: Int) throws(FileError) {
            guard depth < OpenDirectory.depthMax else { throw FileError(number: ENAMETOOLONG, name: path) }
            for name in try source.names() {
                guard let status = try source.status(of: name) else { continue }
                if status.isDirectory {
                    try copy(
                        source.directory(name), to: target.makeDirectory(name), path: path.appending(name),
                        depth: depth + 1)
                } else {
                    try files.copy(name, status, from: source, as: name, in: target, at: path)
                }
            }
            try metadata.copy(from: source.descriptor, to: target.descriptor, name: path)
        }
        try copy(source, to: target, path: FileName("."), depth: 0)
    }
}
