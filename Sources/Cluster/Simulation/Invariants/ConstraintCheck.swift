import Store
import SwarmCore
import SwarmModel

/// A task gets a node that meets its constraints. A new leader commits several plans at once, so each commit is judged
/// by the nodes and volumes that it has left behind.
enum ConstraintCheck {
    static func check(_ commits: [Commit], from before: ObjectStore, to after: ObjectStore) throws(Violation) {
        let new: [Commit] = commits.filter { $0.index > before.index }
        // No commits lead to the first state of a cluster that was created again.
        guard new.first?.previousIndex == before.index else {
            for task in after.tasks.sorted { try check(task, formerly: before.tasks[task.id], in: after) }
            return
        }
        var store: ObjectStore = before
        for commit in new {
            if commit.index == after.index { store = after } else { copyNodesAndVolumes(of: commit, to: &store) }
            for change in commit.changes {
                guard case .task(let task)? = change.after else { continue }
                let old: SwarmTask? = if case .task(let old)? = change.before { old } else { nil }
                try check(task, formerly: old, in: store)
            }
        }
    }

    private static func copyNodesAndVolumes(of commit: Commit, to store: inout ObjectStore) {
        var actions: [StoreAction] = []
        for change in commit.changes where [.node, .resource].contains((change.after ?? change.before)?.kind) {
            if let old = change.before { actions.append(.remove(old.kind, old.id)) }
            if let new = change.after { actions.append(.create(new)) }
        }
        _ = store.apply(Transaction(actions: actions, time: commit.time), at: commit.index)
    }

    private static func check(_ task: SwarmTask, formerly old: SwarmTask?, in store: ObjectStore) throws(Violation) {
        guard task.status.state >= .assigned, (old?.status.state ?? .new) < .assigned, !task.status.state.isTerminal,
            let node = task.nodeID.flatMap({ store.nodes[$0] }), !returnsAfterFailedMove(task, in: store)
        else { return }
        for text in task.spec.placement?.constraints ?? [] {
            guard let constraint = try? PlacementConstraint(text), constraint.matches(node) else {
                throw Violation(text: "task \(task.containerName) is on \(node.id) against its constraint \(text)")
            }
        }
    }

    /// After a failed move, a task starts where its data is until the next attempt.
    private static func returnsAfterFailedMove(_ task: SwarmTask, in store: ObjectStore) -> Bool {
        guard task.volumeWait == nil, let service = task.serviceID else { return false }
        return (task.volumeClaims ?? []).compactMap { store.volumes[$0.name] }.contains {
            $0.node == task.nodeID && $0.moveFailure?.returningServices.contains(service) == true
        }
    }
}
