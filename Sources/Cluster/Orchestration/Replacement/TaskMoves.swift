import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Rebalancing: starts the replacements that move tasks, and remembers the nodes on which they have failed.
extension Workspace {
    /// Forgets old failures, and counts the tasks that have failed soon after their move.
    mutating func reviewMoves(of stored: Service) {
        if let failures = stored.placementState?.moveFailures {
            var service: Service = stored
            service.editPlacement { $0.moveFailures = remembered(failures) }
            draft.put(.service(service))
        }
        let failed: [SwarmTask] = awakeSlots(of: stored).tasks.filter(\.hasFailedAfterMove)
        for var task in failed.sorted(by: { $0.id < $1.id }) {
            task.move?.state = .failed
            draft.put(.task(task))
            recordFailedMove(of: task, task.status.err ?? "the task exited")
        }
    }

    mutating func recordFailedMove(of task: SwarmTask, _ cause: String) {
        guard let node = task.move?.target, var service = store.services[task.serviceID ?? ""] else { return }
        var failures: [String: PlacementState.MoveFailure] = service.placementState?.moveFailures ?? [:]
        failures[node] = .init(count: (failures[node]?.count ?? 0) + 1, time: now, reason: String(cause.prefix(300)))
        service.editPlacement { $0.moveFailures = failures }
        draft.put(.service(service))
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
            let deadline: Timestamp = now + RebalanceRules.timeout(of: service.spec)
            startReplacement(
                TaskReplacement(.rebalance, .startFirst, of: move.task, deadline: deadline), in: .number(move.slot),
                of: service, move: TaskMove(original: move.task, source: move.source, target: move.target))
        }
        return busy > 0 || !proposal.moves.isEmpty || proposal.isQueued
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
