import Admission
package import Reports
import Scheduling
package import Store
package import SwarmCore
package import SwarmModel

extension RebalanceReport {
    /// The most planned moves that a report lists.
    package static let maximumMoves = 1000

    /// Planning is the expensive part, which a client that follows the progress does not need.
    package init(of service: Service, in store: ObjectStore, at now: Timestamp, plans: Bool) {
        func name(_ node: ObjectID) -> String { store.nodes[node]?.description.hostname ?? node }
        self.init(isRequested: service.placementState?.isRebalanceRequested == true)
        obstacle = RebalanceObstacle(of: service)?.reason
        var moved: [SwarmTask] = []
        store.forEachTask(ofService: service.id) { if $0.move != nil { moved.append($0) } }
        moves = moved.sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }.compactMap { task in
            task.move.map {
                Move(
                    task: task.displayName, from: name($0.source), to: name($0.target), id: task.id,
                    state: $0.state.rawValue)
            }
        }
        failures = (service.placementState?.moveFailures ?? [:]).map { "node \(name($0.key)): \($0.value.reason)" }
            .sorted()
        guard plans, obstacle == nil else { return }
        var rebalancer = Rebalancer(of: store, at: now)
        planned = rebalancer.propose(for: service, in: store, limit: Self.maximumMoves, .preview).moves.map {
            Move(task: "\(service.spec.name).\($0.slot)", from: name($0.source), to: name($0.target), state: "planned")
        }
        if !planned.isEmpty, let warning = PlacementCheck.volumeWarning(for: service.spec) { warnings = [warning] }
    }
}

extension SwarmEvent {
    /// The event for a move that has started or ended; nil for any other change.
    package init?(moveIn change: StoreChange, at time: Timestamp, nodeName: (ObjectID) -> String) {
        guard case .task(let task) = change.after, let move = task.move else { return nil }
        if case .task(let old) = change.before, old.move?.state == move.state { return nil }
        let attributes = [
            "name": task.serviceName ?? "", "state": move.state.rawValue, "task": task.displayName, "task.id": task.id,
            "from": nodeName(move.source), "to": nodeName(move.target),
        ]
        self.init(
            type: "service", action: "rebalance", actorID: task.serviceID ?? "", attributes: attributes, scope: "swarm",
            time: time)
        stack = task.serviceLabels?[StackLabel.namespace]
    }
}
