import Store
import SwarmModel

/// One service's pending tasks: first those that have a node with their volumes, then by slot.
struct ServiceQueue {
    struct Turn: Comparable {
        let isBound: Bool
        let place: ParkedTasks.Place

        static func < (left: Turn, right: Turn) -> Bool {
            left.isBound == right.isBound ? left.place < right.place : left.isBound
        }
    }

    /// Goes through the tasks in order, and can pass over those of a group without reading them.
    struct Reader {
        private var singles: ArraySlice<Turn>
        private let groups: [ParkedTasks.Group]
        /// Of the next task in each group; nil while the group is passed over.
        private var positions: [Int?]
        private var last: (place: ParkedTasks.Place, group: Int?)?

        init(_ queue: ServiceQueue) {
            (singles, groups) = (queue.singles.sorted()[...], queue.groups)
            positions = groups.map { _ in 0 }
        }

        mutating func next() -> ObjectID? {
            var (first, group): (Turn?, Int?) = (singles.first, nil)
            for case (let index, let position?) in positions.enumerated() where position < groups[index].places.count {
                let turn: Turn = Turn(isBound: false, place: groups[index].places[position])
                if first.map({ turn < $0 }) ?? true { (first, group) = (turn, index) }
            }
            guard let first else { return nil }
            if let group { positions[group]? += 1 } else { singles = singles.dropFirst() }
            last = (first.place, group)
            return first.place.id
        }

        /// The rest of the last task's group would get the same answer.
        mutating func skipGroup() { if let group = last?.group { positions[group] = nil } }

        /// The last task has changed what the tasks after it find.
        mutating func resumeGroups() {
            guard let last else { return }
            for index in groups.indices where positions[index] == nil {
                positions[index] = groups[index].count(before: last.place)
            }
        }
    }

    /// In no order.
    var singles: [Turn] = []
    var groups: [ParkedTasks.Group] = []

    /// In order.
    var all: [ObjectID] {
        var reader: Reader = Reader(self)
        return Array(AnyIterator { reader.next() })
    }
}

extension ServiceQueue.Turn {
    init(of task: SwarmTask) { self.init(isBound: task.volumeNode != nil, place: ParkedTasks.Place(of: task)) }
}
