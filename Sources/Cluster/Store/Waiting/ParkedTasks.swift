import HashTreeCollections
import SwarmCore
package import SwarmModel

/// The pending tasks that earlier plans found no node for, in groups that get the same answer from every node.
///
/// Nothing here depends on an event being delivered: each plan compares the store with the one that the last plan saw.
package struct ParkedTasks: Sendable {
    /// A task's place in its service's queue.
    package struct Place: Sendable, Comparable {
        package let slot: Int
        package let id: ObjectID

        package init(of task: SwarmTask) { (slot, id) = (task.slot ?? 0, task.id) }

        package static func < (left: Place, right: Place) -> Bool { (left.slot, left.id) < (right.slot, right.id) }
    }

    package struct Group: Sendable {
        /// The task that the group began with, which may have left it.
        package let sample: SwarmTask
        /// In order, and never empty.
        package fileprivate(set) var places: [Place]
    }

    /// For each service. Tasks that fit none of its groups then are tried one by one.
    private static let maximumGroups: Int = 16

    /// The pending tasks that are in no group, in no order.
    package var singles: [ObjectID] = []
    /// The services whose groups the next plan tries. The others wait for a change of a node or of themselves.
    package var awake: Set<ObjectID> = []
    private var groups: TreeDictionary<ObjectID, [Group]> = [:]
    private var homes: TreeDictionary<ObjectID, (service: ObjectID, place: Place)> = [:]
    private var seenTasks: ChangeSet = ChangeSet()
    private var seen: WaitIndex = WaitIndex()

    package init() {}

    package func groups(of service: ObjectID) -> [Group] { groups[service] ?? [] }

    /// Takes the tasks that have changed out of their groups, and wakes the services whose answer may have changed.
    package mutating func catchUp(with store: ObjectStore) {
        let (waits, changed): (WaitIndex, Set<ObjectID>) = (
            store.lookups.waits, store.pendingTasks.changes(since: seenTasks)
        )
        for id in changed { remove(id) }
        singles = changed.union(singles).filter { store.pendingTasks[$0] != nil }
        if waits.surroundings == seen.surroundings {
            awake = awake.union(waits.services.changes(since: seen.services)).filter { groups[$0] != nil }
        } else {
            awake = Set(groups.keys)
        }
        (seenTasks, seen) = (store.pendingTasks, waits)
    }

    /// Returns false if the task needs a group of its own, and its service has too many.
    package mutating func add(_ task: SwarmTask, toGroupWhere matches: (SwarmTask) -> Bool) -> Bool {
        let (service, place): (ObjectID, Place) = (task.serviceID ?? "", Place(of: task))
        var own: [Group] = groups.removeValue(forKey: service) ?? []
        defer { groups[service] = own }
        if let index = own.firstIndex(where: { matches($0.sample) }) {
            own[index].places.insert(place, at: own[index].count(before: place))
        } else {
            guard own.count < Self.maximumGroups else { return false }
            own.append(Group(sample: task, places: [place]))
        }
        homes[task.id] = (service, place)
        return true
    }

    private mutating func remove(_ id: ObjectID) {
        guard let (service, place) = homes.removeValue(forKey: id), var own = groups.removeValue(forKey: service)
        else { return }
        for index in own.indices {
            let position: Int = own[index].count(before: place)
            if own[index].places.dropFirst(position).first == place { own[index].places.remove(at: position) }
        }
        own.removeAll { $0.places.isEmpty }
        if !own.isEmpty { groups[service] = own }
    }
}

extension ParkedTasks.Group {
    package func count(before place: ParkedTasks.Place) -> Int { places.indices.partitionPoint { places[$0] >= place } }
}

extension StoreDraft {
    package mutating func park(_ tasks: ParkedTasks) { store.settled.parked = tasks }
}
