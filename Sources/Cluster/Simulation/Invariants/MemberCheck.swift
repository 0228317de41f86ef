import Store
import SwarmCore
import SwarmModel

/// A primary hands over before a planned stop, members stop one at a time, and `disruption.max` holds.
struct MemberCheck {
    let stops: PlannedStops

    func check(_ losses: [SwarmTask], in world: World) throws(Violation) {
        for task in losses {
            let isMember: Bool = task.options.hasPrimaryProbe && stops.service.spec.options.hasPrimaryProbe
            if isMember, world.failover.primaries[stops.service.id] == task.id, let heir = heir(of: task) {
                throw Violation(text: "the primary \(task.containerName) stops without a hand-over to \(heir)")
            }
            // A slot that is given up, or that has another serving task, is not out afterwards.
            let out: Set<String> = slotsOut
            guard !stops.isRemoved(task), task.isCanary != true, out.contains(task.displayName) else { continue }
            let others: [String] = out.subtracting([task.displayName]).sorted()
            if let limit = stops.service.spec.options.disruptionMax, others.count >= limit {
                throw Violation(text: "\(task.containerName) stops despite disruption.max, while \(others) are out")
            }
            // A second claimant gets no traffic, and is no copy of the primary.
            let isRival: Bool = task.role == .rival || stops.after.tasks[task.id]?.assignedRole == .rival
            guard isMember, !isRival, !others.isEmpty else { continue }
            throw Violation(text: "the member \(task.containerName) stops while \(others) are out")
        }
    }

    /// A replica that could have taken over.
    private func heir(of task: SwarmTask) -> String? {
        guard task.role == .primary, task.status.claimsPrimary, stops.service.spec.options.primaryHandOver != nil,
            !stops.after.tasks(ofService: stops.service.id).contains(where: { $0.role == .primary && $0.id != task.id })
        else { return nil }
        return stops.tasks.first {
            $0.role == .replica && !$0.status.claimsPrimary && stops.serves($0) && stops.isHeard($0) && stops.goesOn($0)
        }?.containerName
    }

    /// The slots that should serve after the plan, and do not.
    private var slotsOut: Set<String> {
        let wanted: [SwarmTask] = stops.after.tasks(ofService: stops.service.id).filter {
            $0.isCanary != true && $0.desiredState <= .running
        }
        // A task that waits for a volume's operation may have no successor yet.
        let stopping: [SwarmTask] = stops.tasks.filter { stops.serves($0) && !stops.goesOn($0) && !stops.isRemoved($0) }
        let serving: [SwarmTask] = stops.tasks.filter { stops.serves($0) && stops.goesOn($0) }
        return Set((wanted + stopping).map(\.displayName)).subtracting(serving.map(\.displayName))
    }
}
