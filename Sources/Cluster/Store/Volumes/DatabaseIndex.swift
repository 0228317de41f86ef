import HashTreeCollections
import SwarmCore
package import SwarmModel

/// The tasks that serve a database or have its files, by their storage. A task that has crashed stays until its slot
/// has a successor.
package struct DatabaseIndex: Sendable {
    private var uses: TreeDictionary<ObjectID, DatabaseUse> = [:]
    /// By the key of a location, and by the keys of the folders around it.
    private var tasksAt = MultiIndex()
    private var tasksBelow = MultiIndex()

    package var isEmpty: Bool { uses.isEmpty }
    package subscript(task: ObjectID) -> DatabaseUse? { uses[task] }

    /// The tasks with a database in storage that overlaps the place, in no order, and maybe more than once.
    ///
    /// `local` chooses between the storage that is known to be one node's, and all other.
    package func tasks(overlapping place: DatabasePlace, local: Bool) -> some Sequence<ObjectID> {
        let sets: [TreeSet<ObjectID>] = place.locations.flatMap { location in
            let keys: [String] = Self.keys(of: location, local: local)
            return keys.map(tasksAt.unordered) + keys.suffix(1).map(tasksBelow.unordered)
        }
        return sets.joined()
    }

    mutating func replace(_ before: StoreObject?, with after: StoreObject?) {
        guard case .task(let task)? = after ?? before, task.mayKeepFiles || uses[task.id] != nil else { return }
        if case .task(let old)? = before, after != nil, Self.counts(old) == Self.counts(task),
            old.status.mounts == task.status.mounts, old.nodeID == task.nodeID, old.volumeClaims == task.volumeClaims
        {
            return
        }
        if let former = uses.removeValue(forKey: task.id) {
            for keys in Self.keys(of: former) {
                for key in keys.dropLast() { tasksBelow.remove(task.id, under: key) }
                for key in keys.suffix(1) { tasksAt.remove(task.id, under: key) }
            }
        }
        guard after != nil, Self.counts(task), case let use = DatabaseUse(task), use.hasDatabase else { return }
        uses[task.id] = use
        for keys in Self.keys(of: use) {
            for key in keys.dropLast() { tasksBelow.insert(task.id, under: key) }
            for key in keys.suffix(1) { tasksAt.insert(task.id, under: key) }
        }
    }

    private static func counts(_ task: SwarmTask) -> Bool {
        !task.status.state.isTerminal || task.desiredState == .running
    }

    private static func keys(of use: DatabaseUse) -> [[String]] {
        use.places.filter { $0.database != nil }.flatMap { place in
            place.locations.map { keys(of: $0, local: place.reach == .ownNode) }
        }
    }

    /// The outermost folder comes first, and the location itself last.
    private static func keys(of location: [String], local: Bool) -> [String] {
        location.indices.dropFirst().map { (local ? "local/" : "other/") + location[...$0].joined(separator: "/") }
    }
}

extension ObjectStore {
    /// The tasks of ``DatabaseIndex`` whose storage overlaps the places, in the order of their IDs.
    package func databaseTasks(overlapping places: [DatabasePlace], withLocal: Bool) -> [SwarmTask] {
        var ids: Set<ObjectID> = []
        for place in places {
            ids.formUnion(databases.tasks(overlapping: place, local: false))
            if withLocal { ids.formUnion(databases.tasks(overlapping: place, local: true)) }
        }
        return ids.sorted().compactMap { tasks[$0] }
    }

    /// Whether a task of another service is the known server at a place, so that this one only works beside it.
    package func hasServer(at place: DatabasePlace, besides service: ObjectID?) -> Bool {
        [false, true].contains { local in
            databases.tasks(overlapping: place, local: local).contains { id in
                databases[id]?.serves(place) == true && tasks[id]?.serviceID != service
            }
        }
    }
}
