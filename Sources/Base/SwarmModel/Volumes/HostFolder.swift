extension ContainerPath {
    private static let temporaryFolders: [String] = ["/tmp", "/var/tmp", "/run", "/var/run", "/dev/shm"]

    /// Whether programs keep nothing at this normalized path that has to outlive them.
    package static func isTemporary(_ path: String) -> Bool { temporaryFolders.contains { isPath(path, in: $0) } }

    /// Whether a normalized path is the folder, or lies in it.
    package static func isPath(_ path: String, in folder: String) -> Bool { (path + "/").hasPrefix(folder + "/") }
}

extension Mount {
    /// The node's path in which a task may keep data through this mount: that of a bind, or of a volume that is one.
    ///
    /// It is nil for what is read-only, and for sockets, devices, logs and temporary folders. A path below the node's
    /// `/tmp` may be another disk, which only the node can tell.
    package var hostFolder: String? {
        let options: [String: String] = volumeOptions?.driverConfig?.options ?? [:]
        let isBound: Bool =
            isLocalVolume && options["o"]?.split(separator: ",").contains { $0.hasSuffix("bind") } == true
        guard let asked = type == "bind" ? source : isBound ? options["device"] : nil,
            WritableStorage(Mount(type: "bind", source: asked, readOnly: readOnly)) != nil
        else { return nil }
        let path: String = ContainerPath.normalized(asked)
        let isLog: Bool = [path, mountPoint].contains { ContainerPath.isPath($0, in: "/var/log") }
        return isLog || ContainerPath.isTemporary(mountPoint) || ["/tmp", "/var/tmp"].contains(path) ? nil : path
    }
}
