import ClusterSecurity
import Consensus
import Persistence
import SwarmCore

extension LogStorage {
    /// Creates a log that holds only the snapshot. Unlike a running manager, it does not wait for room on a full disk.
    func install(_ snapshot: Snapshot, at path: String, for identity: NodeIdentity) async throws(SwarmError) {
        // An interrupted init or restore may have left a log.
        remove(path)
        let (reports, continuation) = AsyncStream<LogWriter.Report>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let log = try open(path, for: identity) { continuation.yield($0) }
        var failure: SwarmError?
        do throws(SwarmError) {
            _ = try await log.recover()
            var batch = LogBatch(sequence: 1)
            (batch.hardState, batch.snapshot) = (HardState(term: snapshot.term), snapshot)
            log.append(batch)
            switch await reports.first(where: { _ in true }) {
            case .persisted: break
            case .full(let error), .failed(let error): throw error
            case .writing, nil: throw SwarmError(.unavailable, "the restore was interrupted")
            }
        } catch { failure = error }
        await log.shutdown()
        if let failure { throw failure }
    }
}
