import Store
import SwarmCore
import SwarmModel

/// Places tasks in the order of the ``TaskQueue``, and makes room for those that lack it.
///
/// No held room is stored. Each plan finds it again, because stopping tasks are the cheapest room there is.
struct FairPlacement {
    /// Of one service's tasks in one plan, because each search reads every node. The rest come in later plans.
    private static let maximumSearches: Int = 64

    private var scheduler: Scheduler
    private let preemptor: (any Preemptor)?
    private var placers: [ObjectID: ServicePlacer] = [:]
    /// The ledger without the room that is held by preemptions and for higher priorities.
    private var serviceRoom: NodeLedger
    /// Also without the room that is held while jobs finish, or small jobs would keep a large task out for ever.
    private var jobRoom: NodeLedger
    private var search: RoomSearch?
    /// By service, or by service and node for tasks that are bound to one.
    private var searchesLeft: [[ObjectID?]: Int] = [:]
    private var queued: Set<[ObjectID?]> = []

    init(_ scheduler: Scheduler, preemptor: (any Preemptor)?) {
        self.preemptor = preemptor
        (self.scheduler, serviceRoom, jobRoom) = (scheduler, scheduler.ledger, scheduler.ledger)
    }

    /// It ends when the draft is full, because the tasks that are in it already would pass the others.
    mutating func place(_ tasks: [ObjectID], weight: (String) -> Int) -> StoreDraft {
        let store: ObjectStore = scheduler.draft.store
        var (placed, first): ([ObjectID: SwarmTask], [(turn: Int, id: ObjectID)]) = ([:], [])
        for id in tasks { store.tasks.visit(id) { if let turn = precedence(of: $0) { first.append((turn, id)) } } }
        for (_, id) in first.sorted(by: { $0.turn < $1.turn }) where !scheduler.draft.isFull {
            placed[id] = place(id, isEarly: true)
        }
        var queue: TaskQueue = TaskQueue(tasks.filter { placed[$0] == nil }, in: store, weight: weight)
        for task in first.compactMap({ placed[$0.id] }) { queue.notePlacement(of: task) }
        var priority: Int?
        while !scheduler.draft.isFull, let entry = queue.next() {
            if exchange(&priority, with: entry.priority) != entry.priority { serviceRoom = jobRoom }
            if let task = place(entry.id, isEarly: false) { queue.notePlacement(of: task) }
        }
        return scheduler.draft
    }

    /// Tasks that have one possible node go before the queue. So do those that continue a service, whose restart or
    /// update must not cost it its room.
    private func precedence(of task: SwarmTask) -> Int? {
        if task.options.placementSticky || TaskVolumes(of: task, in: scheduler.draft.store)?.owner != nil {
            return .min
        }
        guard task.jobIteration == nil else { return nil }
        let isProtected: Bool = TaskPriority.protection(task.spec, task.options, isJob: false) != nil
        guard task.priority >= 0 || isProtected else { return nil }
        if task.volumeNode != nil { return .min }
        return task.startAfter != nil || task.replacement != nil ? -task.priority : nil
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

    private func room(for task: SwarmTask) -> NodeLedger { task.jobIteration == nil ? serviceRoom : jobRoom }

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
        let found: RoomSearch.Room? = search?.room(for: task, on: full.positions, ledger, fits: full.fits) {
            preemptor?.allowed(among: $0, in: scheduler.draft) ?? []
        }
        // Unless the task would really start, its victims would return and be preempted again.
        guard let found, accepts(task, placer, by: room(for: task).without(found.leaving)) else { return nil }
        for victim in found.victims {
            preemptor?.preempt(victim, for: task.id, in: &scheduler.draft)
            search?.update(scheduler.draft.store.tasks[victim.id] ?? victim, at: found.position)
        }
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
