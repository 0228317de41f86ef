// A stack's relative mounts become configs, secrets and volumes. This is how nodes and managers recognize them.

extension StackLabel {
    /// On a config, secret or volume: the path in the project's folder that it stands for.
    package static let projectPath: String = "com.swarmd.stack.path"
    /// On such a config or secret: a stack file mounts it without `:ro`, so a task may expect to write there.
    package static let askedWritable: String = "com.swarmd.stack.writable"
    /// On a config that is an archive: the SHA-256 of its data, so that a deployment need not download that.
    package static let digest: String = "com.swarmd.stack.digest"
}

extension Driver {
    /// As a template driver, it marks a tar archive with one file or folder at its top, which a node unpacks.
    ///
    /// A task gets that file or folder read-only. If it has a mount at the same path, the archive fills that volume.
    package static let archive: Driver = Driver(name: "tar")
}

extension Mount {
    /// Whether it mounts a volume that stands for a path in a project's folder.
    package var isProjectVolume: Bool { volumeOptions?.labels?[StackLabel.projectPath] != nil }

    /// The folder inside such a volume that it mounts, which the node creates. The subpath of a file has no `./`.
    package var projectSubfolder: String? {
        guard isProjectVolume, let path = volumeOptions?.subpath, path.hasPrefix("./") else { return nil }
        return String(path.dropFirst(2))
    }
}

/// Tells the files that only keep a folder in git from a folder's content.
package enum FolderPlaceholder {
    package static let names: Set<String> = [".gitkeep", ".keep", ".gitignore", ".empty", ".placeholder", ".DS_Store"]
}
