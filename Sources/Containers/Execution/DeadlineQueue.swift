import SwarmCore
import SwarmModel

/// At most one deadline for each identifier, in the order in which they are due.
struct DeadlineQueue: Sendable {
    private var times: [ObjectID: Instant] = [:]
    /// The latest comes first, so that due entries leave from the end.
    private var sorted: [(time: Instant, id: ObjectID)] = []

    var earliest: Instant? { sorted.last?.time }

    /// Replaces the identifier's deadline, or removes it for nil.
    mutating func set(_ id: ObjectID, to time: Instant?) {
        if let old = times[id] { sorted.remove(at: position(of: old, id)) }
        times[id] = time
        if let time { sorted.insert((time, id), at: position(of: time, id)) }
    }

    mutating func popDue(at now: Instant) -> ObjectID? {
        guard let (time, id) = sorted.last, time <= now else { return nil }
        sorted.removeLast()
        times[id] = nil
        return id
    }

    private func position(of time: Instant, _ id: ObjectID) -> Int {
        sorted.indices.partitionPoint { sorted[$0] <= (time, id) }
    }
}
