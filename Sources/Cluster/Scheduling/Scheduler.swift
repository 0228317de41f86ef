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

    /// A plan's last step: what it decides is in the draft's actions, not in its store.
    /// - Parameter weight: of a stack's share. The empty name stands for the services outside stacks.
    /// - Parameter preemptor: without one, no task makes room for another.
    package static func schedule(
        _ draft: inout StoreDraft, at now: Timestamp, loads: [ObjectID: NodeLoad] = [:],
        preemptor: (any Preemptor)? = nil, weight: (String) -> Int = { _ in 1 }
    ) {
        var pending: [ObjectID: [(turn: Int, slot: Int, id: ObjectID)]] = [:]
        var (withVolumes, withStandbys): (Set<ObjectID>, Set<ObjectID>) = ([], [])
        var hasWaited = false
        draft.store.forEachPendingTask { task in
            guard task.desiredState <= .complete else { return }
            let service = task.serviceID ?? ""
            pending[service, default: []].append((task.volumeNode == nil ? 1 : 0, task.slot ?? 0, task.id))
            if task.volumeNode != nil || task.spec.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true {
                withVolumes.insert(service)
            }
            if task.isStandby { withStandbys.insert(service) }
            if !hasWaited, task.status.err != nil { hasWaited = task.reservesRoom }
        }
        guard !pending.isEmpty else { return }
        var start = Scheduler(draft: draft, now: now, loads: loads)
        start.withSuccessors = withVolumes.union(withStandbys)
        let services = start.ordered(pending.keys, withVolumes: withVolumes)
        func tasks(of service: ObjectID) -> [ObjectID] { (pending[service] ?? []).sorted { $0 < $1 }.map(\.id) }
        // Service by service: what a search knows of all nodes is still true when the next task of its service comes,
        // and would not be after another service's.
        var scheduler = start
        let hasRoom = services.allSatisfy { service in
            pending[service]?.contains { scheduler.draft.accepts(.task, $0.id) } != true
                || scheduler.place(tasks(of: service), of: service)
        }
        // A full draft hides the tasks that have waited.
        guard !hasRoom || hasWaited && scheduler.draft.isFull else { return draft = scheduler.draft }
        var fair = FairPlacement(start, preemptor: preemptor)
        draft = fair.place(services.flatMap(tasks), weight: weight)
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
    private mutating func place(_ tasks: [ObjectID], of service: ObjectID) -> Bool {
        var placer = placer(of: service)
        var hasLookedForRoom = false
        for id in tasks {
            guard draft.accepts(.task, id), var task = draft.store.tasks[id] else { continue }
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
            record(choice, for: &task, &placer)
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
            task.volumeClaims = choice.volumes?.claim(on: ledger.nodes[position], in: &draft)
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
        // The next task that shares a volume must see this one's claim.
        if task.volumeClaims == nil { draft.conclude(task) } else { draft.put(.task(task)) }
    }
}
