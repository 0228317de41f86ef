import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore
import SwarmModel

/// Runtimes other than runc.
extension ContainerdRuntimeService {
    func runtime(for request: ContainerRequest) async throws(SwarmError) -> NodeRuntimes.Runtime {
        await programs.settle()
        let runtime: NodeRuntimes.Runtime = try configuration.runtime(
            named: request.host.runtime, crun: await programs.crun,
            hasReadOnlyMount: request.spec.mounts?.contains { $0.readOnly == true } == true)
        guard runtime.name != NodeRuntimes.runc, !runtime.isShim else { return runtime }
        // Another containerd has a search path of its own.
        let isInstalled: Bool =
            runtime.target.hasPrefix("/")
            ? FileManager.default.isExecutableFile(atPath: runtime.target)
            : supervisor == nil || Program.find(runtime.target) != nil
        guard isInstalled else {
            throw SwarmError(
                .invalidArgument,
                "cannot use the runtime \(runtime.name): \(runtime.target) is not an executable on this node. Install "
                    + "it, or correct --add-runtime")
        }
        return runtime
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
