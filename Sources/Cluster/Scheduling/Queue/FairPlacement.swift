import Store
import SwarmCore
import SwarmModel

/// Places tasks in the order of the ``TaskQueue``, and makes room for those that lack it.
///
/// No held room is stored. Each plan finds it again, because stopping tasks are the cheapest room there is.
struct FairPlacement {
    /// Of one service's tasks in one plan, because each search reads every node. The rest come in later plans.
    private static let maximumSearches: Int = 64

    private(set) var scheduler: Scheduler
    /// Whether it has kept room for a task, or preempted for one.
    private(set) var holdsRoom: Bool = false
    private let preemptor: (any Preemptor)?
    private var placers: [ObjectID: ServicePlacer] = [:]
    /// The ledger without the room that is held by preemptions and for higher priorities.
    private var serviceRoom: NodeLedger
    /// Also without the room that is held while jobs finish, or small jobs would keep a large task out for ever.
    private var jobRoom: NodeLedger
    /// By stack: room that is held while its own jobs finish. It can prolong those, so this binds no other stack.
    private var ownHolds: [String: [(task: SwarmTask, position: Int)]] = [:]
    /// The last task for which room was closed to other stacks, until the queue has counted it.
    private var newHold: SwarmTask?
    private var search: RoomSearch?
    /// By service, or by service and node for tasks that are bound to one.
    private var searchesLeft: [[ObjectID?]: Int] = [:]
    private var queued: Set<[ObjectID?]> = []

    init(_ scheduler: Scheduler, preemptor: (any Preemptor)?) {
        self.preemptor = preemptor
        (self.scheduler, serviceRoom, jobRoom) = (scheduler, scheduler.ledger, scheduler.ledger)
    }

    /// It ends when the draft is full, because the tasks that are in it already would pass the others.
    mutating func place(_ tasks: [ObjectID], weight: (String) -> Int) {
        var queue: TaskQueue = TaskQueue(tasks, in: scheduler.draft.store, weight: weight)
        var placed: Set<ObjectID> = []
        for id in queue.early where !scheduler.draft.isFull {
            guard let task = place(id, isEarly: true) else { continue }
            placed.insert(id)
            queue.notePlacement(of: task)
        }
        var priority: Int?
        while !scheduler.draft.isFull, let entry = queue.next() {
            if exchange(&priority, with: entry.priority) != entry.priority { serviceRoom = jobRoom }
            guard !placed.contains(entry.id) else { continue }
            if let task = place(entry.id, isEarly: false) { queue.notePlacement(of: task) }
            if let task = newHold.take() { queue.noteHold(for: task) }
        }
    }

    /// Whether the task's turn would change nothing, if it came first. Ask before any task is placed.
    mutating func leavesWaiting(_ id: ObjectID) -> Bool {
        var trial: FairPlacement = self
        _ = trial.place(id, isEarly: false)
        guard !trial.holdsRoom, trial.scheduler.draft.changes == scheduler.draft.changes else { return false }
        search = trial.search
        return true
    }

    /// Returns the task if it has got a node. An early one that has not tries again in its turn.
    private mutating func place(_ id: ObjectID, isEarly: Bool) -> SwarmTask? {
        guard var task = scheduler.draft.store.tasks[id] else { return nil }
        let service: ObjectID = task.serviceID ?? ""
        var placer: ServicePlacer = placers.removeValue(forKey: service) ?? scheduler.placer(of: service)
        defer { placers[service] = placer }
        var choice: Scheduler.Choice = scheduler.choose(for: &task, &placer, by: room(for: task))
        guard case .node(let position) = choice.decision else {
            guard !isEarly else { return nil }
            if let wait = makeRoom(for: task, choice, &placer) { choice.decision = wait }
            scheduler.record(choice, for: &task, &placer)
            return nil
        }
        scheduler.record(choice, for: &task, &placer)
        _ = (serviceRoom.add(task, at: position), jobRoom.add(task, at: position))
        if !scheduler.locations.graph.isEmpty { for other in Array(placers.keys) { placers[other]?.forgetSearches() } }
        return task
    }

