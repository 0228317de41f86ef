import FoundationEssentials
import SwarmCore

/// Reads a container's state from runc's files and the kernel, for when containerd or the shim cannot tell.
///
/// Other runtimes have files of their own design, so for them the ID of the first process is noted here.
struct RuncState: Sendable {
    private struct File: Decodable {
        var pid: Int

        enum CodingKeys: String, CodingKey { case pid = "init_process_pid" }
    }

    /// runc's root directory for our containerd namespace.
    let directory: String
    /// Has a directory for each container, which goes with it.
    let notes: String

    func note(pid: UInt32, of id: String) throws(SwarmError) {
        try Directory.make("\(notes)/\(id)")
        try ProtectedRecord.write(Data("\(pid)".utf8), to: "\(notes)/\(id)/pid")
    }

    /// True for runc and the runtimes that work like it, such as crun.
    func hasDirectory(for id: String) -> Bool { FileManager.default.fileExists(atPath: "\(directory)/\(id)") }

    /// The container's first process, if it is alive.
    func process(of id: String) -> ContainerProcess? {
        guard let pid = file(of: id)?.pid ?? TextFile.read("\(notes)/\(id)/pid").flatMap({ Int($0) }) else {
            return nil
        }
        let process: ContainerProcess = ContainerProcess(pid: pid, containerID: id)
        return process.isAlive ? process : nil
    }

    /// Nil if no live process was found, which alone does not prove an exit.
    func state(of record: ContainerRecord) -> ContainerEntry.State? {
        state(of: record.id, wasStarted: record.startedAt != nil)
    }

    /// `wasStarted` decides where the runtime's files do not.
    func state(of id: String, wasStarted: Bool) -> ContainerEntry.State? {
        guard let pid = process(of: id)?.pid else { return nil }
        // The process waits on this FIFO until it is started.
        if FileManager.default.fileExists(atPath: "\(directory)/\(id)/exec.fifo") { return .created }
        let isCrun: Bool = FileManager.default.fileExists(atPath: "\(directory)/\(id)/status")
        guard wasStarted || isCrun || file(of: id) != nil else { return .created }
        return ControlGroup(process: pid)?.isFrozen == true ? .paused(pid: pid) : .running(pid: pid)
    }

    private func file(of id: String) -> File? {
        FileManager.default.contents(atPath: "\(directory)/\(id)/state.json").flatMap {
            try? JSONDecoder().decode(File.self, from: $0)
        }
    }
}
