import Store
import SwarmCore
import SwarmModel

/// The nodes from which a fence's witnesses are chosen. Those that are down would only keep every group incomplete.
struct WitnessRoster {
    /// A larger swarm gives each node the workers that follow it, so that an outage costs each of them little.
    private static let maximumWorkers: Int = 8

    private var managers: [ObjectID] = []
    private var workers: [ObjectID] = []
    /// A leader of release 0.5 grants no such lease, and a node of that release neither fences nor vouches.
    private var outdated: Set<ObjectID> = []
    private var allowsNewFences: Bool = true

    init(_ store: ObjectStore) {
        for node in store.nodes.sorted {
            let isManager: Bool = node.spec.role == "manager"
            let isDown: Bool = node.status.state == "down"
            if !node.description.isOfNewestLevel {
                outdated.insert(node.id)
                if isManager || !isDown { allowsNewFences = false }
            } else if !isDown {
                if isManager { managers.append(node.id) } else { workers.append(node.id) }
            }
        }
    }

    /// Returns nil while the task can get no fence, or no other terms.
    func terms(for task: SwarmTask, on node: Node) -> FenceTerms? {
        guard node.status.state != "down", !outdated.contains(node.id), task.fence != nil || allowsNewFences else {
            return nil
        }
        let first: Int = workers.indices.partitionPoint { workers[$0] >= node.id }
        let chosen: [ObjectID] = (0..<min(workers.count, Self.maximumWorkers)).map {
            workers[(first + $0) % workers.count]
        }
        // The node keeps the task for as long as the leader would wait anyway.
        let lease: Duration = max(FenceTerms.standardLease, Lease.longest(within: task.options.rescheduleAfter))
        return FenceTerms(holder: node.id, managers: managers, workers: chosen.sorted(), lease: lease)
    }
}
