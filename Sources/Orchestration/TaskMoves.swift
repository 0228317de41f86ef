import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Carries out rebalancing. A move starts a second task in the slot, and stops the original once the new one has served
/// for the update's monitoring time. If anything goes wrong before that, the original stays.
extension Workspace {
    private enum MoveStep {
        case wait(until: Timestamp?)
        /// `stops` is the task of the two that has to go.
        case end(TaskMove.State, stops: SwarmTask? = nil, failure: String? = nil)
    }

    /// Ends the moves that are over. It runs before the steps that expect one task in a slot.
    mutating func followMoves(of stored: Service) -> Service {
        var tasks: [SwarmTask] = []
        for slot in slots(of: stored).values {
            for task in slot.tasks where task.move?.state == .started || task.hasFailedAfterMove { tasks.append(task) }
        }
        guard !tasks.isEmpty || stored.placementState?.moveFailures != nil else { return stored }
        var service = stored
        var failures = remembered(service.placementState?.moveFailures ?? [:])
        for var task in tasks.sorted(by: { $0.id < $1.id }) {
            guard let move = task.move else { continue }
            switch step(of: task, move, service) {
            case .wait(let time): if let time { revisit(at: time) }
            case .end(let state, let stopped, let failure):
                // At most one batch ends at a time, so this may go a little over the draft's limit.
                task.move?.state = state
                draft.put(.task(task))
                if let stopped { want(.shutdown, of: stopped) }
                guard let failure else { continue }
                let count = (failures[move.target]?.count ?? 0) + 1
                failures[move.target] = .init(count: count, time: now, reason: String(failure.prefix(300)))
            }
        }
        service.editPlacement { $0.moveFailures = failures }
        draft.put(.service(service))
        return service
    }

    /// Starts the next moves of a service that has the label or a request.
    mutating func startMoves(of known: Service) {
        let isRequested = known.placementState?.isRebalanceRequested == true
        guard isRequested || known.spec.options.rebalance, var service = store.services[known.id] else { return }
        if RebalanceObstacle(of: service) == nil, continueMoves(of: service, isRequested ? .requested : .automatic) {
            return
        }
        guard isRequested else { return }
        service.editPlacement { $0.isRebalanceRequested = nil }
        draft.put(.service(service))
    }

    /// Returns false if no move is under way or about to start.
    private mutating func continueMoves(of service: Service, _ mode: Rebalancer.Mode) -> Bool {
        let config = service.spec.update
        var busy = 0
        for slot in slots(of: service).values {
            for task in slot.current {
                // The counts are not final before the scheduler has placed this task, which starts another plan.
                if task.status.state < .assigned, task.status.err == nil, task.move == nil { return true }
                if task.activeMove != nil { busy += 1 }
                guard task.move?.state == .completed, let since = task.runningSince else { continue }
                let free = since + config.effectiveMonitor + config.effectiveDelay
                guard config.effectiveDelay > .zero, free > now else { continue }
                busy += 1
                revisit(at: free)
            }
        }
        let room = RebalanceRules.batchSize(of: service.spec) - busy
        guard room > 0 else { return true }
        guard !draft.isFull else {
            revisit(at: now)
            return true
        }
        var chooser = rebalancer.take() ?? Rebalancer(of: store, at: now)
        let proposal = chooser.propose(for: service, in: store, limit: room, mode)
        rebalancer = chooser
        if let time = proposal.retryAt { revisit(at: time) }
        for move in proposal.moves {
            var task = createTask(of: service, in: .number(move.slot), desired: .running)
            task.move = TaskMove(original: move.task, source: move.source, target: move.target)
            if store.tasks[move.task]?.sharedNetworks.isEmpty == false { task.awaitsRouting = true }
            draft.put(.task(task))
        }
        return busy > 0 || !proposal.moves.isEmpty || proposal.isQueued
    }

    private func step(of task: SwarmTask, _ move: TaskMove, _ service: Service) -> MoveStep {
        if task.isStopped, task.hasFailed || task.isCurrent && !mustLeaveNode(task) {
            return .end(.failed, failure: task.status.err ?? "the task exited")
        }
        guard task.isCurrent, !task.isStopped else { return .end(.cancelled) }
        guard let original = store.tasks[move.original], original.isCurrent, !original.isStopped else {
            return .end(task.nodeID == nil ? .cancelled : .completed)
        }
        guard !task.isHeld else { return .wait(until: nil) }
        let isOutdated = !task.isUpToDate(with: service, on: store.nodes[move.target])
        if isOutdated || original.isHeld || RebalanceObstacle(of: service) != nil || mustLeaveNode(task)
            || unfit.contains(task.id) || violatesPlacement(task, service)
        {
            return .end(.cancelled, stops: task)
        }
        if task.status.state < .assigned, let error = task.status.err {
            return .end(.failed, stops: task, failure: error)
        }
        if task.isRoutedEverywhere {
            let end = (task.runningSince ?? task.status.timestamp) + service.spec.update.effectiveMonitor
            return end > now ? .wait(until: end) : .end(.completed, stops: original)
        }
        let deadline = task.createdAt + (service.spec.options.updateDeadline ?? RebalanceRules.probation)
        guard deadline <= now else { return .wait(until: deadline) }
        return .end(.failed, stops: task, failure: "the task did not become ready before update.deadline")
    }

    /// A node that has been down gets a fresh start.
    private func remembered(_ failures: [String: PlacementState.MoveFailure]) -> [String: PlacementState.MoveFailure] {
        failures.filter { node, failure in
            store.nodes[node].map { $0.status.state != "down" } == true
                && failure.time + RebalanceRules.failureMemory > now
        }.mapValues { .init(count: $0.count, time: min($0.time, now), reason: $0.reason) }
    }
}

extension SwarmTask {
    /// Such a task is replaced elsewhere in the end, and would be moved to the same node again.
    fileprivate var hasFailedAfterMove: Bool {
        move?.state == .completed && hasFailed && status.timestamp < createdAt + RebalanceRules.probation
    }
}
