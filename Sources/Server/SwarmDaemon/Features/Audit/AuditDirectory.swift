import ClusterSecurity
import Events
import FoundationEssentials
import Glibc
import HostSystem
import SwarmCore

/// The audit log's files. Only root can read them.
struct AuditDirectory: AuditFiles {
    /// What `state.json` holds.
    struct State: Codable, Equatable {
        /// The swarm that the records are of.
        var swarmID: String?
        /// Nil while the node is in no swarm. A locked manager knows its ID from here.
        var nodeID: String?
        var removed = AuditCoverage()
    }

    let path: String

    private var statePath: String { path + "/state.json" }

    func names() -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }

    func read(_ name: String, from offset: Int) -> [UInt8] {
        let file = unsafe open(path + "/" + name, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: max(0, lseek(file, 0, SEEK_END) - offset))
        let count = unsafe bytes.withUnsafeMutableBytes { unsafe pread(file, $0.baseAddress, $0.count, offset) }
        bytes.removeLast(bytes.count - max(0, count))
        return bytes
    }

    func append(_ bytes: [UInt8], to name: String, at offset: Int) throws(SwarmError) {
        if offset == 0 { try StateDirectory.make(path) }
        let file = unsafe open(path + "/" + name, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        if file < 0, errno == ENOENT, offset > 0 {
            // Somebody has removed the directory.
            try StateDirectory.make(path)
        }
        guard file >= 0 else { throw failure(name) }
        defer { close(file) }
        guard Posix.writeAll(bytes, to: file, at: offset) else {
            let error = failure(name)
            _ = ftruncate(file, offset)
            throw error
        }
    }

    func remove(_ name: String) { _ = unsafe unlink(path + "/" + name) }

    func sync(_ name: String) {
        let file = unsafe open(path + "/" + name, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        _ = fdatasync(file)
        close(file)
    }

    /// Without the file, peers may send old records once more. Nothing is lost.
    func loadState() -> State {
        FileManager.default.contents(atPath: statePath).flatMap { try? JSONDecoder().decode(State.self, from: $0) }
            ?? State()
    }

    func save(_ state: State) throws(SwarmError) {
        try StateDirectory.make(path)
        try ProtectedFile.replace(statePath, with: ClusterCall.encode(state))
    }

    /// Moves the directory to `audit.previous`, in place of an earlier one. If that fails, the records are removed:
    /// they must not reach another swarm.
    func setAside() {
        let previous = path + ".previous"
        try? FileManager.default.removeItem(atPath: previous)
        if unsafe rename(path, previous) != 0 { for name in names() { remove(name) } }
    }

    private func failure(_ name: String) -> SwarmError {
        let reason = unsafe strerror(errno).map { unsafe String(cString: $0) } ?? "unknown error"
        return SwarmError(.unavailable, "cannot write \(path)/\(name): \(reason)")
    }
}
