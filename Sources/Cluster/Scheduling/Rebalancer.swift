package import Store
package import SwarmCore
package import SwarmModel

/// Chooses the tasks to move and their new nodes. It changes nothing in the store.
///
/// Measured load plays no part: it changes by itself, and tasks would follow it back and forth.
package struct Rebalancer {
    package struct Move: Sendable, Equatable {
        package let task: ObjectID
        package let slot: Int
        package let source: ObjectID
        package let target: ObjectID
    }

    package struct Proposal: Sendable {
        package var moves: [Move] = []
        /// When a move that is not possible now may have become so.
        package var retryAt: Timestamp?
        /// Whether a move waits only for other moves to the same node.
        package var isQueued = false
    }

    package enum Mode: Sendable {
        /// For the label: waits until a node has settled.
        case automatic
        case requested
        /// For a dry run: all moves of a request, one after the other.
        case preview
    }

    private static let queueInterval: Duration = .seconds(2)
    /// Other services free resources and tasks start to serve without a change that would wake this service's plan.
    private static let recheckInterval: Duration = .seconds(30)

    private let now: Timestamp
    private var ledger: NodeLedger
    private var locations: ServiceLocations
    /// The moves that are under way to each node.
    private var arrivals: [Int]

    /// Counts the moves that are under way as done.
    package init(of store: ObjectStore, at now: Timestamp) {
        var ledger = NodeLedger(of: store)
        var arrivals = ledger.totals.map { _ in 0 }
        store.tasks.forEach { task in
            guard let move = task.activeMove, let target = ledger.positions[move.target] else { return }
            arrivals[target] += 1
            if !task.holdsResources { _ = ledger.add(task.asAssigned, at: target) }
            if store.tasks[move.original]?.takesRoom == true, let source = ledger.positions[move.source] {
                ledger.discountTask(at: source)
            }
        }
        (self.now, self.ledger, self.arrivals) = (now, ledger, arrivals)
        locations = ServiceLocations(of: store, ledger)
    }

    /// Returns at most `limit` moves, and counts them as done in later calls. `store` is the plan so far.
    package mutating func propose(for service: Service, in store: ObjectStore, limit: Int, _ mode: Mode) -> Proposal {
        locations.store = store
        // A second reference would make the plan copy parts of the store at its next change.
        defer { locations.store = ObjectStore() }
        var choice = MoveChoice(service, ledger, locations, at: now)
        var proposal = Proposal()
        while proposal.moves.count < limit {
            let eligible = ledger.nodes.indices.filter { choice.accepts($0, ledger) }
            let open = eligible.filter { opening(of: $0, for: service, mode) == nil }
            guard let (source, target) = choice.best(among: open, ledger) else {
                let closed = eligible.filter { opening(of: $0, for: service, mode) != nil }
                noteWait(in: &proposal, choice, closed: closed, service, mode)
                break
            }
            let task = choice.take(from: source, to: target)
            _ = ledger.add(choice.template, at: target)
            ledger.discountTask(at: source)
            arrivals[target] += 1
            proposal.moves.append(
                Move(task: task.id, slot: task.slot, source: ledger.nodes[source].id, target: ledger.nodes[target].id))
        }
        return proposal
    }

    private func noteWait(
        in proposal: inout Proposal, _ choice: MoveChoice, closed: [Int], _ service: Service, _ mode: Mode
    ) {
        if choice.best(among: closed, ledger) != nil {
            proposal.retryAt = closed.compactMap { opening(of: $0, for: service, mode) }.min()
            let busy = closed.filter { arrivals[$0] >= RebalanceRules.maximumMovesPerNode }
            proposal.isQueued = choice.best(among: busy, ledger) != nil
        }
        guard choice.couldImproveLater(ledger) else { return }
        proposal.retryAt = min(proposal.retryAt ?? now + Self.recheckInterval, now + Self.recheckInterval)
    }

    /// When the node may next get a task of the service; nil if it may now.
    private func opening(of position: Int, for service: Service, _ mode: Mode) -> Timestamp? {
        guard mode != .preview else { return nil }
        var time = now
        if arrivals[position] >= RebalanceRules.maximumMovesPerNode { time = now + Self.queueInterval }
        // A date in the future comes from a leader whose clock was ahead.
        let changedAt = ledger.nodes[position].updatedAt
        if mode == .automatic, changedAt <= now + RebalanceRules.nodeSettleTime {
            time = max(time, changedAt + RebalanceRules.nodeSettleTime)
        }
        if let failure = service.placementState?.moveFailures?[ledger.nodes[position].id] {
            time = max(time, RebalanceRules.retryTime(after: failure))
        }
        return time > now ? time : nil
    }
}

extension SwarmTask {
    /// The task as the ledger will see it once it has its node.
    var asAssigned: SwarmTask {
        var task = self
        task.status.state = .assigned
        return task
    }
}
