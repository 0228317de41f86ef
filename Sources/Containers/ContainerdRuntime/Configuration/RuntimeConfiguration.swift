import HostSystem
package import LogDrivers
package import RegistryClient
package import SwarmModel

/// Where the runtime keeps things, and under which names.
package struct RuntimeConfiguration: Sendable {
    package var dataDirectory: String
    package var runDirectory: String
    /// A containerd that is there already; nil starts one of our own.
    package var containerdSocket: String?
    /// Containers' cgroup on every hierarchy, such as `/swarm`.
    package var cgroupParent: String
    package var registries = RegistrySettings()
    package var runtimes = NodeRuntimes()
    /// As it was found at the start.
    var crun: CrunFitness = .full
    /// Where containerd, its shim and runc are looked for.
    var programDirectories: [String] = Program.systemDirectories
    /// Where CDI files are. A later directory overrides an earlier one.
    package var cdiDirectories: [String] = []
    /// Nil leaves binds of Docker's paths as they are.
    package var dockerPaths: DockerPaths?
    /// Nil refuses the binds of tasks that have `api.role`.
    package var serviceSockets: (any ServiceSocketProvider)?
    /// For the `health.*` options. With nil, such checks have no result.
    package var prober: (any NetworkProbing)?
    /// A pump that its owner stops. With nil, the runtime has its own.
    package var pump: LogPump?
    package var logArchive = LogArchiveLimits()

    package init(
        dataDirectory: String, runDirectory: String, containerdSocket: String? = nil,
        cgroupParent: String = "/swarm"
    ) {
        (self.dataDirectory, self.runDirectory) = (dataDirectory, runDirectory)
        (self.containerdSocket, self.cgroupParent) = (containerdSocket, cgroupParent)
    }
}
