import Admission
import Allocation
import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A copy of the store on a clock of its own, which the leader's planner and ``AssumedNodes`` move on.
struct RehearsedSwarm {
    /// Schedules set timers without end, so the clock stops after this many that bring the change no further.
    private static let maximumIdleTimers: Int = 3

    private(set) var store: ObjectStore
    private(set) var time: Timestamp
    private(set) var trace: RehearsalTrace
    /// Whether a limit has ended it.
    private(set) var isCutShort: Bool = false
    private let limits: Rehearsal.Limits
    private let loads: [ObjectID: NodeLoad]
    private var nodes: AssumedNodes
    private var generator: SeededGenerator
    private var plans: Int = 0
    private var revisitAt: Timestamp?
    /// Whether the last plan has created or changed a task.
    private var hasPlannedTasks: Bool = false

    init(_ store: ObjectStore, at now: Timestamp, loads: [ObjectID: NodeLoad], limits: Rehearsal.Limits) {
        (self.store, self.loads, self.limits) = (store, loads, limits)
        (time, trace, nodes) = (now, RehearsalTrace(store), AssumedNodes(store))
        generator = SeededGenerator(seed: ~store.index)
    }

    /// Stores the request, unless the outcome has refusals.
    mutating func submit(_ request: ControlRequest, as principal: Principal) throws(SwarmError)
        -> RequestHandler.Outcome
    {
        var handler: RequestHandler = RequestHandler(store: store, time: time, nodeID: "")
        handler.principal = principal
        handler.isRehearsed = true
        for node in store.nodes.sorted where node.managerStatus?.reachability == "unreachable" {
            handler.unreachable.insert(node.id)
        }
        let outcome: RequestHandler.Outcome = try handler.handle(request, using: &generator)
        guard outcome.refusals.isEmpty else { return outcome }
        commit(outcome.actions, isRequested: true)
        if case .removeNode(let id, _, _) = request { commit(AssumedNodes.expiredLeases(on: id, in: store, at: time)) }
        // The leader plans between two requests too: it frees what the first has given up, and places its tasks.
        while plan(), !hasPlannedTasks {}
        if isCutShort, case .updateService(let id, _, _, _) = request { releasePorts(of: id) }
        return outcome
    }

    /// The checks go on without the planner, and must not find a port taken that an earlier write has given up.
    private mutating func releasePorts(of id: ObjectID) {
        guard var service = store.services[id], let held = service.endpoint.ports else { return }
        let wanted: Set<PortConfig> = Set(service.spec.endpointSpec?.ports ?? [])
        service.endpoint.ports = held.filter(wanted.contains)
        commit([.update(.service(service))])
    }

    mutating func lose(_ node: Node) {
        commit([.update(.node(AssumedNodes.lost(node)))], isRequested: true)
        commit(AssumedNodes.expiredLeases(on: node.id, in: store, at: time))
    }

    /// Runs until nothing moves, and none of the services that the change concerns waits for a timer.
    mutating func settle() {
        var idleTimers: Int = 0
        while !isCutShort {
            let progress: Int = trace.progress
            runUntilIdle()
            trace.noteRest(store, at: time)
            idleTimers = trace.progress == progress ? idleTimers + 1 : 0
            guard idleTimers <= Self.maximumIdleTimers, let next = nextTimer else { return }
            time = next
        }
    }

    /// Moves through the same times as another rehearsal did.
    mutating func settle(through times: [Timestamp]) {
        for next in times where !isCutShort {
            time = max(time, next)
            runUntilIdle()
        }
        trace.noteRest(store, at: time)
    }

    private var nextTimer: Timestamp? {
        let timers: [Timestamp] = trace.concerned.filter(isUnderWay).compactMap { id in
            // A service that waits for another one has no timer of its own.
            store.settledUntil(id, at: time) ?? revisitAt
        }
        return timers.filter { $0 > time }.min()
    }

    private func isUnderWay(_ id: ObjectID) -> Bool {
        guard let service = store.services[id], !service.spec.isJob else { return false }
        return service.updateStatus?.isInProgress == true
            || store.containsTask(ofService: id) { task in
                task.isWanted && !task.hasEnded
                    && (task.status.state != .running || task.evictionDeadline != nil || task.isReplacing)
            }
    }

    private mutating func runUntilIdle() {
        while !isCutShort {
            if plan() { continue }
            let reports: [StoreAction] = nodes.reports(store, at: time)
            guard !reports.isEmpty else { return }
            commit(reports)
        }
    }

    /// Returns whether the planner has more to do.
    private mutating func plan() -> Bool {
        plans += 1
        if plans > limits.maximumPlans || limits.hasExpired() { isCutShort = true }
        guard !isCutShort else { return false }
        // Tasks are ordered by their dates.
        time = time + .microseconds(1)
        let plan: Plan = Planner.plan(store, at: time, facts: AllocationFacts(), seed: generator.next(), loads: loads)
        store.settled = plan.settled
        revisitAt = plan.revisitAt
        hasPlannedTasks = plan.actions.contains {
            switch $0 {
            case .create(.task), .update(.task): true
            default: false
            }
        }
        commit(plan.actions)
        return !plan.actions.isEmpty || plan.revisitAt == time
    }

    private mutating func commit(_ actions: [StoreAction], isRequested: Bool = false) {
        guard !actions.isEmpty else { return }
        let commit: Commit = store.apply(Transaction(actions: actions, time: time), at: store.index + 1)
        nodes.note(commit)
        trace.note(commit, in: store, isRequested: isRequested)
    }
}
