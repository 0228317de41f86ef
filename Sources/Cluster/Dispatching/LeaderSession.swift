import HashTreeCollections
import SwarmCore
import SwarmModel

/// What the leader knows of one node's stream.
struct LeaderSession: Sendable {
    typealias Fingerprints = TreeDictionary<AssignmentKey, UInt64>

    var id: SessionID
    /// The question that opened it, and when its answer has arrived or is lost.
    var attempt: UInt64
    var answeredBy: Instant
    var version: UInt64
    var sent: Fingerprints = [:]
    var dependencies: TaskDependencies = TaskDependencies()
    /// Whether only a part of the assignment was sent; the next follows when this one has arrived.
    var hasMore: Bool = false
    /// When all that was sent since has arrived or is lost.
    var arrivesBy: Instant
    var managers: [ObjectID]
    var removed: [ObjectID: Timestamp]
    /// Whether the node reads ``EndpointChanges``, and acknowledges updates before its next heartbeat is due.
    var isIncremental: Bool = false
    /// The highest version that the node has said it holds.
    var acknowledged: UInt64 = 0
    /// Whether changes were held back. They go as one update when the node has read what it was sent.
    var isBehind: Bool = false

    /// Whether the node was sent all that the store says.
    var isCurrent: Bool { !hasMore && !isBehind }

    func isFull(window: UInt64) -> Bool { isBehind || isIncremental && version >= acknowledged + window }
}
