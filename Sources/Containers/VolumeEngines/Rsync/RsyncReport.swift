import Glibc
import SwarmCore
import SwarmModel

/// Turns what one rsync prints into progress and a verdict.
struct RsyncReport: Sendable {
    private static let progressInterval: Duration = .milliseconds(250)
    /// Some files were not copied, or have vanished.
    private static let partialStatuses: Set<Int32> = [23, 24]
    /// The other end was lost: at the start, on the socket, within the stream, or by SIGPIPE.
    private static let connectionStatuses: Set<Int32> = [5, 10, 12, 128 + SIGPIPE]
    /// No running writer causes these, so the final pass would meet them too.
    private static let lastingErrors: [Int32] = [ENOSPC, EDQUOT, EROFS, EIO, EOPNOTSUPP]

    private let pass: Rsync.Pass
    private let directory: String
    private let isRemote: Bool
    private(set) var progress: VolumeProgress
    private var reportedAt: ContinuousClock.Instant?
    private var lastingError: (code: Int32, line: String)?

    init(_ pass: Rsync.Pass, directory: String, isRemote: Bool, totalBytes: Int64?) {
        (self.pass, self.directory, self.isRemote) = (pass, directory, isRemote)
        progress = VolumeProgress(pass == .first ? "copying" : "copying the rest", totalBytes: totalBytes)
    }

    /// Reads a line such as `32768  0%  0.00kB/s  0:00:00`. Returns the progress if it is time to report it.
    mutating func read(output line: String, at now: ContinuousClock.Instant) -> VolumeProgress? {
        guard let bytes = Int64(Substring(line.utf8.drop { $0 == 32 }.prefix { $0 != 32 })) else { return nil }
        // rsync counts holes, and the volume may have grown.
        progress.bytes = max(progress.bytes, min(bytes, progress.totalBytes ?? .max))
        if let reportedAt, now < reportedAt + Self.progressInterval { return nil }
        reportedAt = now
        return progress
    }

    /// rsync ends the line about a failed call with the `errno` in brackets.
    mutating func read(error line: String) {
        guard lastingError == nil, let code: Int32 = Self.lastingErrors.first(where: { line.hasSuffix(" (\($0))") })
        else { return }
        lastingError = (code, line)
    }

    func check(_ outcome: EngineProcess.Outcome, on node: String) throws(SwarmError) {
        guard outcome.status != 0 else { return }
        let failure: String = "rsync failed in \(directory) on node \(node)"
        if let (code, line) = lastingError {
            guard code == ENOSPC || code == EDQUOT else { throw SwarmError(.internal, failure, cause: line) }
            throw SwarmError(
                .resourceExhausted, "not enough space in \(directory) on node \(node). Free some space there",
                cause: line, reason: .diskFull)
        }
        if pass == .first, Self.partialStatuses.contains(outcome.status) { return }
        let cause: String = outcome.errors.isEmpty ? "status \(outcome.status)" : outcome.errors.joined(separator: "; ")
        guard isRemote, Self.connectionStatuses.contains(outcome.status) else {
            let isLasting: Bool = Self.partialStatuses.contains(outcome.status)
            throw SwarmError(isLasting ? .failedPrecondition : .internal, failure, cause: cause)
        }
        throw SwarmError(.unavailable, "rsync on node \(node) lost the connection to the other node", cause: cause)
    }
}
