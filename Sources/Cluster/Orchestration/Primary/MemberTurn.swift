package import Store
import SwarmCore
package import SwarmModel

/// Whether a task with a `primary.*` probe may be stopped on purpose now: one member at a time, and the primary last.
package enum MemberTurn: Equatable {
    case free
    /// The text follows "waits for".
    case waits(String)
    /// The task stays until another one is the primary.
    case handsOver

    package init(of task: SwarmTask, in store: ObjectStore) {
        self = .free
        guard task.options.hasPrimaryProbe, task.isLive, store.nodes[task.nodeID ?? ""]?.cannotStop(task) == false,
            let service = store.services[task.serviceID ?? ""]
        else { return }
        let others: [SwarmTask] = store.tasks(ofService: service.id).filter { $0.id != task.id && $0.isCurrent }
        let ready: [SwarmTask] = others.filter {
            $0.isServing && ![.undecided, .rival].contains($0.role)
                && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        let missing: SwarmTask? = others.first { other in
            other.displayName != task.displayName && !ready.contains { $0.displayName == other.displayName }
        }
        let hasCommand: Bool = task.options.primaryHandOver != nil
        let hasFailed: Bool = task.status.roleReport?.handOverFailure != nil
        // Stopping it between its demotion and the other's promotion could leave the service without a primary.
        if task.isHandingOver == true, hasCommand, !task.status.claimsPrimary || !hasFailed,
            !others.contains(where: { $0.role == .primary }), others.contains(where: { $0.status.roleReport != nil })
        {
            self = .handsOver
        } else if !task.isServing && !task.status.claimsPrimary || task.role == .rival {
            return
        } else if let missing {
            self = .waits("\(missing.displayName) to be ready")
        } else if task.status.roleReport == nil, !ready.contains(where: { $0.role == .primary }), !ready.isEmpty {
            self = .waits("an answer to its primary probe")
        } else if task.status.claimsPrimary, !ready.contains(where: { $0.role == .primary }) {
            if let leaving = ready.first(where: { store.nodes[$0.nodeID ?? ""]?.spec.availability == "drain" }) {
                self = .waits("\(leaving.displayName) to leave its drained node")
            } else if hasCommand, ready.contains(where: { $0.role == .replica }) {
                self = .handsOver
            }
        }
    }

    /// Follows "waits for"; nil if the task may stop. It may quote the hand-over command's output.
    package static func obstacle(to task: SwarmTask, in store: ObjectStore) -> String? {
        switch MemberTurn(of: task, in: store) {
        case .free: nil
        case .waits(let subject): subject
        case .handsOver:
            "another task to become the primary"
                + (task.status.roleReport?.handOverFailure.map { "; primary.hand-over fails with " + $0 } ?? "")
        }
    }
}

extension Workspace {
    mutating func assignRoles(of service: Service) {
        let choice = RoleChoice(of: service.id, in: store, at: now)
        for task in choice.changed { draft.put(.task(task)) }
        if let time = choice.revisitAt { revisit(at: time) }
    }

    /// Call it for a task that would stop now. A hand-over goes on for as long as each plan asks.
    mutating func takeTurn(toStop known: SwarmTask) -> Bool {
        guard !SidecarTurn(store: store).holdsBack(known) else { return false }
        let turn = MemberTurn(of: store.tasks[known.id] ?? known, in: store)
        if turn == .handsOver { tasksHandingOver.insert(known.id) }
        return turn == .free
    }

    /// Ends the service's part of a plan.
    mutating func recordHandOvers(of service: Service) {
        var changed: [SwarmTask] = []
        store.forEachTask(ofService: service.id) { task in
            if (task.isHandingOver == true) != tasksHandingOver.contains(task.id) { changed.append(task) }
        }
        for var task in changed.sorted(by: { $0.id < $1.id }) where !draft.isFull {
            task.isHandingOver = tasksHandingOver.contains(task.id) ? true : nil
            draft.put(.task(task))
        }
    }
}
