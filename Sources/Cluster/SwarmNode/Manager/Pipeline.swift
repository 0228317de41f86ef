import Consensus
import DequeModule
import Dispatching
import Store
import SwarmCore
import SwarmModel

/// A leader's writes on their way to the log, oldest first, and the store as it will be with all of them in it.
///
/// Law: while it leads, a leader's log only grows, so that its writes are agreed on in this order and at these
/// indexes, or it leads no more and all of this is dropped. Therefore the next write may be made from ``store``,
/// versions included. Nobody outside is told of ``store``: answers that rest on it wait for the writes in it.
struct Pipeline: Sendable {
    /// Writes that go to the disk and to the other managers together.
    static let writesPerBatchMax = 256
    /// A batch takes no further write once it has so many bytes.
    static let batchBytesMax = 1 << 20
    /// A write of several objects has at most so many bytes: other managers hear nothing else while it is sent to them,
    /// and what no message can carry would be sent for ever. What a client asks for is done as a whole or refused; see
    /// `RaftConfiguration.payloadBytesMax`.
    static let writeBytesMax = 4 << 20
    /// Batches under way, one on the wire while another is written; what is asked meanwhile shares the next one. Four
    /// made batches smaller, and wrote a fifth less with 64 clients.
    static let batchesMax = 2
    /// Answers that wait for the writes they rest on.
    static let promisesMax = 1024
    /// See ``settle(on:)``.
    static let writesApartMin = 1000

    struct Write: Sendable {
        var transaction: Transaction
        var ticket: UInt64 = 0
        var index: LogIndex = 0
        var respond: (origin: RequestOrigin, response: ControlResponse)?
        var statuses: [ObjectID: TaskStatus] = [:]
        var receipts: [Dispatcher.Receipt] = []
        var endsBatch = false
        /// What may be said once this write is in the log.
        var promises: [Promise] = []

        /// The same as several writes, when it has so many bytes. Who has reported is told once the last one is in the
        /// log.
        func cut(_ bytes: Int) -> [Write] {
            let actions = transaction.actions
            let length = Pipeline.objectsPerWrite(like: actions.count, of: bytes)
            return stride(from: 0, to: actions.count, by: length).map { start in
                var part = self
                part.transaction.actions = Array(actions[start...].prefix(length))
                if start + length < actions.count { part.receipts = [] }
                return part
            }
        }
    }

    /// How many objects may go in one write, if they are like these; half of its bytes are left for those that are not.
    static func objectsPerWrite(like count: Int, of bytes: Int) -> Int {
        max(1, count * writeBytesMax / (2 * max(bytes, 1)))
    }

    enum Promise: Sendable {
        case answer(PendingRequest, Result<ControlResponse, SwarmError>)
        case receipts([Dispatcher.Receipt])
    }

    private(set) var store: ObjectStore
    private var writes: Deque<Write> = []
    private let batchesMax: Int
    private var batches = 0
    private var promises = 0
    /// Writes since ``store`` was the one that is agreed on.
    private var writesApart = 0

    init(on store: ObjectStore, batchesMax: Int) { (self.store, self.batchesMax) = (store, batchesMax) }

    var count: Int { writes.count }
    var isEmpty: Bool { writes.isEmpty }
    var hasRoom: Bool { batches < batchesMax && promises < Self.promisesMax }

    /// Whether requests are worth a batch of their own now: half as many as are under way. Fewer wait for the next
    /// answer and go with those that come meanwhile, since each batch costs every manager a sync and its messages:
    /// with 64 clients a twentieth more writes.
    func isWorthBatch(of requests: Int) -> Bool { writes.isEmpty || 2 * requests >= writes.count }

    /// - Returns: what the write will do.
    mutating func add(_ write: Write) -> Commit {
        writes.append(write)
        writesApart += 1
        return store.apply(write.transaction, at: write.index)
    }

    mutating func endBatch() {
        guard !writes.isEmpty else { return }
        let last = writes.count - 1
        writes[last].endsBatch = true
        batches += 1
    }

    /// Keeps what rests on the writes under way until the last of them is in the log.
    mutating func hold(_ promise: Promise) {
        guard !writes.isEmpty else { return }
        let last = writes.count - 1
        writes[last].promises.append(promise)
        promises += 1
    }

    /// The oldest write is in the log, which makes the store this one.
    mutating func takeFirst(ticket: UInt64?) -> Write? {
        guard let ticket, writes.first?.ticket == ticket, let write = writes.popFirst() else { return nil }
        forget(write)
        return write
    }

    /// After a commit: without writes both stores say the same, and may be one again.
    ///
    /// Whatever they share, the next writes copy before they change it: a tenth of what a write costs the leader. They
    /// stay apart until as much has been written as there is, so that they hold no more than twice of anything.
    mutating func settle(on agreed: ObjectStore) {
        guard writes.isEmpty, writesApart >= max(Self.writesApartMin, agreed.count) else { return }
        (store, writesApart) = (agreed, 0)
    }

    /// That write and all after it will not be: what was made from them is void.
    mutating func drop(from ticket: UInt64, agreed: ObjectStore) -> [Write] {
        guard let position = writes.firstIndex(where: { $0.ticket == ticket }) else { return [] }
        let lost = Array(writes[position...])
        writes.removeLast(lost.count)
        for write in lost { forget(write) }
        rebase(on: agreed)
        return lost
    }

    mutating func dropAll() -> [Write] {
        let lost = Array(writes)
        (writes, batches, promises) = ([], 0, 0)
        return lost
    }

    /// Makes the store anew from what is agreed and what is under way.
    mutating func rebase(on agreed: ObjectStore) {
        (store, writesApart) = (agreed, writes.count)
        for write in writes { _ = store.apply(write.transaction, at: write.index) }
    }

    private mutating func forget(_ write: Write) {
        if write.endsBatch { batches -= 1 }
        promises -= write.promises.count
    }
}
