import SwarmCore
package import SwarmModel

/// The tasks of an assignment, ordered by identifier. Encoded like an array.
///
/// A task is a large value with many references, and an assignment is copied for every change of one of its tasks.
/// Each task is therefore boxed: a copy shares the boxes, and two lists are compared by the identity of their boxes.
package struct TaskList: Sendable {
    private final class Row: Sendable {
        let task: SwarmTask
        let isAttachment: Bool

        init(_ task: SwarmTask) { (self.task, isAttachment) = (task, task.isAttachment) }
    }
    private var rows: [Row] = []

    package init() {}

    /// The tasks that only hold the address of a standalone container.
    package var attachments: [SwarmTask] { rows.filter(\.isAttachment).map(\.task) }

    /// The tasks that were added or replaced since `old`, and the identifiers of those that were removed.
    ///
    /// A task that was replaced by an equal one counts as changed.
    package func changes(since old: TaskList) -> (changed: [SwarmTask], removed: [ObjectID]) {
        var changed: [SwarmTask] = []
        var removed: [ObjectID] = []
        var rest = old.rows[...]
        for row in rows {
            while let first = rest.first, first !== row, first.task.id <= row.task.id {
                removed.append(rest.removeFirst().task.id)
            }
            if rest.first === row { rest.removeFirst() } else { changed.append(row.task) }
        }
        let kept = Set(changed.map(\.id))
        return (changed, (removed + rest.map(\.task.id)).filter { !kept.contains($0) })
    }

    /// Calls `body` with each task, without copying it.
    func visit(_ body: (SwarmTask) -> Void) { for row in rows { body(row.task) } }

    /// Replaces the task that has the same identifier, or inserts the task in order.
    mutating func put(_ task: SwarmTask) {
        let low: Int = rows.indices.partitionPoint { rows[$0].task.id >= task.id }
        let isPresent = low < rows.count && rows[low].task.id == task.id
        if isPresent { rows[low] = Row(task) } else { rows.insert(Row(task), at: low) }
    }

    mutating func remove(id: ObjectID) {
        let low: Int = rows.indices.partitionPoint { rows[$0].task.id >= id }
        if low < rows.count, rows[low].task.id == id { rows.remove(at: low) }
    }
}

extension TaskList: RandomAccessCollection, MutableCollection, RangeReplaceableCollection {
    package var startIndex: Int { 0 }
    package var endIndex: Int { rows.count }

    package subscript(position: Int) -> SwarmTask {
        get { rows[position].task }
        set { rows[position] = Row(newValue) }
    }

    package mutating func replaceSubrange(_ range: Range<Int>, with tasks: some Collection<SwarmTask>) {
        rows.replaceSubrange(range, with: tasks.map { Row($0) })
    }
}

extension TaskList: Equatable, ExpressibleByArrayLiteral, Codable {
    package static func == (left: TaskList, right: TaskList) -> Bool {
        left.rows.elementsEqual(right.rows) { $0 === $1 || $0.task == $1.task }
    }

    package init(arrayLiteral tasks: SwarmTask...) { rows = tasks.map { Row($0) } }
    package init(from decoder: any Decoder) throws { rows = try [SwarmTask](from: decoder).map { Row($0) } }
    package func encode(to encoder: any Encoder) throws { try rows.map(\.task).encode(to: encoder) }
}
