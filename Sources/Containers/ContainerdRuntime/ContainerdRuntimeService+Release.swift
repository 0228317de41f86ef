import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import Logging
import SwarmCore
import SwiftProtobuf

/// Freeing what containers hold that run no more, and what tasks hold that were never finished.
extension ContainerdRuntimeService {
    /// Deletes the tasks of ended containers in containerd: each holds a shim process, a mount and a control group,
    /// which nobody needs once the exit is written down. The container's record, log and snapshot stay.
    ///
    /// One after another, so that a thousand exits at once do not keep containerd from what matters more.
    func releaseEndedTasks() {
        guard !isReleasing, table.withEndedTask.contains(where: { isReleasable($0) }) else { return }
        isReleasing = true
        Task {
            // Each once: what fails waits for the next beat.
            var tried: Set<String> = []
            while let id = self.table.withEndedTask.subtracting(tried).sorted().first(where: self.isReleasable) {
                tried.insert(id)
                await self.releaseTask(of: id)
            }
            self.isReleasing = false
        }
    }

    /// Not while somebody still asks containerd about the task or one of its processes.
    private func isReleasable(_ id: String) -> Bool { table[id].isEndedTaskIdle && !execs.isRunning(in: id) }

    func releaseTask(of id: String) async {
        if table[id].endedTask == .holdsUnsavedExit {
            do throws(SwarmError) { try saveRecord(of: id) } catch { return }
            table[id].exitSaved()
        }
        table[id].operations.deletions += 1
        defer { table[id].operations.deletions -= 1 }
        if await deleteTask(of: id) { table[id].taskDeleted() }
        unmountPluginVolumes()
    }

    /// Ends the shims that containerd has forgotten.
    ///
    /// When swarmd is killed, containerd gives up the tasks it was creating for it and cleans up after them, but their
    /// shims stay, as children of init, and nothing in containerd ever names them again.
    func endOrphanedShims() async {
        guard let socket = FileIdentity(supervisor?.socket ?? configuration.containerdSocket ?? "") else {
            return
        }
        // In this order: a task that is made or deleted meanwhile is either in containerd's answer or left alone.
        let underWay = Set(table.identifiers { $0.isCreating || $0.isDeleting })
        let suspects = ShimProcess.all().filter {
            $0.namespace == client.namespace && mayBeOrphan($0.id) && !underWay.contains($0.id)
                && $0.containerd == socket
        }
        guard !suspects.isEmpty, let known = try? await processes() else { return }
        for shim in suspects where known[shim.id] == nil && mayBeOrphan(shim.id) {
            logger.info(
                "stopping an orphaned containerd shim",
                metadata: ["container.id": "\(shim.id)", "process.id": "\(shim.pid)"])
            shim.end()
            // Its control groups, for a start.
            hasLeftovers = true
        }
    }

    private func mayBeOrphan(_ id: String) -> Bool { Self.isContainerIdentifier(id) && table[id].needsNoShim }
}
