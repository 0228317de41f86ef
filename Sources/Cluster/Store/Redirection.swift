package import SwarmCore
package import SwarmModel

/// Gives a task that a node has rejected for its own condition a try on another node, which counts as no failure.
///
/// Each node is excused once for a slot, so an image that fits nowhere still fails its update.
package enum Redirection {
    /// How long a rejection is held against its node. The slot's history keeps the task for as long.
    package static let period: Duration = .seconds(900)

    /// When the task's rejection stops counting. Nil if it has, or if there was none.
    package static func expiry(of task: SwarmTask, at now: Timestamp) -> Timestamp? {
        task.status.isRedirected && task.status.timestamp + period > now ? task.status.timestamp + period : nil
    }

    /// For a task that has just been rejected.
    static func apply(to task: inout SwarmTask, in store: ObjectStore, at now: Timestamp) {
        guard task.status.reason == .nodeDiskFull, task.partnerID == nil, hasOtherNode(task, in: store, at: now) else {
            return
        }
        (task.status.isInterrupted, task.status.reason) = (true, .nodeUnsuitable)
    }

    private static func hasOtherNode(_ task: SwarmTask, in store: ObjectStore, at now: Timestamp) -> Bool {
        // A move has chosen its node, and has its own way to fail.
        guard let service = task.serviceID, task.slot != nil, task.move == nil, task.volumeWait == nil else {
            return false
        }
        var tried: Set<ObjectID?> = []
        store.forEachTask(ofService: service) {
            if $0.slot == task.slot, $0.spec.meansSame(as: task.spec), expiry(of: $0, at: now) != nil {
                tried.insert($0.nodeID)
            }
        }
        return tried.insert(task.nodeID).inserted
            && store.nodes.sorted.contains {
                !tried.contains($0.id) && $0.status.state == "ready" && $0.spec.availability == "active"
                    && $0.satisfies(task.spec.placement)
            }
    }
}
