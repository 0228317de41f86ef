import BuildPlanning
import ContainerdRuntime
import HostSystem
import SwarmCore

/// Makes room on the disk for builds.
struct BuildRoom: Sendable {
    /// An upload up to this size may use the reserve, so that an unchanged stack can always be deployed again.
    private static let smallContextBytes: Int = 1 << 20

    let directory: String
    let reclaimer: DiskReclaimer

    /// The upload waits while space is freed.
    func checkUpload(after bytes: Int) async throws(SwarmError) {
        func isShort() -> Bool { FreeSpace(at: directory).map { $0.has($0.reserve) } == false }
        guard bytes > Self.smallContextBytes, isShort() else { return }
        await reclaimer.run(in: directory) { $0.has($0.recoveryMark) }
        guard isShort() else { return }
        throw SwarmError(
            .resourceExhausted,
            "no space left on device: the build's context does not fit on the node's disk. List what the build does "
                + "not need in .dockerignore, or free some space there", reason: .diskFull)
    }

    /// A build that the reserve has stopped runs once more if it then has more room. Only now can its own cache go.
    func run(
        _ job: BuildJob, images: BuildImageStore, on node: any BuildNode,
        _ attempt: @Sendable () async throws -> BuiltImage
    ) async throws -> BuiltImage {
        let disks: [String] = [directory, images.directory]
        let before: [TreeSize] = disks.map { FreeSpace(at: $0)?.free ?? TreeSize() }
        do { return try await attempt() } catch let error as SwarmError where error.reason == .diskFull {
            await clean(job, disks)
            let hasMore: Bool = zip(disks.compactMap(FreeSpace.init), before).contains {
                $0.free.bytes > $1.bytes + $0.reserve.bytes / 10 || $0.free.inodes > $1.inodes + $0.reserve.inodes / 10
            }
            guard hasMore else { throw error }
        }
        try await node.report("The disk ran low. Space was freed, and the build starts again\n")
        do { return try await attempt() } catch let error as SwarmError where error.reason == .diskFull {
            await clean(job, disks)
            throw error
        }
    }

    private func clean(_ job: BuildJob, _ disks: [String]) async {
        try? await BlockingWork.run {
            for path in Files.names(in: job.folder).map({ job.folder + "/" + $0 })
            where path != job.contextFolder || job.options.remote != nil { Files.remove(path) }
        }
        for disk in disks { await reclaimer.run(in: disk, through: .taskLogs) { _ in false } }
    }
}
