package import BuildPlanning
import ContainerdRuntime
import Glibc
import HostSystem
package import SwarmCore
import Synchronization

/// A build that the node has accepted. Its place in the queue and its files go when the last reference does.
package final class BuildJob: Sendable {
    package let options: BuildOptions
    package let owner: PoolOwner
    let id: String
    let folder: String
    /// The cgroup of its `RUN` steps.
    let controlGroup: String
    /// Set once the ignored files of an uploaded context are gone, which the Dockerfile may be among.
    let dockerfile = Mutex<String?>(nil)
    private let room: BuildRoom
    private let place: AsyncPool.Place

    var contextFolder: String { folder + "/context" }

    init(_ options: BuildOptions, _ settings: Builder.Settings, owner: PoolOwner, place: AsyncPool.Place) {
        (self.options, self.owner, self.place, room) = (options, owner, place, settings.room)
        // It names a network namespace too, so it has the form of a container's ID.
        id = (0..<64).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
        folder = settings.directory + "/jobs/" + id.prefix(16)
        controlGroup = settings.controlGroup + "/build-" + id.prefix(16)
    }

    deinit {
        Task { [folder, controlGroup, place] in
            try? await BlockingWork.run {
                Files.remove(folder)
                // runc removes the cgroup unless it was killed.
                for hierarchy in [""] + Files.names(in: "/sys/fs/cgroup") {
                    unsafe rmdir("/sys/fs/cgroup/\(hierarchy)/\(controlGroup)")
                }
            }
            place.release()
        }
    }

    /// Unpacks an uploaded context, which may be compressed with gzip. Returns warnings.
    package func receive(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [String] {
        try Files.makeFolder(contextFolder)
        unsafe chmod(contextFolder, 0o755)
        let extractor = ContextExtractor(root: contextFolder)
        var received: Int = 0
        for try await bytes in Inflate.ifCompressed(archive) {
            received += bytes.count
            try await room.checkUpload(after: received)
            try await BlockingWork.run { () throws(SwarmError) in try extractor.receive(bytes) }
        }
        try await BlockingWork.run { () throws(SwarmError) in try extractor.finish() }
        guard let name = extractor.renamed else { return [] }
        return ["names that are not UTF-8 are changed, and may replace each other: rename \(name.debugDescription)"]
    }
}
