import FoundationEssentials
import Glibc
import HostSystem
import Ports
import SwarmCore

/// Processes, memory and networks that standalone containers have in common.
///
/// A container's specification is made once, its partner's process anew at each start. So the specification names a
/// place of ours, to which the partner's namespaces are bound for as long as runc needs to enter them.
struct SharedNamespaces: Sendable {
    let directory: String

    private func directory(of id: String) -> String { directory + "/" + id }

    /// The namespaces that it has of other containers, as /proc names them.
    private static func borrowed(_ record: ContainerRecord) -> [(type: String, partner: String)] {
        guard let standalone = record.standalone, let host = standalone.host else { return [] }
        let modes = [("net", standalone.networkMode), ("pid", host.pidMode), ("ipc", host.ipcMode)]
        return modes.compactMap { type, mode in HostSettings.partner(mode).map { (type: type, partner: $0) } }
    }

    func prepare(
        _ record: ContainerRecord, partners table: ContainerTable, isSandboxed: (String) -> Bool
    ) throws(SwarmError) {
        if let host = record.standalone?.host, host.ipcMode == "shareable" {
            try makeSharedMemory(of: record.id, host)
        }
        for (type, partner) in Self.borrowed(record) {
            let what = type == "net" ? "network" : type.uppercased()
            guard case .running(let pid) = table[partner].state else {
                throw SwarmError(.conflict, "cannot join \(what) of a non running container: \(partner)")
            }
            guard !isSandboxed(partner) else {
                throw SwarmError(.conflict, "cannot join \(what) of container \(partner): it runs in a sandbox")
            }
            if type == "ipc", table[partner].record?.standalone?.host?.ipcMode != "shareable" {
                throw SwarmError(
                    .conflict,
                    "cannot join IPC of container \(partner): non-shareable IPC (hint: use IpcMode:shareable for the "
                        + "donor container)")
            }
            let place = directory(of: record.id) + "/" + type
            try Directory.make(directory(of: record.id))
            MountTable.clear(place)
            guard FileManager.default.createFile(atPath: place, contents: nil),
                unsafe mount("/proc/\(pid)/ns/\(type)", place, "", UInt(MS_BIND), nil) == 0
            else {
                throw SwarmError(
                    .internal, "cannot join \(what) of container \(partner): \(SystemError(errno))")
            }
        }
    }

    /// The process is in them, or will never be.
    func release(_ record: ContainerRecord) {
        for (type, _) in Self.borrowed(record) { MountTable.clear(directory(of: record.id) + "/" + type) }
    }

    /// Kept until the container is removed, as Docker's.
    private func makeSharedMemory(of id: String, _ host: HostSettings) throws(SwarmError) {
        let place = directory(of: id) + "/shm"
        try Directory.make(place)
        guard !MountTable.contains(place) else { return }
        let size = host.sharedMemoryBytes > 0 ? host.sharedMemoryBytes : HostSettings.sharedMemoryBytesDefault
        let flags = UInt(MS_NOSUID | MS_NODEV | MS_NOEXEC)
        guard unsafe mount("shm", place, "tmpfs", flags, "mode=1777,size=\(size)") == 0 else {
            throw SwarmError(.internal, "cannot mount \(place): \(SystemError(errno))")
        }
    }

    func remove(_ id: String) {
        let folder = directory(of: id)
        guard FileManager.default.fileExists(atPath: folder) else { return }
        for name in ["shm", "pid", "ipc", "net"] { MountTable.clear(folder + "/" + name) }
        // Only what is bare: a mount that stays would be emptied.
        for name in ["pid", "ipc", "net"] { unsafe unlink(folder + "/" + name) }
        unsafe rmdir(folder + "/shm")
        unsafe rmdir(folder)
    }
}
