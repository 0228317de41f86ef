import Store
import SwarmModel

/// What the other members of a service with `primary.*` mean for one of them: one stops at a time, the primary last.
struct MemberTurn {
    private let task: SwarmTask
    private let store: ObjectStore
    private let others: [SwarmTask]
    /// Those of them that serve, and have a role.
    private let ready: [SwarmTask]

    init?(of task: SwarmTask, in store: ObjectStore) {
        guard task.options.hasPrimaryProbe else { return nil }
        self.task = task
        self.store = store
        others = store.tasks(ofService: task.serviceID ?? "").filter { $0.id != task.id && $0.isCurrent }
        ready = others.filter { store.surelyServes($0) && ![.undecided, .rival].contains($0.role) }
    }

    /// To stop the task between its demotion and the other's promotion could leave the service without a primary.
    var isHandingOver: Bool {
        task.isHandingOver == true && task.options.primaryHandOver != nil
            && (!task.status.claimsPrimary || task.status.roleReport?.handOverFailure == nil)
            && !others.contains { $0.role == .primary } && others.contains { $0.status.roleReport != nil }
    }

    /// A member that is out has no turn to wait for.
    var takesTurn: Bool { (task.isServing || task.status.claimsPrimary) && task.role != .rival }

    /// Follows "waits for"; nil if it is the task's turn.
    var obstacle: String? {
        guard takesTurn else { return nil }
        let missing: SwarmTask? = others.first { other in
            other.displayName != task.displayName && !ready.contains { $0.displayName == other.displayName }
        }
        if let missing { return "\(missing.displayName) to be ready" }
        // This one may be about to get the role.
        if let primary = others.first(where: {
            $0.isHandingOver == true && $0.status.roleReport?.handOverFailure == nil
        }) {
            return "the hand-over of \(primary.displayName)"
        }
        if task.status.roleReport == nil, !hasOtherPrimary, !ready.isEmpty { return "an answer to its primary probe" }
        guard isPrimary else { return nil }
        return ready.first { store.nodes[$0.nodeID ?? ""]?.spec.availability == "drain" }
            .map { "\($0.displayName) to leave its drained node" }
    }

    var obstacleToHandOver: String? {
        isPrimary && !store.mutations.contains(.stopsMembersTogether) ? obstacle : nil
    }

    /// Whether the task has the role, and its command can give that to a replica.
    var needsHandOver: Bool {
        isPrimary && task.options.primaryHandOver != nil && ready.contains { $0.role == .replica }
    }

    private var hasOtherPrimary: Bool { ready.contains { $0.role == .primary } }
    private var isPrimary: Bool { task.status.claimsPrimary && task.role != .rival && !hasOtherPrimary }
}
