package import Store
package import SwarmCore
package import SwarmModel

/// What the dashboard's routes need of their node.
package protocol DashboardSource: Sendable {
    /// The swarm's objects at a moment not before the call. Fails unless the node is a manager with a quorum.
    func read() async throws(SwarmError) -> ObjectStore
    /// What this manager has now, without asking any other. Nil on all other nodes.
    func view() async -> ManagerView?
    func now() -> Timestamp
    func sleep(for duration: Duration) async
    /// The answers of those nodes that gave one in time.
    func counters(of nodes: [ObjectID]) async -> [ObjectID: NodeCounters]
    /// The answers of those nodes that gave one in time.
    func traffic(of nodes: [ObjectID]) async -> [ObjectID: NodeTraffic]
}

package struct ManagerView: Sendable {
    var store: ObjectStore
    var nodeID: ObjectID
    var leaderID: ObjectID?

    package init(store: ObjectStore, nodeID: ObjectID, leaderID: ObjectID?) {
        (self.store, self.nodeID, self.leaderID) = (store, nodeID, leaderID)
    }
}

/// The stacks that a caller may see. Callers with equal ones share their encoded answers.
struct VisibleStacks: Sendable, Hashable {
    static let all = VisibleStacks(names: nil)

    /// Nil without a limit.
    var names: [String]?

    /// Nil stands for a service outside any stack.
    func contains(_ stack: String?) -> Bool { names.map { names in stack.map(names.contains) ?? false } ?? true }

    func containsService(_ id: ObjectID, in store: ObjectStore) -> Bool {
        var isVisible = false
        store.services.visit(id) { isVisible = contains($0.stack) }
        return isVisible
    }
}

extension Service {
    var stack: String? { spec.labels?[StackLabel.namespace] }
}

extension ObjectStore {
    var nodesNotDown: [ObjectID] { nodes.sorted.filter { $0.status.state != "down" }.map(\.id) }
}
