package import Store
import SwarmCore
package import SwarmModel

/// The order of tasks that compete for room: by priority, then by their stack's share, then by age.
package struct TaskQueue {
    package struct Entry {
        package let id: ObjectID
        package let service: ObjectID
        package let stack: String
        package let priority: Int
        fileprivate let createdAt: Timestamp
    }

    package private(set) var shares: StackShares
    /// The lowest priority first. Each has the tasks by stack, the next one last.
    private var levels: [[String: [Entry]]]
    /// The stack of the last task, while no share has changed.
    private var current: String?

    /// Tasks of the same age keep their order.
    package init(_ tasks: [ObjectID], in store: ObjectStore, weight: (String) -> Int) {
        var entries: [Entry] = []
        for id in tasks {
            store.tasks.visit(id) {
                entries.append(
                    Entry(
                        id: id, service: $0.serviceID ?? "", stack: $0.stack, priority: $0.priority,
                        createdAt: $0.createdAt))
            }
        }
        entries.sort { $0.createdAt < $1.createdAt }
        levels = Dictionary(grouping: entries.reversed(), by: \.priority).sorted { $0.key < $1.key }
            .map { Dictionary(grouping: $0.value, by: \.stack) }
        let stacks: Set<String> = Set(entries.map(\.stack))
        shares = StackShares(of: stacks.count > 1 ? stacks : [], in: store, weight: weight)
    }

    package mutating func next() -> Entry? {
        if levels.last?.isEmpty == true { levels.removeLast() }
        guard let top = levels.indices.last,
            let stack = current ?? levels[top].keys.map(shares.rank).min(by: { $0 < $1 })?.2
        else { return nil }
        let entry: Entry? = levels[top][stack]?.popLast()
        current = stack
        if levels[top][stack]?.isEmpty == true { (levels[top][stack], current) = (nil, nil) }
        return entry
    }

    mutating func notePlacement(of task: SwarmTask) {
        shares.add(task)
        current = nil
    }
}
