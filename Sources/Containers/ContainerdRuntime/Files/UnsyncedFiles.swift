import Glibc
import SwarmCore

/// What a copy into a container has written, until it is on the disk. A copy can reach several file systems.
struct UnsyncedFiles: Sendable {
    /// For more entries, the file systems are synced as a whole.
    private static let entriesMax = 64

    private var entries: [(name: FileName, folder: OpenDirectory)] = []
    private var fileSystems: [dev_t: OpenDirectory] = [:]
    private var ignored: dev_t?

    /// Files on the file system of `temporary` need not survive a reboot.
    init(except temporary: String?) {
        var status = stat()
        if let temporary, unsafe stat(temporary, &status) == 0 { ignored = status.st_dev }
    }

    mutating func add(_ name: String, in folder: OpenDirectory) {
        var status = stat()
        guard unsafe fstat(folder.descriptor, &status) == 0, status.st_dev != ignored else { return }
        fileSystems[status.st_dev] = folder
        if entries.count <= Self.entriesMax { entries.append((FileName(name), folder)) }
    }

    func sync() async throws(SwarmError) {
        guard !entries.isEmpty else { return }
        try await BlockingWork.run { () throws(SwarmError) in
            do throws(FileError) {
                guard entries.count <= Self.entriesMax else {
                    for folder in fileSystems.values { try DiskSync.fileSystem(of: folder) }
                    return
                }
                for (name, folder) in entries { try Self.sync(name, in: folder) }
            } catch { throw SwarmError(unsynced: error) }
        }
    }

    private static func sync(_ name: FileName, in folder: OpenDirectory) throws(FileError) {
        do throws(FileError) {
            if let status = try folder.status(of: name) { try DiskSync.sync(name, status, in: folder) }
            try DiskSync.sync(folder)
        } catch {
            // The container may have removed the file, and a server may refuse to open it for root.
            guard [ENOENT, ELOOP, EACCES].contains(error.number) else { throw error }
        }
    }
}
