/// How the several tasks of a service use a named local volume whose name has no slot.
///
/// The leader decides it with each request. Without it, each node has a copy of its own.
package enum VolumeSharing: String, Sendable, Codable {
    /// They all run on the node that has the volume.
    case together
    /// They are members of a cluster, and no two of them have the same copy.
    case never

    /// They also count in the plural.
    private static let otherWords: Set<Substring> = [
        "conf", "config", "cert", "certificate", "secret", "backup", "archive", "snapshot", "plugin", "entrypoint",
    ]

    /// Whether a cluster's member keeps its own data at this normalized path, and not what all members read or save.
    package static func isForOneMember(_ path: String) -> Bool {
        let isOther: Bool = path.split { !$0.isLetter }.contains { word in
            otherWords.contains(word.hasSuffix("s") ? word.dropLast() : word)
        }
        return !isOther && !ContainerPath.isTemporary(path) && !ContainerPath.isPath(path, in: "/etc")
    }
}

extension ServiceSpec {
    /// What shows that the service's tasks are meant for different nodes; nil if nothing does.
    package var settingForSpreading: String? {
        if isGlobal { return "the global mode" }
        if options.volumePerNode { return "volume.per-node" }
        if givesNodeToOneTask || taskTemplate.maxReplicasPerNode > 0 { return "a limit for each node" }
        if endpointSpec?.ports?.contains(where: { $0.publishMode == "host" }) == true { return "a host-mode port" }
        if taskTemplate.placement?.preferences?.isEmpty == false { return "a spread preference" }
        if options.hasPrimaryProbe { return "a probe for its primary" }
        let hostname: String = taskTemplate.containerSpec?.hostname ?? ""
        return hostname.hasTemplate(".Task.") || hostname.hasTemplate(".Node.") ? "a templated host name" : nil
    }
}
