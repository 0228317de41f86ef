import ContainerdRuntime
import FoundationEssentials
import HostSystem
import SwarmCore
import SwarmModel
import VolumeEngines

/// One backup's copies of its volumes, from which restic reads while the tasks run again.
struct BackupStaging: Sendable {
    /// With smaller files on average, comparing them takes less time than cloning them.
    private static let smallestClonedAverage: Int64 = 32 << 10
    /// A generous estimate of what a clone needs for each file.
    private static let bytesPerClone: Int64 = 4 << 10

    let directory: String
    let sources: [VolumeBackupRunner.Source]
    let operation: VolumeOperation
    let room: VolumeRoom
    let progress: VolumeBackupRunner.Progress
    /// The copies are not synchronized to the disk, so they are good only in this boot.
    let boot: String

    /// No volume's name begins with a dot.
    private var marker: String { directory + "/.complete" }
    private func cloneMarker(of source: VolumeBackupRunner.Source) -> String { directory + "/.cloned/" + source.name }

    func path(of source: VolumeBackupRunner.Source) -> String { directory + "/" + source.name }

    /// The sizes of the volumes. One that is too large to measure in time counts as empty, and the budget's watch
    /// applies.
    func measure() async throws(SwarmError) -> [TreeSize] {
        try await BlockingWork.run { sources.map { TreeSize.of($0.directory) ?? TreeSize() } }
    }

    /// Copies while the tasks run, and makes sure that the final pass has its room.
    func firstPass(_ sizes: [TreeSize]) async throws(SwarmError) {
        try await BlockingWork.run { () throws(SwarmError) in
            try ResticFiles.makeDirectory(directory + "/.cloned")
            try? FileManager.default.removeItem(atPath: marker)
        }
        for (source, size) in zip(sources, sizes) where size.largestFile > 0 {
            guard size.bytes / max(size.inodes, 1) >= Self.smallestClonedAverage,
                !FileManager.default.fileExists(atPath: path(of: source)),
                await Reflinks.canClone(source.directory, to: path(of: source))
            else { continue }
            try ResticFiles.write("", to: cloneMarker(of: source))
        }
        try await reserve(sizes)
        let rsync: Rsync = try await room.rsync(into: directory, for: operation)
        for (source, size) in zip(sources, sizes) where !isCloned(source) {
            try await rsync.copy(source.directory, to: path(of: source), .first, bytes: size.bytes, progress: progress)
        }
        try await reserve(measure())
    }

    /// Does all that the writers need not wait for, and returns the rest of one attempt at the final pass.
    func prepareFinalPass(showing activity: String) async throws(SwarmError) -> FinalPass.Work {
        try await BlockingWork.run {
            for source in sources where isCloned(source) { ResticFiles.remove(path(of: source)) }
        }
        let rsync: Rsync = try await room.rsync(into: directory, for: operation)
        return { () throws(SwarmError) in
            progress(VolumeProgress(activity))
            for source in sources {
                if isCloned(source) {
                    try await Reflinks.clone(source.directory, to: path(of: source))
                } else {
                    try await rsync.copy(source.directory, to: path(of: source), .final) {
                        progress(VolumeProgress(activity, bytes: $0.bytes, totalBytes: $0.totalBytes))
                    }
                }
            }
        }
    }

    func markComplete() async throws(SwarmError) {
        try await BlockingWork.run { () throws(SwarmError) in
            try ResticFiles.write(boot, to: marker)
        }
    }

    var isComplete: Bool {
        get async {
            (try? await BlockingWork.run { FileManager.default.contents(atPath: marker) == Data(boot.utf8) })
                == true
        }
    }

    private func isCloned(_ source: VolumeBackupRunner.Source) -> Bool {
        FileManager.default.fileExists(atPath: cloneMarker(of: source))
    }

    private func reserve(_ sizes: [TreeSize]) async throws(SwarmError) {
        let needs: [TreeSize] = zip(sources, sizes).map { source, size in
            isCloned(source) ? TreeSize(bytes: size.inodes * Self.bytesPerClone, inodes: size.inodes) : size
        }
        do {
            try await room.reserveCopy(of: needs.reduce(TreeSize(), +), in: directory, for: operation, progress)
        } catch {
            guard error.reason == .diskFull else { throw error }
            throw SwarmError(
                error.code,
                "the modes pause and stop need room for a copy of the volume, unless you set backup.staging=false or "
                    + "give --no-staging", cause: error.description, reason: error.reason)
        }
    }
}
