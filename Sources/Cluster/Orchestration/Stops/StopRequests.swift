import Store
import SwarmCore
import SwarmModel

/// The only code that stops tasks. A feature asks with its cause, and asks again in each plan until it is granted.
extension Workspace {
    /// Stops the task if ``DisruptionBudget`` allows it, and returns whether it did.
    ///
    /// With `removing`, the task leaves no history.
    @discardableResult mutating func requestStop(
        _ task: SwarmTask, for cause: StopCause, removing: Bool = false, deadline: Timestamp? = nil
    ) -> Bool {
        guard mayStop(task, for: cause, deadline: deadline) else { return false }
        var stopped: SwarmTask = store.tasks[task.id] ?? task
        if cause == .nodeLost || cause == .partnerStopped, stopped.isCurrent, Resumption.mayFollow(stopped, in: store) {
            stopped.isResumable = true
        }
        stopped.desiredState = max(stopped.desiredState, removing ? .remove : .shutdown)
        draft.put(.task(endingUnreported(stopped)))
        return true
    }

    /// For a feature that stops several tasks or none. It begins a hand-over, which lasts while each plan asks.
    mutating func mayStop(_ task: SwarmTask, for cause: StopCause, deadline: Timestamp? = nil) -> Bool {
        let answer: StopAnswer = answer(toStop: task, for: cause)
        guard answer != .go else { return true }
        heldStops[task.id] = HeldStop(task: task, cause: cause, answer: answer, deadline: deadline)
        if case .handOver(let primary, _) = answer {
            tasksHandingOver.insert(primary)
            // The other members' stops in this plan must see it.
            if var member = store.tasks[primary], draft.accepts(.task, primary) {
                member.isHandingOver = true
                draft.put(.task(member))
            }
            // The partner's plan ends a hand-over that nobody asks for.
            if primary != task.id { awaitsOtherService = true }
        }
        return false
    }

    /// What a request would get. It begins nothing.
    mutating func answer(toStop task: SwarmTask, for cause: StopCause) -> StopAnswer {
        let answer: StopAnswer = budget.answer(toStop: task, for: cause, in: draft, at: now)
        if case .wait(_, _, let end?) = answer { revisit(at: end) }
        return answer
    }

    /// Whether the task has to wait for more than a hand-over, so that its stop is not worth preparing.
    mutating func isStopHeld(_ task: SwarmTask, for cause: StopCause, deadline: Timestamp? = nil) -> Bool {
        answer(toStop: task, for: cause).isWait && !mayStop(task, for: cause, deadline: deadline)
    }

    /// Whether a standby for the task could take the room of a slot that its stop waits for.
    mutating func awaitsUnplacedSlot(_ task: SwarmTask, for cause: StopCause, of service: Service) -> Bool {
        UnplacedSlot.mayBeAwaited(in: service, of: store) && answer(toStop: task, for: cause).awaitsTurn
    }

    /// A primary gets no traffic without its sidecars, and its database does not notice. So the role moves.
    mutating func handOverWithoutSidecar(in service: Service) {
        guard service.spec.options.primaryHandOver != nil, !store.mutations.contains(.judgesSidecarAlone) else {
            return
        }
        for task in store.tasks(ofService: service.id)
        where task.isLive && !task.isHeld && task.status.state == .running && !store.hasSidecars(task) {
            guard !store.sidecars(ofTask: task.id).contains(where: { $0.isResumable == true }) else { continue }
            if MemberTurn(of: task, in: store)?.needsHandOver == true { tasksHandingOver.insert(task.id) }
        }
    }

    /// Ends a plan, because a sidecar's part of it may ask for its partner's hand-over.
    mutating func recordHandOvers() {
        let asked: [SwarmTask] = tasksHandingOver.compactMap { store.tasks[$0] }
        var changed: [SwarmTask] = asked.filter { $0.isHandingOver != true }
        for service in plannedServices.union(asked.compactMap(\.serviceID)).compactMap({ store.services[$0] }) {
            changed += awakeSlots(of: service).tasks.filter {
                $0.isHandingOver == true && !tasksHandingOver.contains($0.id)
            }
        }
        for var task in changed.sorted(by: { $0.id < $1.id }) {
            guard !draft.isFull else { return revisit(at: now) }
            task.isHandingOver = tasksHandingOver.contains(task.id) ? true : nil
            draft.put(.task(task))
        }
    }

    /// No agent will report the end of a task that none knows of.
    private func endingUnreported(_ stopped: SwarmTask) -> SwarmTask {
        guard !stopped.isStopped, !stopped.mayHoldLease else { return stopped }
        var task: SwarmTask = stopped
        if let node = task.nodeID, !store.nodes.contains(node) {
            task.status.state = .orphaned
            task.status.timestamp = now
            task.status.message = "node was removed"
        } else if task.status.state < .assigned {
            task.status.state = .shutdown
            task.status.timestamp = now
            task.status.message = "shutdown"
            task.status.setError(nil)
        } else if store.nodes[task.nodeID ?? ""]?.cannotStop(task) == true {
            task.isAbandoned = true
        }
        return task
    }
}
