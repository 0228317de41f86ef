import Glibc
import HostSystem
package import SwarmCore
import SwarmModel

extension ResticRepository {
    /// Makes `directory` the saved volume's root, after checking the room. It appears only once it is verified.
    ///
    /// It must not exist, and no task may reach its parent.
    package func restore(
        _ snapshot: ResticSnapshot, into directory: String, progress: @escaping Progress
    ) async throws(SwarmError) {
        guard let volume = snapshot.volume, !["", ".", ".."].contains(volume), !volume.contains("/") else {
            throw SwarmError(.invalidArgument, "snapshot \(snapshot.id.prefix(8)) is not of a volume")
        }
        let scratch: String = directory + ".restic"
        let result: Result<Void, SwarmError>
        do throws(SwarmError) {
            try await extract(snapshot, to: scratch, progress)
            result = await onOwnThread {
                Result { () throws(SwarmError) in try Self.finish(scratch + "/" + volume, as: directory, snapshot) }
            }
        } catch { result = .failure(error) }
        _ = await onOwnThread { ResticFiles.remove(scratch) }
        try result.get()
    }

    private func extract(_ snapshot: ResticSnapshot, to scratch: String, _ progress: @escaping Progress)
        async throws(SwarmError)
    {
        let keepsHoles: Bool = await onOwnThread { hasSparseOption() }
        var size: Int64? = keepsHoles ? snapshot.bytes : nil
        if size == nil {
            let stats = ResticRun(self, ["stats", "--json", "--no-lock", "--mode=restore-size", snapshot.id])
            size = try await run(stats)?["total_size"]?.integer
        }
        try await onOwnThread { [size] in
            Result { () throws(SwarmError) in
                ResticFiles.remove(scratch)
                try ResticFiles.makeDirectory(scratch)
                try DiskSpace.require(size ?? 0, in: scratch)
            }
        }.get()
        var command = ResticRun(
            self,
            ["restore", "--json", "--verify", "--target", scratch, snapshot.id] + (keepsHoles ? ["--sparse"] : []))
        (command.confinements, command.activity, command.progress) = ([.writing(scratch)], "restoring", progress)
        progress(VolumeProgress("restoring", totalBytes: size))
        do { _ = try await command.run(waitingForLock: limits.lock) } catch {
            guard error.cannotLock else { throw described(error) }
            // A full or read-only target can still be read.
            command.arguments.append("--no-lock")
            _ = try await run(command)
        }
    }

    /// Blocks. It needs no repository, and so no key.
    private func hasSparseOption() -> Bool {
        let help = try? Program(program, ["restore", "--help"], environment: []).start()
        return help?.wait(timeout: .seconds(30), output: .keepFirst(64 << 10)).text.contains("--sparse") == true
    }

    private static func finish(_ root: String, as directory: String, _ snapshot: ResticSnapshot) throws(SwarmError) {
        var status = stat()
        guard unsafe lstat(root, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
            throw SwarmError(
                .failedPrecondition, "snapshot \(snapshot.id.prefix(8)) does not hold its volume as a top directory")
        }
        // restic makes up the directory around a stream.
        if snapshot.isDump { unsafe chmod(root, 0o755) }
        guard unsafe rename(root, directory) == 0 else { throw SwarmError(errno: errno, "cannot create \(directory)") }
        try DiskSpace.sync(directory)
    }
}