    private func room(for task: SwarmTask) -> NodeLedger {
        let isJob: Bool = task.jobIteration != nil
        var ledger: NodeLedger = isJob ? jobRoom : serviceRoom
        for hold in ownHolds[task.stack] ?? []
        where isJob || hold.task.ownPriority > scheduler.draft.store.priority(of: task) {
            ledger.hold(for: hold.task, at: hold.position)
        }
        return ledger
    }

    /// Returns what the task waits for, if the queue knows more than the filters.
    private mutating func makeRoom(
        for task: SwarmTask, _ choice: Scheduler.Choice, _ placer: inout ServicePlacer
    ) -> ServicePlacer.Decision? {
        // A move can wait, and stops nothing. A sidecar could preempt its own partner.
        guard task.reservesRoom, task.activeMove == nil, task.partnerID == nil else { return nil }
        var node: ObjectID? = choice.volumes?.owner
        if case .waits(_, let reason, _) = choice.decision, [.volumeNode, .noRoomBesidePredecessor].contains(reason) {
            node = task.volumeNode
        }
        let key: [ObjectID?] = [task.serviceID, task.nodeID ?? node]
        let left: Int = searchesLeft.updateValue(0, forKey: key) ?? Self.maximumSearches
        if left > 0 {
            if accepts(task, placer, by: scheduler.ledger) { queued.insert(key) }
            if let room = holdRoom(for: task, on: node, after: choice.predecessors, &placer), room.jobs == 0 {
                searchesLeft[key] = left - 1
                if room.isPreempted {
                    let name: String = scheduler.ledger.nodes[room.position].displayName
                    return .waits("no suitable node (waiting for preempted tasks on \(name) to stop)", .preempting)
                }
            }
        }
        guard queued.contains(key) else { return nil }
        return .waits("no suitable node (the free resources are held for a task that is ahead in the queue)", .queued)
    }

    private mutating func holdRoom(
        for task: SwarmTask, on node: ObjectID?, after predecessors: [SwarmTask], _ placer: inout ServicePlacer
    ) -> RoomSearch.Room? {
        let ledger: NodeLedger = room(for: task).without(predecessors)
        let full = placer.fullNodes(for: task, boundTo: node, after: predecessors, ledger, scheduler.locations)
        guard !full.positions.isEmpty else { return nil }
        search = search ?? RoomSearch(in: scheduler.draft.store, scheduler.ledger)
        // It could not start without the services of its `placement.with`.
        let needed: Set<String> = scheduler.locations.graph.group(of: task.serviceName?.lowercased() ?? "")
        let draft: StoreDraft = scheduler.draft
        let found: RoomSearch.Room? = search?.room(for: task, on: full.positions, ledger, fits: full.fits) { tasks in
            let others: [SwarmTask] = tasks.filter {
                needed.count == 1 || !needed.contains(draft.store.main(of: $0).serviceName?.lowercased() ?? "")
            }
            return preemptor?.allowed(among: others, in: draft) ?? []
        }
        // Unless the task would really start, its victims would return and be preempted again.
        guard let found, accepts(task, placer, by: room(for: task).without(found.leaving)) else { return nil }
        holdsRoom = true
        for victim in found.victims {
            preemptor?.preempt(victim, for: task.id, in: &scheduler.draft)
            for id in [victim.id, victim.partnerID].compactMap(\.self) {
                if let stopped = scheduler.draft.store.tasks[id] { search?.update(stopped, at: found.position) }
            }
        }
        // A priority above 0 is an admin's grant, which holds against other stacks.
        if found.awaitsOwnJob, task.ownPriority <= 0 {
            ownHolds[task.stack, default: []].append((task, found.position))
            return found
        }
        if found.jobs > 0 { newHold = task }
        jobRoom.hold(for: task, at: found.position)
        if found.isPreempted {
            serviceRoom.hold(for: task, at: found.position)
            placer.hold(at: found.position)
        }
        return found
    }

    private func accepts(_ task: SwarmTask, _ placer: ServicePlacer, by ledger: NodeLedger) -> Bool {
        var (task, trial): (SwarmTask, ServicePlacer) = (task, placer)
        trial.forgetSearches()
        guard case .node = scheduler.choose(for: &task, &trial, by: ledger).decision else { return false }
        return true
    }
}
