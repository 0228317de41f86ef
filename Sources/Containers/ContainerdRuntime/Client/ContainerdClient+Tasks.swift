import ContainerdAPI
import GRPCCore
import SwarmCore
import SwiftProtobuf

extension ContainerdClient {
    /// The mounts of a container's root file system.
    func snapshotMounts(of id: String) async throws(SwarmError) -> [Containerd_Types_Mount] {
        try await containerd("Snapshots.Mounts") {
            try await snapshots.mounts(
                .with { ($0.snapshotter, $0.key) = (ImageService.snapshotter, id) }, options: Self.quick
            ).mounts
        }
    }

    /// The identifier of the process of a task that has been created.
    func waitingProcess(of id: String) async throws(SwarmError) -> UInt32 {
        let process = try await containerd("Tasks.Get") {
            try await tasks.get(.with { $0.containerID = id }, options: Self.quick).process
        }
        guard process.pid > 0, process.status != .stopped else {
            throw SwarmError(.failedPrecondition, "the process of container \(id) has exited")
        }
        return process.pid
    }

    /// Kills all of a task's processes and waits for it. A failure is ignored: deleting the task then fails too.
    func killTask(_ id: String) async {
        try? await containerdOnce("Tasks.Kill") {
            _ = try await tasks.kill(.with { ($0.containerID, $0.signal, $0.all) = (id, 9, true) }, options: Self.slow)
            _ = try await tasks.wait(.with { $0.containerID = id }, options: Self.slow)
        }
    }

    /// Does nothing if the process has exited.
    func signalExec(_ execID: String, in id: String, _ signal: Int32) async {
        try? await containerd("Tasks.Kill") {
            _ = try await tasks.kill(
                .with { ($0.containerID, $0.execID, $0.signal) = (id, execID, UInt32(signal)) }, options: Self.quick)
        }
    }

    /// A failure is ignored: the exec never existed, or goes with its container.
    func deleteExec(_ execID: String, in id: String) async {
        try? await containerdOnce("Tasks.DeleteProcess") {
            _ = try await tasks.deleteProcess(.with { ($0.containerID, $0.execID) = (id, execID) }, options: Self.quick)
        }
    }

    func resizeTerminal(of id: String, execID: String = "", width: Int, height: Int) async throws(SwarmError) {
        try await containerd("Tasks.ResizePty") {
            _ = try await tasks.resizePty(
                .with {
                    ($0.containerID, $0.execID) = (id, execID)
                    ($0.width, $0.height) = (UInt32(clamping: width), UInt32(clamping: height))
                }, options: Self.quick)
        }
    }

    /// Closes the shim's own writing end of standard input. This fails, harmlessly, if the process has exited.
    func closeInput(of id: String, execID: String = "") async {
        try? await containerd("Tasks.CloseIO") {
            _ = try await tasks.closeIO(
                .with { ($0.containerID, $0.execID, $0.stdin) = (id, execID, true) }, options: Self.quick)
        }
    }
}
