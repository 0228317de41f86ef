import Glibc
import HostSystem
package import SwarmCore
import SwarmModel

extension ResticRepository {
    /// Makes `directory` the saved volume's root. It appears only once it is verified.
    ///
    /// It must not exist, and no task may reach its parent. `reserve` gets the bytes that it needs.
    package func restore(
        _ snapshot: ResticSnapshot, into directory: String,
        reserve: (Int64) async throws(SwarmError) -> Void, progress: @escaping Progress
    ) async throws(SwarmError) {
        guard let volume = snapshot.volume, !["", ".", ".."].contains(volume), !volume.contains("/") else {
            throw SwarmError(.invalidArgument, "snapshot \(snapshot.id.prefix(8)) is not of a volume")
        }
        let scratch: String = directory + ".restic"
        let result: Result<Void, SwarmError>
        do throws(SwarmError) {
            try await extract(snapshot, to: scratch, reserve, progress)
            result = await onOwnThread {
                Result { () throws(SwarmError) in try Self.finish(volume, in: scratch, as: directory, snapshot) }
            }
        } catch { result = .failure(error) }
        _ = await onOwnThread { ResticFiles.remove(scratch) }
        try result.get()
    }

    private func extract(
        _ snapshot: ResticSnapshot, to scratch: String, _ reserve: (Int64) async throws(SwarmError) -> Void,
        _ progress: @escaping Progress
    )
        async throws(SwarmError)
    {
        let keepsHoles: Bool = await output(of: ["restore", "--help"]).contains("--sparse")
        var size: Int64? = keepsHoles ? snapshot.bytes : nil
        if size == nil {
            let stats = ResticRun(self, ["stats", "--json", "--no-lock", "--mode=restore-size", snapshot.id])
            size = try await run(stats)?["total_size"]?.integer
        }
        try await onOwnThread {
            Result { () throws(SwarmError) in
                ResticFiles.remove(scratch)
                try ResticFiles.makeDirectory(scratch)
            }
        }.get()
        // Sparse files and a snapshot's tags can claim any size, and the disk's budget adds such sizes.
        try await reserve(min(max(size ?? 0, 0), 1 << 50))
        var command = ResticRun(
            self,
            ["restore", "--json", "--verify", "--target", scratch, snapshot.id] + (keepsHoles ? ["--sparse"] : []))
        (command.confinements, command.activity, command.progress) = ([.writing(scratch)], "restoring", progress)
        progress(VolumeProgress("restoring", totalBytes: size))
        do { _ = try await command.run() } catch {
            guard error.cannotLock || error.kind == .locked else { throw described(error) }
            try await runWithoutLock(command, after: error)
        }
    }

    /// Reading needs no lock, so neither a full target nor a dead node's lock holds a restore up. A living holder may
    /// move data meanwhile. That fails the restore's verification, and another attempt reads the new index.
    private func runWithoutLock(_ locking: ResticRun, after refusal: ResticFailure) async throws(SwarmError) {
        var command: ResticRun = locking
        command.arguments.append("--no-lock")
        for delay in refusal.kind == .locked ? [1, 5] : [] {
            do { return _ = try await run(command) } catch { try? await Task.sleep(for: .seconds(delay)) }
        }
        _ = try await run(command)
    }

    private static func finish(_ volume: String, in scratch: String, as directory: String, _ snapshot: ResticSnapshot)
        throws(SwarmError)
    {
        var status = stat()
        let isFlat: Bool =
            unsafe snapshot.isDump && lstat(scratch + "/" + ResticSnapshot.dumpName, &status) == 0
            && status.st_mode & S_IFMT == S_IFREG
        let root: String = isFlat ? scratch : scratch + "/" + volume
        guard unsafe lstat(root, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
            throw SwarmError(
                .failedPrecondition, "snapshot \(snapshot.id.prefix(8)) does not hold its volume as a top directory")
        }
        // restic makes up the directory around a stream.
        if snapshot.isDump { unsafe chmod(root, 0o755) }
        guard unsafe rename(root, directory) == 0 else { throw SwarmError(errno: errno, "cannot create \(directory)") }
    }
}
