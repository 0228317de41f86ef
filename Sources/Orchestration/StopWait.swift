package import Store
package import SwarmCore
package import SwarmModel

/// The earlier tasks of a slot that must stop before a prepared task starts.
package struct StopWait {
    package let stopping: [SwarmTask]
    /// The prepared task starts at this time even if they still run.
    package let deadline: Timestamp

    /// Returns nil if no task of the slot is stopping. A task on a node that is down does not count.
    package init?(of task: SwarmTask, among slot: [SwarmTask], in store: ObjectStore) {
        stopping = slot.filter { other in
            !other.isCurrent && !other.isStopped && store.nodes[other.nodeID ?? ""]?.cannotStop(other) != true
        }
        guard let longest = stopping.map(\.longestStop).max() else { return nil }
        let wait = max(Reconciler.maximumStopWait, longest + Reconciler.stopWaitMargin)
        deadline = max(task.startAfter ?? .zero, task.handoverAt ?? task.createdAt) + wait
    }
}
