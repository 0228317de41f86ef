import SwarmModel

/// The ways in which a mount can reach a node's files.
enum MountCheck {
    private static let safeTmpfsOptions: Set = [
        "exec", "noexec", "nosuid", "nodev", "ro", "rw", "noatime", "relatime", "size", "mode", "uid", "gid",
        "nr_inodes",
    ]

    static func violations(of spec: ServiceSpec) -> [Violation] {
        (spec.taskTemplate.containerSpec?.mounts ?? []).compactMap { mount in
            switch mount.type ?? "" {
            case "", "volume": violation(ofVolume: mount)
            case "bind": violation(ofBind: mount.source ?? "", hasAPIRole: spec.options.apiRole != nil)
            case "tmpfs": violation(ofTmpfs: mount)
            case let type: Violation(.mountType, "has a mount of type \(quoted(type))", "use a volume or a tmpfs")
            }
        }
    }

    private static func violation(ofBind source: String, hasAPIRole: Bool) -> Violation? {
        // The node expands a template after this check, into any path.
        guard APIGrant.isDockerSocket(source), !source.contains("{{") else {
            return Violation(.hostPath, "mounts the host path \(quoted(source))", "use a volume, a config or a secret")
        }
        guard !hasAPIRole else { return nil }
        return Violation(
            .hostPath, "mounts the API socket without a role, which makes it an admin",
            "add the label \(ServiceOptionTable.prefix)api.role=viewer")
    }

    private static func violation(ofTmpfs mount: Mount) -> Violation? {
        let names = (mount.tmpfsOptions?.options ?? []).map { $0.first ?? "" }
        return names.first { !safeTmpfsOptions.contains($0) }.map { name in
            Violation(.mountType, "mounts a tmpfs with the option \(quoted(name))", "remove the option")
        }
    }

    private static func violation(ofVolume mount: Mount) -> Violation? {
        let source = mount.source ?? ""
        let volume = source.isEmpty ? "the volume at \(quoted(mount.target ?? ""))" : "volume \(quoted(source))"
        let alternative = "or ask an admin to create and share the volume"
        let driver = mount.volumeOptions?.driverConfig
        if let name = driver?.name, !["", "local"].contains(name) {
            return Violation(
                .volumeDriver, "creates \(volume) with the driver \(quoted(name))", "remove the driver, \(alternative)")
        }
        guard let options = driver?.options, !options.isEmpty else { return nil }
        let remedy = "remove driver_opts, \(alternative)"
        guard isNetworkShare(options) else {
            let problem = "creates \(volume) with mount options, which can name any path or device of the node"
            return Violation(.volumeOptions, problem, remedy)
        }
        return Violation(.networkVolume, "makes the node mount a network share as \(volume)", remedy)
    }

    /// With the flag `bind`, the kernel ignores the type and takes the device for a path.
    private static func isNetworkShare(_ options: [String: String]) -> Bool {
        let flags = (options["o"] ?? "").lowercased()
        return Mount.networkFileSystems.contains(options["type"] ?? "") && !flags.contains("{{")
            && !flags.split(separator: ",").contains { !$0.contains("=") && $0.contains("bind") }
    }
}
