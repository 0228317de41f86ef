import Ports
import SwarmCore
import SwarmNode
import Synchronization

/// The file of `persist.file` in one container.
struct TaskFile: Sendable {
    let runtime: any NodeRuntime
    let containerID: String
    let path: String

    /// Nil if the file does not exist.
    func stamp() async throws(SwarmError) -> SaveSchedule.Stamp? {
        let status: PathStatus
        do throws(SwarmError) { status = try await runtime.pathStatus(containerID, path) } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
        guard status.kind == .file else { throw PersistedFile.notRegular }
        guard status.size <= PersistedFile.maximumBytes else { throw PersistedFile.tooLarge }
        return SaveSchedule.Stamp(sizeBytes: status.size, mode: status.permissions, modified: status.modified)
    }

    /// Nil if the file has changed since it had this stamp.
    func read(ifStill expected: SaveSchedule.Stamp) async throws(SwarmError) -> PersistedFile? {
        let archive: Mutex<[UInt8]> = Mutex([])
        try await runtime.readArchive(containerID, path) { piece in
            try archive.withLock { bytes in
                guard bytes.count + piece.count <= PersistedFile.maximumArchiveBytes else {
                    throw PersistedFile.tooLarge
                }
                bytes += piece
            }
        }
        guard try await stamp() == expected else { return nil }
        return try PersistedFile(archive: archive.withLock { $0 })
    }

    func write(_ file: PersistedFile, at time: Timestamp) async throws(SwarmError) {
        let bytes: [UInt8] = try file.archive(at: path, modified: time)
        let archive: AsyncThrowingStream<[UInt8], any Error> = AsyncThrowingStream { stream in
            stream.yield(bytes)
            stream.finish()
        }
        try await runtime.writeArchive(containerID, "/", options: ArchiveOptions(keepsKinds: true), archive)
    }
}
