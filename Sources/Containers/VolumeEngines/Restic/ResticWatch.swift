import SwarmCore
import SwarmModel

/// The waits of a ``ResticRepository``.
package struct ResticLimits: Sendable {
    /// Without progress, until the repository is open.
    package var opening: Duration = .seconds(50)
    /// Without progress, afterwards.
    package var stall: Duration = .seconds(300)
    /// For more of a stream.
    package var silence: Duration = .seconds(3600)
    /// For a further MiB of a stream, while restic holds its lock.
    package var trickle: Duration = .seconds(6 * 3600)
    /// For another node's removal of old snapshots. A crashed node's lock becomes stale after 30 minutes.
    package var lock: Duration = .seconds(35 * 60)
    /// For other backups to end, before a snapshot is removed on request.
    package var retentionLock: Duration = .seconds(60)

    package init() {}
}

/// Reads one run's output, and decides when to give it up: restic itself retries for a quarter of an hour, and waits
/// forever for a silent server.
struct ResticWatch: Sendable {
    /// Less than this in a second is no progress. An idle restic reads and writes a little too.
    private static let minimumRate: Int64 = 1024
    private static let maximumLines: Int = 40

    private let limits: ResticLimits
    private let allowsGaps: Bool
    private let startedAt: Instant
    private var workedAt: Instant
    private var starvedSince: (time: Instant, count: Int64)?
    /// When the stream had last grown by a MiB.
    private var grownAt: (time: Instant, count: Int64)?
    /// The bytes that restic had read and written at `workedAt`, apart from its output.
    private var transferred: Int64 = 0
    private var outputBytes: Int64 = 0
    private var counts: [Int64?] = []
    private var isOpen: Bool = false
    private var retriesOpening: Bool = false
    private var verdict: ResticFailure.Kind?
    private(set) var errors: [String] = []
    /// The last JSON that is no progress.
    private(set) var result: JSONValue?

    init(_ limits: ResticLimits, allowsGaps: Bool = false, at now: Instant) {
        (self.limits, self.allowsGaps, startedAt, workedAt) = (limits, allowsGaps, now, now)
    }

    /// Returns the bytes that are done and their total, if the line has them.
    mutating func read(output line: String, at now: Instant) -> (bytes: Int64, total: Int64?)? {
        outputBytes += Int64(line.utf8.count) + 1
        let json: JSONValue? = line.first == "{" || line.first == "[" ? try? JSONValue(parsing: Array(line.utf8)) : nil
        (isOpen, retriesOpening) = (true, false)
        guard let json, json["message_type"]?.text == "status" else {
            result = json ?? result
            return nil
        }
        let done: Int64? = (json["bytes_done"] ?? json["bytes_restored"])?.integer
        let new: [Int64?] = [done] + ["total_files", "files_done", "files_restored"].map { json[$0]?.integer }
        if exchange(&counts, with: new) != new { workedAt = now }
        return (done ?? 0, json["total_bytes"]?.integer)
    }

    mutating func read(error line: String) {
        outputBytes += Int64(line.utf8.count) + 1
        let text: String = ResticFailure.text(of: line)
        // These only answer the signal that ends it.
        guard !text.contains("received, cleaning up"), !text.contains("context canceled") else { return }
        if errors.count == Self.maximumLines { errors.remove(at: Self.maximumLines / 2) }
        errors.append(text)
        let (kind, isRetry) = (ResticFailure.kind(of: [text]), text.contains("returned error, retrying"))
        if isRetry, text.contains("<config/") { retriesOpening = true }
        if kind == .incomplete && !allowsGaps
            || isRetry && [.full, .credentials, .certificate, .missing].contains(kind)
        {
            verdict = verdict ?? kind
        }
    }

    /// `total` is all that restic has read and written, or nil if the kernel does not tell. `starvedAt` is a stream's
    /// length while restic waits for more of it.
    mutating func check(total: Int64?, starvedAt count: Int64?, at now: Instant) -> ResticFailure.Kind? {
        if let verdict { return verdict }
        let limit: Duration = isOpen ? limits.stall : limits.opening
        if retriesOpening, now - startedAt >= limits.opening { return diagnosis(or: .unreachable) }
        if let count {
            if starvedSince?.count != count { starvedSince = (now, count) }
            if grownAt.map({ count - $0.count >= 1 << 20 }) ?? true { grownAt = (now, count) }
            workedAt = now
            if now - (grownAt?.time ?? now) >= limits.trickle { return .slowCommand(limits.trickle) }
            return now - (starvedSince?.time ?? now) >= limits.silence ? .silentCommand(limits.silence) : nil
        }
        if let total, total - outputBytes - transferred >= Self.minimumRate * limit.components.seconds {
            (transferred, workedAt) = (total - outputBytes, now)
        }
        // An older restic shows no progress of a restore, so only the kernel can tell a long one from a stalled one.
        guard now - workedAt >= limit, total != nil || !isOpen || !counts.isEmpty else { return nil }
        return diagnosis(or: isOpen ? .stalled(limit) : .unreachable)
    }

    /// Nil for a success.
    func ending(status: Int32) -> ResticFailure.Kind? {
        if status == 3, allowsGaps { return nil }
        if status == 0, verdict != .incomplete, !errors.contains(where: { $0.hasPrefix("ignoring error") }) {
            return nil
        }
        return status == 3 && result?["snapshot_id"] != nil ? .incomplete : verdict ?? ResticFailure.kind(of: errors)
    }

    private func diagnosis(or fallback: ResticFailure.Kind) -> ResticFailure.Kind {
        let kind: ResticFailure.Kind = ResticFailure.kind(of: errors)
        return kind == .unknown ? fallback : kind
    }
}
