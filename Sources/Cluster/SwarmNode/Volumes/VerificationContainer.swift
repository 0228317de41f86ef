import Dispatching
package import Ports
package import SwarmCore
package import SwarmModel

/// The container of a verification: a service's task, without any way to its network, its data or the node's devices.
package struct VerificationContainer {
    /// Its value is the operation's ID.
    package static let label: String = "com.swarmd.verification"

    /// The restored directories, by volume.
    package var directories: [String: String] = [:]
    /// The directory with a restored dump.
    package var dumpDirectory: String?
    private let subject: VerificationSubject
    private let inspect: (String) -> Path?

    /// What a path of the node leads to.
    package enum Path {
        /// With all links resolved.
        case file(String), directory(String)
    }

    /// `inspect` returns nil for anything but a regular file or a directory.
    package init(_ subject: VerificationSubject, inspect: @escaping (String) -> Path?) {
        (self.subject, self.inspect) = (subject, inspect)
    }

    package func request(id: String, hostname: String) throws(SwarmError) -> ContainerRequest {
        let task: SwarmTask = subject.task
        let template = TaskTemplate(task, hostname: hostname)
        var spec: ContainerSpec = try template.expand(task.spec.containerSpec ?? ContainerSpec())
        var mounts: [Mount] = []
        for mount in spec.mounts ?? [] { if let own = try replacement(for: mount) { mounts.append(own) } }
        if let dumpDirectory {
            mounts.removeAll { $0.mountPoint == VolumeVerification.dumpDirectory }
            mounts.append(Mount(type: "bind", source: dumpDirectory, target: VolumeVerification.dumpDirectory))
        }
        // If the node runs out of memory, this goes before the service that it checks.
        (spec.mounts, spec.labels, spec.oomScoreAdj) = (mounts, nil, 1000)
        spec.sysctls = spec.sysctls?.filter {
            !$0.key.hasPrefix("net.") || !$0.key.split(separator: ".").contains("conf")
        }
        // Only the verification's own timeout ends the wait.
        var health: HealthConfig = spec.healthcheck ?? HealthConfig()
        (health.interval, health.startInterval, health.retries) = (1_000_000_000, 1_000_000_000, 1_000_000)
        spec.healthcheck = health
        if task.isRestricted == true {
            spec.privileges = spec.privileges ?? Privileges()
            spec.privileges?.noNewPrivileges = true
        }
        var request = ContainerRequest(
            id: id, name: "swarmd-verify-" + task.id, image: spec.image ?? "", spec: spec,
            limits: task.spec.resources?.limits, labels: [Self.label: task.id], network: .none)
        var host = HostSettings()
        (host.runtime, host.sharedMemoryBytes) = (task.options.containerRuntime, task.options.containerShmSize)
        (request.taskHost, request.imageRule) = (host, task.imageRule)
        request.healthProbe = HealthProbe(task.options, addresses: [])
        request.hosts = ["127.0.0.1 " + (spec.hostname ?? String(id.prefix(12)))]
        request.files = try TaskFiles(secrets: subject.secrets, configs: subject.configs).files(of: spec, template)
        try request.setSecretVariables(of: task)
        return request
    }

    /// Whatever was not restored is empty, as after the node's loss. Only settings are taken from the node.
    private func replacement(for mount: Mount) throws(SwarmError) -> Mount? {
        let (source, empty): (String, Mount) = (mount.source ?? "", Mount(type: "volume", target: mount.target))
        if mount.type == "tmpfs" { return mount }
        if mount.type == "bind" {
            let readOnly = Mount(type: "bind", source: source, target: mount.target, readOnly: true)
            // Sockets can be used through a read-only mount too.
            let leadsToHost: Bool = WritableStorage(Mount(type: "bind", source: source)) == nil
            return switch inspect(source) {
            case .file: readOnly
            case .directory: mount.readOnly == true && !leadsToHost ? readOnly : empty
            case nil: nil
            }
        }
        guard let directory = directories[source], case .directory(let root)? = inspect(directory) else { return empty }
        let part: String = mount.volumeOptions?.subpath ?? ""
        switch inspect(root + "/" + part) {
        case .file(let path)?, .directory(let path)?:
            guard (path + "/").hasPrefix(root + "/") else { break }
            return Mount(type: "bind", source: path, target: mount.target, readOnly: mount.readOnly)
        case nil: break
        }
        throw SwarmError(.failedPrecondition, "the snapshot of volume \(source) lacks the subpath \(part)")
    }
}
