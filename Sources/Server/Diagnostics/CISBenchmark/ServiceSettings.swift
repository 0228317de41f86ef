import SwarmCore
import SwarmModel

/// A service's effective settings, as the benchmark's checks need them.
struct ServiceSettings {
    private static let systemDirectories = ["/boot", "/dev", "/etc", "/lib", "/proc", "/sys", "/usr"]
    private static let socketPaths = ["/run/docker.sock", "/var/run/docker.sock", "/run", "/var/run", "/var", "/"]
    private static let defaultCapabilities: Set<String> = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
        "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ]

    let spec: ServiceSpec
    let container: ContainerSpec
    let needsSignature: Bool
    let hasNoNewPrivileges: Bool
    /// One for each node that runs a task.
    private let images: [NodeSettings.ImageDefaults]

    init(_ service: Service, _ facts: SwarmFacts) {
        (spec, container) = (service.spec, service.spec.taskTemplate.containerSpec ?? ContainerSpec())
        needsSignature = facts.servicesNeedingSignatures.contains(service.id)
        hasNoNewPrivileges = container.privileges?.noNewPrivileges == true || service.isRestricted == true
        images = facts.settings.values.compactMap { $0.images[service.id] }
    }

    var limits: ResourceLimit? { spec.taskTemplate.resources?.limits }
    var isPrivileged: Bool { spec.options.containerPrivileged }
    var ports: [PortConfig] { spec.endpointSpec?.ports ?? [] }

    /// The published ports below 1024.
    var lowPorts: [Int] { ports.compactMap { $0.publishedPort.map { Int($0) } }.filter { (1..<1024).contains($0) } }

    /// Nil if that depends on an image that no node has reported.
    var runsAsRoot: Bool? {
        if let user = container.user, !user.isEmpty { return Self.isRoot(user) }
        return images.isEmpty ? nil : images.contains { Self.isRoot($0.user) }
    }

    /// Nil if that depends on an image that no node has reported.
    var hasHealthCheck: Bool? {
        if spec.options.hasHealthProbe { return true }
        if let kind = container.healthcheck?.test?.first { return kind != "NONE" }
        return images.isEmpty ? nil : images.allSatisfy(\.hasHealthCheck)
    }

    var addsCapabilities: Bool {
        (container.capabilityAdd ?? []).contains { name in
            let name = name.uppercased()
            return !Self.defaultCapabilities.contains(name.hasPrefix("CAP_") ? String(name.dropFirst(4)) : name)
        }
    }

    func joins(_ network: String) -> Bool { spec.attachments.contains { $0.target == network } }

    func lacks(_ profile: SecurityProfile?) -> Bool {
        isPrivileged || ["unconfined", "disabled"].contains(profile?.mode ?? "") || profile?.profile == "unconfined"
    }

    /// Whether a system directory of the node, or a path in one, is mounted with or without write access.
    func mountsSystemPath(writable: Bool) -> Bool {
        hostPaths.contains { path, isWritable in
            isWritable == writable
                && (path == "/" || Self.systemDirectories.contains { path == $0 || path.hasPrefix($0 + "/") })
        }
    }

    /// A read-only mount does not restrict the use of a socket.
    var mountsSocket: Bool {
        hostPaths.contains { path, _ in
            Self.socketPaths.contains(path) || path.hasSuffix("/swarmd.sock") || path.hasSuffix("/run/swarmd")
        }
    }

    /// The sources of binds, including those made through the options of a local volume.
    private var hostPaths: [(path: String, isWritable: Bool)] {
        (container.mounts ?? []).compactMap { mount in
            let source = mount.type == "bind" ? mount.source : mount.volumeOptions?.driverConfig?.options?["device"]
            guard let source, source.hasPrefix("/"), !source.hasPrefix("//") || mount.type == "bind" else { return nil }
            return (ContainerPath.normalized(source), mount.readOnly != true)
        }
    }

    private static func isRoot(_ user: String) -> Bool {
        let name = user.prefix { $0 != ":" }
        return name.isEmpty || name == "root" || Int(name) == 0
    }
}
