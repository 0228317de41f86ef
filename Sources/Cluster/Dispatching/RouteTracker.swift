package import Store
package import SwarmCore
package import SwarmModel

/// A point in one node's assignment stream.
package struct StreamPosition: Sendable, Equatable {
    package var session: SessionID
    package var version: UInt64

    package init(session: SessionID, version: UInt64) { (self.session, self.version) = (session, version) }
}

/// Finds out on the leader when all nodes have added a task to their balancers and DNS records, or removed it.
///
/// Nodes confirm a position of their assignment stream, not single tasks, so one answer covers every change before it.
/// A node has one request outstanding at most, and gets none if it has been sent nothing since its last answer.
/// Only the result is stored, in the task. A new leader finds the tasks without a result and asks again.
package struct RouteTracker: Sendable {
    /// What the leader can expect of a node.
    package enum Peer: Sendable {
        /// Its host is alive, although its daemon may be restarting.
        case confirms
        /// Its host is dead, or it has left the swarm.
        case gone
    }

    /// The requests to send, and the nodes that did not answer in time.
    package struct Outcome: Sendable {
        package var messages: [Dispatcher.Outgoing] = []
        package var overdue: [ObjectID] = []
    }

    private enum Goal: Sendable {
        case routed, unrouted

        init?(_ task: SwarmTask) {
            guard task.status.state == .running else { return nil }
            // A sidecar stops only once its partner has no traffic.
            let isPaused: Bool = task.sidecars != nil && task.status.isNotReady == true
            if task.desiredState >= .shutdown || task.status.isWithdrawn || isPaused {
                guard task.isUnrouted != true, task.isAbandoned != true, !task.isAttachment,
                    !task.sharedNetworks.isEmpty
                else { return nil }
                self = .unrouted
            } else {
                guard task.awaitsRouting == true, task.status.isNotReady != true else { return nil }
                // Balancers leave the task out until it listens where the others do.
                guard task.status.ownPorts?.awaited.isEmpty != false else { return nil }
                self = .routed
            }
        }
    }

    /// Tasks that changed together and wait for the same nodes.
    private struct Barrier: Sendable {
        var tasks: [ObjectID]
        /// The store's index, which the nodes must have applied.
        var index: UInt64
        var createdAt: Instant
        var missing: Set<ObjectID>

        var endsAt: Instant { missing.isEmpty ? createdAt : createdAt + DrainSettings.confirmationTimeout }
    }

    private struct Progress: Sendable {
        var confirmed: StreamPosition?
        /// The store's index at which the node's stream was at `confirmed`.
        var index: UInt64 = 0
        var request: (position: StreamPosition, index: UInt64, sentAt: Instant)?
        /// The numbers of the barriers that wait for the node, oldest first.
        var barriers: [Int] = []
    }

    /// A request without an answer is repeated after this time.
    static let retryInterval: Duration = .seconds(1)
    /// How often deadlines and the liveness of the missing nodes are checked.
    static let checkInterval: Duration = .milliseconds(250)

    /// The barrier is nil until the next ``advance(_:_:at:peer:)``.
    private var tracked: [ObjectID: (goal: Goal, barrier: Int?)] = [:]
    private var fresh: Set<ObjectID> = []
    private var barriers: [Int: Barrier] = [:]
    private var nextBarrier: Int = 0
    private var nodes: [ObjectID: Progress] = [:]
    private var answered: Set<ObjectID> = []
    /// Nodes that cannot be asked yet, because the dispatcher is behind their barriers.
    private var deferred: Set<ObjectID> = []
    private var presence: NetworkPresence = NetworkPresence()
    private var finished: [ObjectID: Goal] = [:]
    private var hasScanned: Bool = false
    /// When to call ``advance(_:_:at:peer:)`` although nothing has happened.
    package private(set) var nextDeadline: Instant?

    package init() {}

    /// Whether ``advance(_:_:at:peer:)`` has anything to do.
    package func isDue(at now: Instant) -> Bool {
        !hasScanned || !fresh.isEmpty || !answered.isEmpty || nextDeadline.map { $0 <= now } == true
    }

    /// Must be called with every committed transaction.
    package mutating func note(_ commit: Commit) {
        for change in commit.changes {
            if hasScanned, case .task(let old)? = change.before { presence.add(-1, of: old) }
            if hasScanned, case .task(let new)? = change.after { presence.add(1, of: new) }
            switch (change.before, change.after) {
            case (_, .task(let task)): track(task.id, Goal(task))
            case (.task(let task), nil): track(task.id, nil)
            case (.node(let node), nil): answered.insert(node.id)
            default: break
            }
        }
    }

    /// Must follow each of the dispatcher's rounds.
    package mutating func roundFinished() { answered.formUnion(exchange(&deferred, with: [])) }

    /// A node has applied its stream up to `position`.
    package mutating func confirm(_ position: StreamPosition, by node: ObjectID) {
        guard let request = nodes[node]?.request, request.position == position else { return }
        nodes[node]?.confirmed = position
        nodes[node]?.index = request.index
        nodes[node]?.request = nil
        answered.insert(node)
    }

    /// Asks the nodes that are missing, and ends the waits that are over.
    package mutating func advance(
        _ store: ObjectStore, _ dispatcher: Dispatcher, at now: Instant, peer: (ObjectID) -> Peer
    ) -> Outcome {
        if !hasScanned {
            store.tasks.forEach { task in
                track(task.id, Goal(task))
                presence.add(1, of: task)
            }
        }
        hasScanned = true
        var outcome: Outcome = Outcome()
        var due: Set<ObjectID> = answered.union(addBarriers(store, at: now))
        answered = []
        let isCheckDue: Bool = nextDeadline.map { $0 <= now } ?? false
        if isCheckDue {
            nextDeadline = nil
            for (id, progress) in nodes where !progress.barriers.isEmpty { due.insert(id) }
        }
        for id in due.sorted() {
            let kind: Peer = store.nodes.contains(id) ? peer(id) : .gone
            guard let position = update(id, kind, dispatcher.position(of: id), index: dispatcher.index, at: now)
            else { continue }
            outcome.messages.append(Dispatcher.Outgoing(node: id, message: .confirmRoutes(position)))
        }
        if isCheckDue {
            var overdue: Set<ObjectID> = []
            for (number, barrier) in barriers where barrier.endsAt <= now {
                // Nodes are not blamed for tasks that have ended in the meantime.
                if finish(number) { overdue.formUnion(barrier.missing) }
            }
            outcome.overdue = overdue.sorted()
        }
        nextDeadline = barriers.isEmpty ? nil : nextDeadline ?? now + Self.checkInterval
        return outcome
    }

    /// Whether ``takeResults(for:limit:)`` has anything to return.
    package var hasResults: Bool { !finished.isEmpty }

    /// The writes that record finished waits, made from the store that they will be applied to.
    package mutating func takeResults(for store: ObjectStore, limit: Int) -> [StoreAction] {
        var actions: [StoreAction] = []
        for id in finished.keys.sorted() where actions.count < limit {
            guard let goal = finished.removeValue(forKey: id), var task = store.tasks[id], Goal(task) == goal else {
                continue
            }
            task.awaitsRouting = nil
            if goal == .unrouted { task.isUnrouted = true }
            actions.append(.update(.task(task)))
        }
        return actions
    }

    /// A write did not go into the log. Results that it held are returned again.
    package mutating func writeRefused(_ transaction: Transaction) {
        for case .update(.task(let task)) in transaction.actions {
            guard let entry = tracked[task.id], let number = entry.barrier, barriers[number] == nil else { continue }
            finished[task.id] = entry.goal
        }
    }

    private mutating func track(_ id: ObjectID, _ goal: Goal?) {
        guard tracked[id]?.goal != goal else { return }
        tracked[id] = goal.map { ($0, nil) }
        finished[id] = nil
        if goal == nil { fresh.remove(id) } else { fresh.insert(id) }
    }

    /// Makes barriers for the new tasks, and returns the nodes that they wait for.
    private mutating func addBarriers(_ store: ObjectStore, at now: Instant) -> Set<ObjectID> {
        var groups: [[ObjectID]: [ObjectID]] = [:]
        for id in fresh { groups[store.tasks[id]?.sharedNetworks.map(\.id).sorted() ?? [], default: []].append(id) }
        fresh = []
        var concerned: Set<ObjectID> = []
        for (networks, tasks) in groups {
            nextBarrier += 1
            let missing: Set<ObjectID> = routers(on: networks, in: store)
            barriers[nextBarrier] = Barrier(tasks: tasks, index: store.index, createdAt: now, missing: missing)
            for id in tasks { tracked[id]?.barrier = nextBarrier }
            for id in missing { nodes[id, default: Progress()].barriers.append(nextBarrier) }
            if missing.isEmpty { finish(nextBarrier) }
            concerned.formUnion(missing)
        }
        return concerned
    }

    /// Every node serves published ports. Only a node's own containers use its balancers on other networks.
    private func routers(on networks: [ObjectID], in store: ObjectStore) -> Set<ObjectID> {
        if networks.contains(where: { store.networks[$0]?.spec.ingress == true }) { return Set(store.nodes.ids) }
        return presence.nodes(on: networks)
    }

    /// Releases the barriers that no longer wait for the node. Returns the position to ask it for, if any.
    private mutating func update(
        _ id: ObjectID, _ peer: Peer, _ position: StreamPosition?, index: UInt64, at now: Instant
    ) -> StreamPosition? {
        guard var progress = nodes.removeValue(forKey: id) else { return nil }
        defer { if peer != .gone { nodes[id] = progress } }
        if position != nil, position == progress.confirmed { progress.index = index }
        let released: ArraySlice<Int> = progress.barriers.prefix { number in
            peer != .confirms || barriers[number].map { $0.index <= progress.index } ?? true
        }
        for number in released {
            barriers[number]?.missing.remove(id)
            if barriers[number]?.missing.isEmpty == true { finish(number) }
        }
        progress.barriers.removeFirst(released.count)
        guard let oldest = progress.barriers.first else { return nil }
        guard barriers[oldest].map({ $0.index <= index }) ?? true else {
            deferred.insert(id)
            return nil
        }
        guard let position else { return nil }
        if let request = progress.request, request.position.session == position.session {
            guard now - request.sentAt >= Self.retryInterval else { return nil }
            // The same position again: a busy node might never catch up with a moving one.
            progress.request?.sentAt = now
            return request.position
        }
        progress.request = (position, index, now)
        return position
    }

    /// Returns whether any task still waited for the barrier.
    @discardableResult
    private mutating func finish(_ number: Int) -> Bool {
        let tasks: [ObjectID] = barriers.removeValue(forKey: number)?.tasks ?? []
        let waiting: [ObjectID] = tasks.filter { tracked[$0]?.barrier == number }
        for id in waiting { finished[id] = tracked[id]?.goal }
        return !waiting.isEmpty
    }
}

extension RouteTracker {
    /// Sets `awaitsRouting` in a status update that makes a task serve during an update, or with sidecars.
    ///
    /// Nothing waits for other new tasks, so they cost no confirmation and no second write.
    package static func marking(_ action: StoreAction, in store: ObjectStore) -> StoreAction {
        guard case .update(.task(var task)) = action, task.status.state == .running, task.status.isNotReady != true,
            task.desiredState <= .running, let service = task.serviceID, !task.sharedNetworks.isEmpty,
            let former = store.tasks[task.id]?.status, former.state < .running || former.isNotReady == true
        else { return action }
        var state: String?
        store.services.visit(service) { state = $0.updateStatus?.state }
        guard state?.hasSuffix("completed") == false || task.sidecars != nil else { return action }
        task.awaitsRouting = true
        return .update(.task(task))
    }
}
