import HashTreeCollections
import SwarmCore
import SwarmModel

/// Objects by the time at which they are due. Reading the due ones does not touch the others.
struct DueIndex: Sendable {
    /// The keys of `members`, latest first, so that the next one is cheap to remove.
    private var times: [Timestamp] = []
    private var members: TreeDictionary<Timestamp, TreeSet<ObjectID>> = [:]

    mutating func insert(_ id: ObjectID, at time: Timestamp) {
        if members[time] == nil { times.insert(time, at: position(of: time)) }
        members[time, default: []].insert(id)
    }

    mutating func remove(_ id: ObjectID, at time: Timestamp) {
        members[time]?.remove(id)
        guard members[time]?.isEmpty == true else { return }
        members[time] = nil
        times.remove(at: position(of: time))
    }

    /// In no order.
    func due(at now: Timestamp) -> [ObjectID] {
        times[position(of: now)...].flatMap { members[$0] ?? [] }
    }

    /// In no order.
    func due(after time: Timestamp) -> [ObjectID] { times[..<position(of: time)].flatMap { members[$0] ?? [] } }

    var isEmpty: Bool { times.isEmpty }

    /// The earliest time of an object that still exists.
    func next(where exists: (ObjectID) -> Bool) -> Timestamp? {
        times.last { members[$0]?.contains(where: exists) == true }
    }

    /// The first position whose time is not later.
    private func position(of time: Timestamp) -> Int { times.indices.partitionPoint { times[$0] <= time } }
}
