import Glibc
import HostSystem
package import SwarmCore

/// Copies a directory by sharing its blocks, on file systems such as XFS and btrfs. No file's content is read.
package enum Reflinks {
    /// Makes `destination`, which must be missing or empty, equal to `source`. No writer may run.
    package static func clone(_ source: String, to destination: String) async throws(SwarmError) {
        let outcome: EngineProcess.Outcome = try await process(source, destination).run()
        guard outcome.status != 0 else { return }
        throw SwarmError(
            .internal, "cannot clone \(source) on node \(EngineProcess.hostname)",
            cause: outcome.errors.joined(separator: "; "))
    }

    /// Tries it while the writers run, and leaves nothing. Only a trial tells, because single files may refuse.
    ///
    /// It also writes the files' changed pages to the disk, which would otherwise prolong the freeze.
    package static func canClone(_ source: String, to destination: String) async -> Bool {
        let vanished: String = unsafe String(cString: strerror(ENOENT))
        let (refusals, sink) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let trial: Void? = try? await Concurrently.run { () throws(SwarmError) in
            defer { sink.finish() }
            let outcome: EngineProcess.Outcome = try await process(source, destination).run(onErrorLine: { line in
                if !line.hasSuffix(vanished) { sink.yield() }
            })
            if outcome.status > 1 { sink.yield() }
        } and: { () throws(SwarmError) in
            for await _ in refusals { throw SwarmError(.unimplemented, "a file cannot be cloned") }
        }
        _ = await onOwnThread { ResticFiles.remove(destination) }
        return trial != nil
    }

    private static func process(_ source: String, _ destination: String) async throws(SwarmError) -> EngineProcess {
        let (from, to): (String, String) = (try Rsync.resolve(source), try await Rsync.prepare(destination))
        var process = EngineProcess(
            try EngineProcess.find("cp", package: "coreutils"), ["--archive", "--reflink=always", "-T", from, to])
        (process.confinements, process.stallLimit) = ([.reading(from), .writing(to)], .init(.seconds(120)))
        return process
    }
}
