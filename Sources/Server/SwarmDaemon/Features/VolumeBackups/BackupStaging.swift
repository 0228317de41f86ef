import ContainerdRuntime
import FoundationEssentials
import HostSystem
import SwarmCore
import SwarmModel
import VolumeEngines

/// One backup's copies of its volumes, from which restic reads while the tasks run again.
struct BackupStaging: Sendable {
    let directory: String

    /// No volume's name begins with a dot.
    private var marker: String { directory + "/.complete" }
    /// The copies are not synchronized to the disk, so they are good only until the machine restarts.
    private static var bootID: Data? { FileManager.default.contents(atPath: "/proc/sys/kernel/random/boot_id") }

    func path(of source: VolumeBackupRunner.Source) -> String { directory + "/" + source.name }

    /// Creates the directory, checks the room, and returns the volumes' size.
    func prepare(for sources: [VolumeBackupRunner.Source]) async throws(SwarmError) -> Int64 {
        try await BlockingWork.run { () throws(SwarmError) in
            try ResticFiles.makeDirectory(directory)
            try? FileManager.default.removeItem(atPath: marker)
            let needed: Int64 = sources.reduce(0) { $0 + (Self.size(of: $1.directory) ?? 0) }
            do throws(SwarmError) {
                try DiskSpace.require(max(needed - (Self.size(of: directory) ?? 0), 0), in: directory)
            } catch {
                throw SwarmError(
                    error.code,
                    "the modes pause and stop need room for a copy of the volume, and the mode command none",
                    cause: error.description, reason: error.reason)
            }
            return needed
        }
    }

    func markComplete() async throws(SwarmError) {
        try await BlockingWork.run { () throws(SwarmError) in
            try ResticFiles.write(String(decoding: Self.bootID ?? Data(), as: UTF8.self), to: marker)
        }
    }

    var isComplete: Bool {
        get async {
            (try? await BlockingWork.run { FileManager.default.contents(atPath: marker) == Self.bootID ?? Data() })
                == true
        }
    }

    /// Blocks. Nil if the tree is too large to measure in time.
    static func size(of path: String) -> Int64? { DiskSpace.used(by: path, timeout: .seconds(60)) }
}
