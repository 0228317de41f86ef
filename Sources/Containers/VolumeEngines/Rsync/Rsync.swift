import Glibc
package import HostSystem
package import SwarmCore
package import SwarmModel
import Synchronization

/// Copies a volume's directory with rsync.
///
/// Each end is confined to its directory and chooses its own arguments. A pass may be repeated after any interruption.
package struct Rsync: Sendable {
    package enum Pass: String, Sendable, Codable {
        /// The writers run. Files that change or vanish are no error.
        case first
        /// No writer runs. Contents are compared, because a write need not change a file's size or time.
        case final
    }

    /// The way to the other end of a remote copy.
    package struct Link: Sendable {
        /// A blocking stream socket. The caller closes it; a pass only shuts down its writing side.
        package var descriptor: Int32
        /// One end is idle while the other reads a large file, so each must hear of the other's work.
        package var stallLimit: ProcessGroup.StallLimit = Rsync.stallLimit

        package init(descriptor: Int32) { self.descriptor = descriptor }
    }

    private static let stallLimit = ProcessGroup.StallLimit(.seconds(120))
    /// Stands in for ssh. It ignores the command that rsync appends, and ends when the sender does.
    private static let remoteShell: String = "/bin/sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3' sh"

    private let path: String
    /// Overwrites a changed file, so that it needs no room for a second version. The destination must have no hard
    /// links: this would write through one that the source no longer has.
    package var writesInPlace: Bool = false

    /// Throws if rsync is not installed.
    package init() throws(SwarmError) { path = try EngineProcess.find("rsync") }

    /// Makes `destination`, which is created if it is missing, equal to `source`. Cancelling the task ends rsync.
    package func copy(
        _ source: String, to destination: String, _ pass: Pass, bytes: Int64? = nil,
        progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) {
        let (from, to): (String, String) = (try Self.resolve(source), try await Self.prepare(destination))
        guard !from.hasPrefix(to), !to.hasPrefix(from) else {
            throw SwarmError(.invalidArgument, "cannot copy \(source) to \(destination): one contains the other")
        }
        var process: EngineProcess = EngineProcess(path, clientArguments(pass) + [from, to])
        (process.confinements, process.stallLimit) = ([.reading(from), .writing(to)], Self.stallLimit)
        try await run(process, RsyncReport(pass, directory: destination, isRemote: false, totalBytes: bytes), progress)
    }

    /// Throws if `source` is no directory. Returns the room that a first pass needs, if that is known within a minute.
    /// A final pass is downtime, and is not measured.
    package func measure(_ source: String, for pass: Pass) async throws(SwarmError) -> TreeSize? {
        let directory: String = try Self.resolve(source)
        guard pass == .first else { return nil }
        return await onOwnThread { TreeSize.of(directory) }
    }

    /// The source's end of a remote copy.
    package func send(_ source: String, _ pass: Pass, over link: Link) async throws(SwarmError) {
        defer { shutdown(link.descriptor, Int32(SHUT_WR)) }
        let from: String = try Self.resolve(source)
        // What the receiver asks its remote shell to run. After `e` come the protocol features of rsync 3.2.
        let options: String = "-lHogDtpAXr" + (pass == .final ? "c" : "") + "Se.iLsfxCIvu"
        var process: EngineProcess = EngineProcess(path, ["--server", "--sender", options, "--numeric-ids", ".", from])
        (process.input, process.outputDescriptor) = (.descriptor(link.descriptor), link.descriptor)
        (process.confinements, process.stallLimit) = ([.reading(from)], link.stallLimit)
        try await run(process, RsyncReport(pass, directory: source, isRemote: true, totalBytes: nil)) { _ in }
    }

    /// The destination's end of a remote copy. `bytes` is the total that the progress shows.
    ///
    /// The copy is complete only if ``send(_:_:over:)`` succeeds too.
    package func receive(
        into destination: String, _ pass: Pass, bytes: Int64?, over link: Link,
        progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) {
        defer { shutdown(link.descriptor, Int32(SHUT_WR)) }
        let to: String = try await Self.prepare(destination)
        var process: EngineProcess = EngineProcess(
            path, clientArguments(pass) + ["--blocking-io", "--rsh", Self.remoteShell, "source:./", to])
        process.input = .descriptor(link.descriptor)
        (process.confinements, process.stallLimit) = ([.writing(to)], link.stallLimit)
        try await run(process, RsyncReport(pass, directory: destination, isRemote: true, totalBytes: bytes), progress)
    }

    /// Without `--one-file-system`, which would skip btrfs subvolumes: the confinement already hides mounts. Without
    /// `--whole-file`, rsync 3.2 can leave old bytes in place of a file's last hole.
    private func clientArguments(_ pass: Pass) -> [String] {
        ["-aHAXS", "--numeric-ids", "--delete", "--modify-window=-1", "--info=progress2", "--no-human-readable"]
            + (pass == .final ? ["--checksum"] : []) + (writesInPlace ? ["--inplace", "--whole-file"] : [])
    }

    private func run(
        _ process: EngineProcess, _ report: RsyncReport, _ progress: @escaping @Sendable (VolumeProgress) -> Void
    ) async throws(SwarmError) {
        let shared = Mutex<RsyncReport>(report)
        progress(report.progress)
        let outcome: EngineProcess.Outcome = try await process.run { line in
            if let news: VolumeProgress = shared.withLock({ $0.read(output: line, at: .now) }) { progress(news) }
        } onErrorLine: { line in
            shared.withLock { $0.read(error: line) }
        }
        let last: RsyncReport = shared.withLock { $0 }
        try last.check(outcome, on: EngineProcess.hostname)
        progress(last.progress)
    }

    /// Creates the destination.
    static func prepare(_ destination: String) async throws(SwarmError) -> String {
        try await onOwnThread {
            Result { () throws(SwarmError) -> String in
                try ResticFiles.makeDirectory(destination)
                return try resolve(destination)
            }
        }.get()
    }

    /// An absolute path, which rsync cannot take for an option or a host, with the slash that means its contents.
    static func resolve(_ directory: String) throws(SwarmError) -> String {
        guard let path = Posix.realPath(directory.isEmpty ? "" : directory + "/") else {
            throw SwarmError(errno: errno, "cannot open the directory \(directory)")
        }
        return path + "/"
    }
}
