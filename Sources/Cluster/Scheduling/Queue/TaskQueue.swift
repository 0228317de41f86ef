package import Store
import SwarmCore
package import SwarmModel

/// The order of tasks that compete for room: by priority, then by their stack's share, then by age. A ``Precedence``
/// lets some go earlier.
package struct TaskQueue {
    package struct Entry {
        package let id: ObjectID
        package let service: ObjectID
        package let stack: String
        package let priority: Int
        package let precedence: Precedence
        let isBound: Bool

        fileprivate var level: Int { priority * 2 + (precedence == .firstInPriority ? 1 : 0) }
    }

    package private(set) var shares: StackShares
    /// The tasks that try before the queue, in their order. They are in the queue too.
    let early: [ObjectID]
    /// The lowest priority first. Each has the tasks by stack, the next one last.
    private var levels: [[String: [Entry]]]
    /// The stack of the last task, while no share has changed.
    private var current: String?

    /// Tasks of the same age keep their order.
    package init(_ tasks: [ObjectID], in store: ObjectStore, weight: (String) -> Int) {
        var rule: PrecedenceRule = PrecedenceRule(store)
        let waiting: [SwarmTask] = tasks.compactMap { store.tasks[$0] }.sorted { $0.createdAt < $1.createdAt }
        var entries: [Entry] = waiting.map { task in
            let (precedence, isBound): (Precedence, Bool) = rule.precedence(of: task)
            return Entry(
                id: task.id, service: task.serviceID ?? "", stack: task.stack, priority: store.priority(of: task),
                precedence: precedence, isBound: isBound)
        }
        entries.sort { $0.precedence < $1.precedence }
        let keeping: [Entry] = entries.filter { $0.precedence == .keepsRoom }
        early = keeping.sorted { ($0.isBound ? 1 : 0, $0.priority) > ($1.isBound ? 1 : 0, $1.priority) }.map(\.id)
        levels = Dictionary(grouping: entries.reversed(), by: \.level).sorted { $0.key < $1.key }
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

    /// Room that is closed to other stacks counts like room that is taken.
    mutating func noteHold(for task: SwarmTask) {
        shares.hold(for: task)
        current = nil
    }
}
