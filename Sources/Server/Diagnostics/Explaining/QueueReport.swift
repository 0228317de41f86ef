import Admission
import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Says who is ahead of a task that waits for room, and why.
struct QueueReport {
    let context: ExplainContext

    /// Empty if no other service waits.
    func lines(for task: SwarmTask) -> [String] {
        guard task.reservesRoom else { return [] }
        var waiting: [ObjectID: [ObjectID]] = [:]
        context.store.forEachPendingTask {
            if $0.isWanted, $0.reservesRoom { waiting[$0.serviceID ?? "", default: []].append($0.id) }
        }
        guard waiting.count > 1 else { return [] }
        let all: [ObjectID] = waiting.sorted { $0.key < $1.key }.flatMap(\.value)
        var queue: TaskQueue = TaskQueue(all, in: context.store) { PolicySet(context.store).policy(of: $0).weight }
        var (ahead, seen): ([TaskQueue.Entry], Set<ObjectID>) = ([], [])
        while let entry = queue.next() {
            guard entry.service == task.serviceID else {
                if seen.insert(entry.service).inserted { ahead.append(entry) }
                continue
            }
            guard !ahead.isEmpty else { return ["It is first in the queue of \(waiting.count) services."] }
            return context.lines(ahead) { line($0, before: entry, queue.shares) }
        }
        return []
    }

    /// A limited caller learns no name or number of another stack.
    private func line(_ other: TaskQueue.Entry, before own: TaskQueue.Entry, _ shares: StackShares) -> String {
        func share(_ stack: String) -> String {
            "\(Int((shares.share(of: stack) * 100).rounded()))% at weight \(shares.weight(of: stack))"
        }
        var (reason, numbers): (String, String) = ("it has waited longer", "")
        if other.priority > own.priority {
            (reason, numbers) = ("its priority is higher", " (\(other.priority) against \(own.priority))")
        } else if other.precedence == .firstInPriority, own.precedence != .firstInPriority {
            reason = "it is a global service, or is being updated"
        } else if other.stack == own.stack, other.precedence < own.precedence {
            reason = "it has one possible node, or had its room before"
        } else if other.stack != own.stack {
            let isSmaller: Bool = shares.rank(of: other.stack).0 < shares.rank(of: own.stack).0
            reason = isSmaller ? "its stack has a smaller share" : "the shares are equal, and it is its stack's turn"
            numbers = " (\(share(other.stack)) against \(share(own.stack)))"
        }
        guard let service = context.store.services[other.service], context.audience.seesService(service) else {
            return "Ahead in the queue: a service of another stack, because \(reason)."
        }
        return "Ahead in the queue: \(service.spec.name), because \(reason)\(numbers)."
    }
}
