import FoundationEssentials

/// Reads a container's state from runc's files and the kernel, for when containerd or the shim cannot tell.
struct RuncState: Sendable {
    private struct File: Decodable {
        var pid: Int

        enum CodingKeys: String, CodingKey { case pid = "init_process_pid" }
    }

    /// runc's root directory for our containerd namespace.
    let directory: String

    /// The container's first process, if it is alive.
    func process(of id: String) -> ContainerProcess? {
        guard let bytes = FileManager.default.contents(atPath: "\(directory)/\(id)/state.json"),
            let file = try? JSONDecoder().decode(File.self, from: bytes)
        else { return nil }
        let process: ContainerProcess = ContainerProcess(pid: file.pid, containerID: id)
        return process.isAlive ? process : nil
    }

    /// Nil if no live process was found, which alone does not prove an exit.
    func state(of id: String) -> ContainerEntry.State? {
        guard let pid = process(of: id)?.pid else { return nil }
        // The process waits on this FIFO until it is started.
        if FileManager.default.fileExists(atPath: "\(directory)/\(id)/exec.fifo") { return .created }
        return ControlGroup(process: pid)?.isFrozen == true ? .paused(pid: pid) : .running(pid: pid)
    }
}
