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
    private let room: BuildRoom
    private let place: AsyncPool.Place
    private let inputs: Mutex<(dockerfile: String?, secrets: BuildSecrets, hasFinalContext: Bool)>

    /// Replaces the file in the context.
    package var dockerfile: String? {
        get { inputs.withLock { $0.dockerfile } }
        set { inputs.withLock { $0.dockerfile = newValue } }
    }
    package var secrets: BuildSecrets {
        get { inputs.withLock { $0.secrets } }
        set { inputs.withLock { $0.secrets = newValue } }
    }
    /// Whether the client's files are here, without the ignored ones. The Dockerfile may have been among those.
    var hasFinalContext: Bool {
        get { inputs.withLock { $0.hasFinalContext } }
        set { inputs.withLock { $0.hasFinalContext = newValue } }
    }
    var contextFolder: String { folder + "/context" }

    init(_ options: BuildOptions, _ settings: Builder.Settings, owner: PoolOwner, place: AsyncPool.Place) {
        (self.options, self.owner, self.place, room) = (options, owner, place, settings.room)
        inputs = Mutex((nil, options.secrets, false))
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

    func makeContextFolder() throws(SwarmError) {
        try Files.makeFolder(contextFolder)
        unsafe chmod(contextFolder, 0o755)
    }

    /// Unpacks an uploaded context, which may be compressed. Returns warnings.
    package func receive(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [String] {
        try await extract { extractor in
            let progress = BlockingReader<Int>(archive) { pipe in
                let plain = pipe.paced(try Compression.remove(from: pipe.read))
                try extractor.unpack(plain, progress: pipe.write)
            }
            while let bytes = try await progress.next() { try await room.checkUpload(after: bytes) }
        }
    }

    /// Writes a context that `send` passes on as single files. Returns warnings.
    package func receiveFiles(
        from send: (_ write: @escaping @Sendable ([ContextEvent]) async throws -> Void) async throws -> Void
    ) async throws -> [String] {
        try await extract { extractor in
            try await send { [room] events in
                try await room.checkUpload(after: extractor.receivedBytes)
                try await BlockingWork.run { () throws(SwarmError) in try extractor.receive(events) }
            }
        }
    }

    private func extract(_ fill: (ContextExtractor) async throws -> Void) async throws -> [String] {
        try makeContextFolder()
        let extractor = ContextExtractor(root: contextFolder, controlFiles: ControlFile.names(for: options))
        try await fill(extractor)
        try await BlockingWork.run { extractor.finish() }
        guard let name = extractor.renamed else { return [] }
        return ["names that are not UTF-8 are changed, and may replace each other: rename \(name.debugDescription)"]
    }
}
