import Consensus
package import Store
package import SwarmCore

/// A manager's state at one moment, taken without copying any object.
package struct StoreCapture: Sendable {
    package var epoch: UInt64
    package var term: UInt64
    fileprivate var committed: ObjectStore
    /// Log entries that this manager does not know to be committed.
    fileprivate var tail: ArraySlice<Entry>

    /// The newest state that this manager holds, for use when no leader can confirm a read.
    ///
    /// After a restart only the last snapshot is known to be committed, which may be thousands of writes old. The
    /// rest of the log is applied to it, as `--force-new-cluster` would do.
    package func newestStore(codec: any ObjectCodec) throws(SwarmError) -> ObjectStore {
        var store = committed
        for entry in tail where entry.kind == .command {
            _ = store.apply(try codec.decodeTransaction(entry.payload), at: entry.index)
        }
        return store
    }
}

extension NodeMachine {
    package var capture: StoreCapture {
        StoreCapture(
            epoch: epoch, term: term, committed: store,
            tail: raft.log.entries(from: raft.commitIndex + 1, through: raft.log.lastIndex))
    }
}
