import SwarmCore
import SwarmModel

/// What a service's plan needs to know of a slot whose tasks it does not read.
struct RestingSlot: Sendable {
    var isFilled: Bool
    /// When it wakes although nothing changes.
    var until: Timestamp?
    /// Nil unless an update is in progress that can move the slot.
    var update: UpdateStanding?
}

/// Where a resting slot stands in a rolling update.
struct UpdateStanding: Sendable {
    /// An update tells slots of one kind apart only by their keys and dates.
    struct Kind: Sendable, Equatable {
        var stage: Stage
        var hasServingSuccessor: Bool
        var longestStop: Duration
    }

    enum Stage: Sendable, Equatable {
        case outdated(isIdle: Bool, isOut: Bool, goesLast: Bool, closedPorts: RequiredPorts.Closed?)
        case waiting(TaskState, takesTurn: Bool, isStillPending: Bool)
        case over
    }

    var kind: Kind
    var lastProgress: Timestamp
    var endOfMonitoring: Timestamp?

    /// A few slots from which an update draws the same conclusions as from all: the first of each kind, as many as
    /// can fill a batch, and those with the latest dates.
    static func sample(of slots: some Sequence<(key: SlotKey, value: RestingSlot)>, batchSize: Int) -> [SlotKey] {
        var firsts: [(kind: Kind, keys: [SlotKey])] = []
        var (progress, monitoring): ((time: Timestamp, key: SlotKey)?, (time: Timestamp, key: SlotKey)?)
        for (key, slot) in slots {
            guard let standing = slot.update else { continue }
            let dated = (time: standing.lastProgress, key: key)
            if progress.map({ $0 < dated }) ?? true { progress = dated }
            if let end = standing.endOfMonitoring, monitoring.map({ $0 < (end, key) }) ?? true {
                monitoring = (end, key)
            }
            guard let index = firsts.firstIndex(where: { $0.kind == standing.kind }) else {
                firsts.append((standing.kind, [key]))
                continue
            }
            let limit: Int = standing.kind.stage == .over ? 1 : max(1, batchSize)
            let place: Int = firsts[index].keys.indices.partitionPoint { firsts[index].keys[$0] > key }
            guard place < limit else { continue }
            firsts[index].keys.insert(key, at: place)
            if firsts[index].keys.count > limit { firsts[index].keys.removeLast() }
        }
        return firsts.flatMap(\.keys) + [progress?.key, monitoring?.key].compactMap(\.self)
    }
}
