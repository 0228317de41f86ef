import ContainerdAPI
import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Runtimes other than runc.
///
/// containerd stores the program with the container, so a container keeps it whatever becomes of the node's settings.
extension ContainerdRuntimeService {
    func runtime(for request: ContainerRequest) throws(SwarmError) -> NodeRuntimes.Runtime {
        let runtime: NodeRuntimes.Runtime = try configuration.runtimes.runtime(named: request.host.runtime)
        guard runtime.name != NodeRuntimes.runc, !runtime.isShim else { return runtime }
        if request.host.runtime == nil, runtime.name == NodeRuntimes.crun, configuration.crunLacksReadOnlyMounts,
            request.spec.mounts?.contains(where: { $0.readOnly == true }) == true
        {
            return try configuration.runtimes.runtime(named: NodeRuntimes.runc)
        }
        // Another containerd has a search path of its own.
        let isInstalled: Bool =
            runtime.target.hasPrefix("/")
            ? FileManager.default.isExecutableFile(atPath: runtime.target)
            : supervisor == nil || Program.find(runtime.target) != nil
        guard isInstalled else {
            // Nobody asked for crun, and it has been uninstalled since the daemon started.
            if request.host.runtime == nil, configuration.runtimes.chosenName == nil {
                return try configuration.runtimes.runtime(named: NodeRuntimes.runc)
            }
            throw SwarmError(
                .invalidArgument,
                "cannot use the runtime \(runtime.name): \(runtime.target) is not an executable on this node. Install "
                    + "it, or correct --add-runtime")
        }
        return runtime
    }

    /// Sets the shim of a new container, and for runc's shim the program that it runs.
    nonisolated func select(
        _ runtime: NodeRuntimes.Runtime, in request: inout Containerd_Services_Containers_V1_CreateContainerRequest
    ) throws {
        request.container.runtime.name = runtime.isShim ? runtime.target : "io.containerd.runc.v2"
        guard !runtime.isShim else { return }
        let options = Containerd_Services_Events_V1_RuncOptions.with {
            $0.root = configuration.runDirectory + "/runc"
            if runtime.name != NodeRuntimes.runc { $0.binaryName = runtime.target }
        }
        let encoded: [UInt8] = try options.serializedBytes()
        // containerd 1.6 wants bare type names, not SwiftProtobuf's prefixed ones.
        request.container.runtime.options.typeURL = "containerd.runc.v1.Options"
        request.container.runtime.options.value = Data(encoded)
    }

    /// Whether the host sees a sandbox in place of the container's processes, as with gVisor. Its root, its namespaces
    /// and its signals are then not the container's. Valid while the container has a process.
    package func isSandboxed(_ id: String) -> Bool { table[id].record?.runtime != nil && !runc.hasDirectory(for: id) }

    /// The root of a container that has the first process `pid`. A sandbox's has none of the container's mounts.
    func rootDirectory(of id: String, pid: Int) -> String {
        guard isSandboxed(id) else { return "/proc/\(pid)/root" }
        // The shim works in the bundle, where it has mounted the snapshot.
        return "/proc/\(ProcessTable.parent(of: pid_t(clamping: pid)) ?? 0)/cwd/rootfs"
    }
}
