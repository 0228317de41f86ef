package import Store
package import SwarmCore
package import SwarmModel

/// Gives each pending task a node, or records why no node takes it.
package struct Scheduler {
    /// What was decided for one pending task, and from what.
    struct Choice {
        var decision: ServicePlacer.Decision
        let volumes: TaskVolumes?
        let predecessors: [SwarmTask]
    }

    var draft: StoreDraft
    private let now: Timestamp
    private(set) var ledger: NodeLedger
    private(set) var locations: ServiceLocations
    private let load: LoadScorer
    /// The services with a pending task that is a standby, or has a node with its volumes.
    private var withSuccessors: Set<ObjectID> = []
    /// The services of the tasks that it has changed.
    private var changed: Set<ObjectID> = []
    private var tries: Int = 0

    /// A plan's last step: what it decides is in the draft's actions, not in its store.
    /// - Parameter weight: of a stack's share. The empty name stands for the services outside stacks.
    /// - Parameter preemptor: without one, no task makes room for another.
    /// - Returns: how often it has tried a task, which is what tests measure its work by.
    @discardableResult
    package static func schedule(
        _ draft: inout StoreDraft, at now: Timestamp, loads: [ObjectID: NodeLoad] = [:],
        preemptor: (any Preemptor)? = nil, weight: (String) -> Int = { _ in 1 }
    ) -> Int {
        let pending: PendingTasks = PendingTasks(in: draft.store)
        guard !pending.queues.isEmpty else {
            draft.park(pending.remembered(unchanged: []))
            return 0
        }
        var start = Scheduler(draft: draft, now: now, loads: loads)
        start.withSuccessors = pending.withVolumes.union(pending.withStandbys)
        let services = start.ordered(pending.queues.keys, withVolumes: pending.withVolumes)
        // Service by service: what a search knows of all nodes is still true when the next task of its service comes,
        // and would not be after another service's.
        var scheduler = start
        let hasRoom = services.allSatisfy { scheduler.place(pending.queues[$0] ?? ServiceQueue(), of: $0) }
        // A full draft hides the tasks that have waited.
        if !hasRoom || pending.hasWaited && scheduler.draft.isFull {
            start.tries = scheduler.tries
            scheduler = start.placingFairly(pending, of: services, preemptor: preemptor, weight: weight)
        }
        draft = scheduler.draft
        let unchanged: [ObjectID] = draft.isFull ? [] : services.filter { !scheduler.changed.contains($0) }
        draft.park(pending.remembered(unchanged: unchanged))
        return scheduler.tries
    }

    /// Parked tasks stay out of the queue if they get the same answer before and after it. Nodes only fill up in
    /// between, so they would have got that answer in their turn too.
    private func placingFairly(
        _ pending: PendingTasks, of services: [ObjectID], preemptor: (any Preemptor)?, weight: (String) -> Int
    ) -> Scheduler {
        var tries: Int = tries
        func stillWaiting(among services: [ObjectID], after scheduler: Scheduler) -> Set<ObjectID> {
            var probe: FairPlacement = FairPlacement(scheduler, preemptor: preemptor)
            return Set(services).filter { service in
                guard let heads = pending.heads(of: service) else { return false }
                tries += heads.count
                return heads.allSatisfy { probe.leavesWaiting($0) }
            }
        }
        func place(_ services: [ObjectID]) -> FairPlacement {
            let tasks: [ObjectID] = services.flatMap { pending.queues[$0]?.all ?? [] }
            var fair: FairPlacement = FairPlacement(self, preemptor: preemptor)
            fair.place(tasks, weight: weight)
            tries += tasks.count
            return fair
        }
        let stuck: Set<ObjectID> = stillWaiting(among: services, after: self)
        var fair: FairPlacement = place(services.filter { !stuck.contains($0) })
        let isSettled: Bool =
            fair.scheduler.changed.isEmpty || stillWaiting(among: Array(stuck), after: fair.scheduler) == stuck
        if !stuck.isEmpty, fair.holdsRoom || !isSettled { fair = place(services) }
        var result: Scheduler = fair.scheduler
        result.tries = tries
        return result
    }

    private init(draft: StoreDraft, now: Timestamp, loads: [ObjectID: NodeLoad]) {
        (self.draft, self.now) = (draft, now)
        ledger = NodeLedger(of: draft.store)
        locations = ServiceLocations(of: draft.store, ledger)
        load = LoadScorer(loads, ledger)
    }

    /// Sticky slots go first, because they have one node each. A service goes after those that it needs on its node.
    /// Within a turn, tasks that return to their volumes go before those that could take their room.
    private func ordered(_ services: some Sequence<ObjectID>, withVolumes: Set<ObjectID>) -> [ObjectID] {
        let keyed = services.map { id in
            var turn = 1
            draft.store.services.visit(id) { service in
                if service.placementState?.slotNodes != nil {
                    turn = 0
                } else if !locations.graph.isEmpty {
                    turn = locations.graph.group(of: service.spec.name.lowercased()).count
                }
            }
            return (turn: turn, rank: withVolumes.contains(id) ? 0 : 1, id: id)
        }
        return keyed.sorted { $0 < $1 }.map(\.id)
    }

    /// Returns false as soon as a task lacks room, because the order matters then.
    private mutating func place(_ queue: ServiceQueue, of service: ObjectID) -> Bool {
        guard !draft.isFull || queue.singles.contains(where: { draft.accepts(.task, $0.place.id) }) else { return true }
        var reader: ServiceQueue.Reader = ServiceQueue.Reader(queue)
        var placer = placer(of: service)
        var hasLookedForRoom = false
        while let id = reader.next() {
            guard draft.accepts(.task, id), var task = draft.store.tasks[id] else {
                reader.skipGroup()
                continue
            }
            tries += 1
            let choice = choose(for: &task, &placer, by: ledger)
            if case .waits = choice.decision, !hasLookedForRoom || task.nodeID != nil {
                guard draft.store.priority(of: task) == 0 else { return false }
                hasLookedForRoom = true
                if task.reservesRoom,
                    !placer.fullNodes(for: task, boundTo: nil, after: choice.predecessors, ledger, locations)
                        .positions.isEmpty
                {
                    return false
                }
            }
            let before: Int = draft.changes
            record(choice, for: &task, &placer)
            if task.status.state == .assigned || !choice.predecessors.isEmpty {
                reader.resumeGroups()
            } else if draft.changes == before {
                reader.skipGroup()
            }
        }
        return true
    }

    func placer(of service: ObjectID) -> ServicePlacer {
        ServicePlacer(
            of: service, hasSuccessors: withSuccessors.contains(service), ledger, locations, load: load, at: now)
    }

    /// `room` is the ledger, or one in which room is kept for other tasks.
    func choose(for task: inout SwarmTask, _ placer: inout ServicePlacer, by room: NodeLedger) -> Choice {
        let predecessors = placer.predecessors(of: task, in: draft.store)
        let volumes = TaskVolumes(of: task, in: draft.store)
        if let node = volumes?.nodeOfCommand { task.spec.placement = Placement(constraints: ["node.id==\(node)"]) }
        let wait = draft.store.volumeAwaited(byBystander: task).map {
            ServicePlacer.Decision.waitsForVolume("no suitable node (volume \($0) is being copied)", .temporary)
        }
        let bystander = BystanderVolumes(of: task, in: draft.store)
        if let node = bystander?.newNode { task.volumeNode = node }
        var decision = wait ?? placer.decide(task, with: volumes, after: predecessors, room, locations)
        // A task with tracked volumes of its own goes where those are.
        if case .node(let position) = decision, volumes == nil,
            let objection = bystander?.objection(to: room.nodes[position].id, at: now)
        {
            decision = .waitsForVolume(objection.text, objection.wait)
        }
        return Choice(decision: decision, volumes: volumes, predecessors: predecessors)
    }

    mutating func record(_ choice: Choice, for task: inout SwarmTask, _ placer: inout ServicePlacer) {
        switch choice.decision {
        case .node(let position):
            let claims: [VolumeClaim] =
                choice.volumes?.claim(on: ledger.nodes[position], in: &draft) ?? draft.store.claims(ofGlobal: task)
            task.volumeClaims = claims.isEmpty ? nil : claims
            if case .arriving = choice.volumes?.rule { task.volumeWait = .arriving } else { task.volumeWait = nil }
            task.nodeID = ledger.nodes[position].id
            task.status.state = .assigned
            task.status.message = "scheduler assigned task to node"
            task.status.setError(nil)
            placer.add(task, at: position)
            locations.add(task.serviceID ?? "", at: position)
            if !choice.predecessors.isEmpty {
                var pool = ledger.without(choice.predecessors).freeGeneric[position]
                task.genericResources = task.takeGenericResources(from: &pool)
            }
            task.genericResources = ledger.add(task, at: position)
            task.noteDevices(on: ledger.nodes[position])
        case .waits(let text, let reason, let wait):
            guard task.status.err != text || task.volumeWait != wait else { return }
            task.status.setError(text, reason)
            task.volumeWait = wait
            task.volumeNode = choice.volumes?.owner ?? task.volumeNode
        }
        task.status.timestamp = now
        changed.insert(task.serviceID ?? "")
        // The next task that shares a volume must see this one's claim.
        if task.volumeClaims == nil { draft.conclude(task) } else { draft.put(.task(task)) }
    }
}
