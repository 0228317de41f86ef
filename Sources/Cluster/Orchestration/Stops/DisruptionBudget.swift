package import Store
package import SwarmCore
package import SwarmModel

/// Answers every request to stop a task. It judges a task together with its sidecars.
///
/// It reads the plan's draft, so the stops that the plan has granted already count.
package struct DisruptionBudget {
    /// A plan asks about many tasks of one service, and changes nothing while they wait.
    private var known: (service: ObjectID, changes: Int, outage: SlotOutage)?

    package init() {}

    /// For a caller outside a plan.
    package static func answer(
        toStop task: SwarmTask, for cause: StopCause, in store: ObjectStore, at now: Timestamp
    ) -> StopAnswer {
        var budget = DisruptionBudget()
        return budget.answer(toStop: task, for: cause, in: StoreDraft(store, maximumActions: 0), at: now)
    }

    mutating func answer(
        toStop asked: SwarmTask, for cause: StopCause, in draft: StoreDraft, at now: Timestamp
    ) -> StopAnswer {
        let store: ObjectStore = draft.store
        let task: SwarmTask = store.tasks[asked.id] ?? asked
        guard task.isLive else { return .go }
        let protections: [StopProtection] = cause.protections.filter { !store.mutations.contains($0.mutation) }
        if task.isHeld, protections.contains(.quarantine) {
            return .wait(.quarantine, subject: "the end of its quarantine")
        }
        guard protections.contains(where: { $0 != .quarantine }), let unit = TaskUnit(stopping: task, in: store) else {
            return .go
        }
        let member: MemberTurn? = MemberTurn(of: unit.main, in: store)
        let handOver: StopAnswer = .handOver(by: unit.main.id, failure: unit.main.status.roleReport?.handOverFailure)
        // Members are out for a moment while the role moves, and that must not interrupt the command.
        if protections.contains(.handOver), member?.isHandingOver == true { return handOver }
        for protection in protections {
            let answer: StopAnswer? =
                switch protection {
                case .quarantine: nil
                case .lastServingTask: LastServingTask(unit, for: cause, in: store, at: now).answer
                case .startingSlot: Self.startingSlot(beside: unit, in: store, at: now)
                case .memberTurn:
                    member?.obstacle.map { .wait(.memberTurn, subject: $0) }
                        ?? (member?.takesTurn == true ? ReturningSlot(beside: unit, in: store, at: now) : nil)?
                        .answer(for: .memberTurn)
                case .disruptionMax: limit(on: unit, for: cause, in: draft, at: now)
                case .handOver:
                    // A primary takes its turn for any cause, because its successor has to be ready.
                    member?.obstacleToHandOver.map { .wait(.memberTurn, subject: $0) }
                        ?? (member?.needsHandOver == true ? handOver : nil)
                }
            if let answer { return answer }
        }
        return .go
    }

    private mutating func limit(on unit: TaskUnit, for cause: StopCause, in draft: StoreDraft, at now: Timestamp)
        -> StopAnswer?
    {
        guard let limit = unit.service.spec.options.disruptionMax, draft.store.servesWithSidecars(unit.main) else {
            return nil
        }
        if known?.service != unit.service.id || known?.changes != draft.changes {
            known = (unit.service.id, draft.changes, SlotOutage(of: unit.service, in: draft.store))
        }
        guard let outage = known?.outage, cause.emptiesSlot || !outage.hasStandIn(for: unit.main) else { return nil }
        guard outage.count(apartFrom: unit.main) >= limit else {
            return ReturningSlot(beside: unit, in: draft.store, at: now)?.answer(for: .disruptionMax)
        }
        return .wait(
            .disruptionMax, subject: "\(outage.names(apartFrom: unit.main)) to serve (disruption.max=\(limit))")
    }

    private static func startingSlot(beside unit: TaskUnit, in store: ObjectStore, at now: Timestamp) -> StopAnswer? {
        guard unit.main.isServing else { return nil }
        let starting: [SwarmTask] = store.tasks(ofService: unit.service.id).filter {
            $0.isStartingFirstTime && !$0.isStandby && !unit.sharesSlot(with: $0) && !$0.awaitsVolume(of: unit.main)
        }
        guard let latest = starting.max(by: { ($0.updatedAt, $0.id) < ($1.updatedAt, $1.id) }) else { return nil }
        let end: Timestamp = min(latest.updatedAt, now) + VolumePacing.startTimeout
        return end > now ? .wait(.startingSlot, subject: "\(latest.displayName) to start", until: end) : nil
    }
}
