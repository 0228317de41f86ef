package import Store
package import SwarmCore
package import SwarmModel

/// The stops of a service's tasks that are held back. It plans on a copy, so it has the planner's own answers.
package struct StopSurvey {
    private static let maximumActions: Int = 500

    /// By the names of their tasks.
    package let held: [HeldStop]

    /// For a node that is about to be drained: the services whose tasks there would have to wait for others.
    package static func warnings(
        aboutDraining node: Node, in store: ObjectStore, at now: Timestamp, for principal: Principal
    ) -> [String] {
        var seen: Set<ObjectID?> = []
        return store.tasks(onNode: node.id).compactMap { task in
            guard task.isLive, task.partnerID == nil,
                principal.covers(stack: task.serviceLabels?[StackLabel.namespace]),
                seen.insert(task.serviceID).inserted,
                case .wait(let protection, let subject, nil) = DisruptionBudget.answer(
                    toStop: task, for: .drain, in: store, at: now), [.disruptionMax, .memberTurn].contains(protection)
            else { return nil }
            return "\(task.displayName) runs on until its turn: it waits for \(subject). Keep \(node.displayName) up "
                + "until the drain is complete"
        }
    }

    package init(of service: Service, in store: ObjectStore, at now: Timestamp) {
        var work = Workspace(
            draft: StoreDraft(store, maximumActions: Self.maximumActions), now: now, generator: SeededGenerator(seed: 0)
        )
        work.advanceVolumeOperations()
        // That reads every task of the swarm, and only these protections can hold such a stop for long.
        if service.spec.options.takesTurns { work.findWhatNoLongerFits() }
        if !service.spec.isJob { work.consider(service) }
        var found: [HeldStop] = work.heldStops.values.filter {
            $0.task.serviceID == service.id && work.store.tasks[$0.task.id]?.isCurrent == true
        }
        if found.contains(where: { $0.cause == .update }) {
            let deadline: Timestamp? = ServiceSurvey(of: service, in: store, at: now).deadline
            for index in found.indices where found[index].cause == .update { found[index].deadline = deadline }
        }
        held = found.sorted { ($0.task.displayName, $0.task.id) < ($1.task.displayName, $1.task.id) }
    }
}
