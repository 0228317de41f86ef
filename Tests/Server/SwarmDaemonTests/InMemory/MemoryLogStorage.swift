import ClusterSecurity
import Consensus
import Persistence
import SwarmCore
import Synchronization

@testable import SwarmDaemon

/// One node's Raft log. It outlives the node's restarts.
final class MemoryLogStorage: LogStorage {
    private let state = Mutex<RecoveredState?>(nil)
    private let erasures = Atomic(0)
    /// Runs before the node learns that a batch is on disk.
    @NodeLoop var willReport: (@NodeLoop () -> Void)?

    func exists(_ path: String) -> Bool { state.withLock { $0 != nil } }
    func remove(_ path: String) { state.withLock { $0 = nil } }

    func open(
        _ path: String, for identity: NodeIdentity, report: @escaping @Sendable (LogWriter.Report) -> Void
    ) -> any OpenLog {
        state.withLock { $0 = $0 ?? RecoveredState() }
        return Log(storage: self, report: report)
    }

    private func write(_ batch: LogBatch) {
        state.withLock { stored in
            guard var log = stored else { return }
            log.hardState = batch.hardState ?? log.hardState
            if let snapshot = batch.snapshot {
                Self.compact(&log, snapshot.index, snapshot.term, snapshot.configuration, snapshot.image)
            }
            if let first = batch.truncateFrom { log.entries.removeAll { $0.index >= first } }
            log.entries += batch.entries.filter { $0.index > log.snapshotIndex }
            stored = log
        }
    }

    private static func compact(
        _ log: inout RecoveredState, _ index: LogIndex, _ term: Term, _ members: ClusterConfiguration?, _ image: [UInt8]
    ) {
        guard index > log.snapshotIndex else { return }
        (log.snapshotIndex, log.snapshotTerm, log.configuration, log.snapshot) = (index, term, members, image)
        log.entries.removeAll { $0.index <= index }
    }

    private struct Log: OpenLog {
        let storage: MemoryLogStorage
        let report: @Sendable (LogWriter.Report) -> Void

        var generation: Int { storage.erasures.load(ordering: .relaxed) }
        var snapshotExecutor: (any TaskExecutor)? { nil }

        func recover() -> RecoveredState { storage.state.withLock { $0 ?? RecoveredState() } }
        func waitForErasure() {}
        func shutdown() {}

        func append(_ batch: LogBatch) {
            storage.write(batch)
            let generation = generation
            NodeLoop.enqueue {
                storage.willReport?()
                if generation == self.generation { report(.persisted(batch.sequence)) }
            }
        }

        func erase() {
            storage.erasures.add(1, ordering: .relaxed)
            storage.state.withLock { $0 = RecoveredState() }
        }

        func saveSnapshot(
            index: LogIndex, term: Term, configuration: ClusterConfiguration?, image: [UInt8], generation: Int
        ) -> Bool {
            storage.state.withLock { stored in
                guard var log = stored, generation == self.generation, index > log.snapshotIndex else { return false }
                MemoryLogStorage.compact(&log, index, term, configuration, image)
                stored = log
                return true
            }
        }

        func forceNewCluster(of member: MemberID) -> RecoveredState {
            var log = recover()
            storage.write(log.forceNewCluster(of: member))
            return log
        }
    }
}
