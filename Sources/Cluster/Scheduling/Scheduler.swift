package import Store
package import SwarmCore
package import SwarmModel

/// Gives each pending task a node, or records why no node takes it.
package struct Scheduler {
    private var draft: StoreDraft
    private let now: Timestamp
    private var ledger: NodeLedger
    private var locations: ServiceLocations
    private let load: LoadScorer

    /// A plan's last step: what it decides is in the draft's actions, not in its store.
    package static func schedule(_ draft: inout StoreDraft, at now: Timestamp, loads: [ObjectID: NodeLoad] = [:]) {
        var pending: [ObjectID: [(turn: Int, slot: Int, id: ObjectID)]] = [:]
        var (withVolumes, withStandbys): (Set<ObjectID>, Set<ObjectID>) = ([], [])
        draft.store.forEachPendingTask { task in
            guard task.desiredState <= .complete else { return }
            let service = task.serviceID ?? ""
            pending[service, default: []].append((task.volumeNode == nil ? 1 : 0, task.slot ?? 0, task.id))
            if task.volumeNode != nil || task.spec.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true {
                withVolumes.insert(service)
            }
            if task.isStandby { withStandbys.insert(service) }
        }
        guard !pending.isEmpty else { return }
        var scheduler = Scheduler(draft: draft, now: now, loads: loads)
        // Service by service: what a search knows of all nodes is still true when the next task of its service comes,
        // and would not be after another service's.
        for service in scheduler.ordered(pending.keys, withVolumes: withVolumes) {
            var order = (pending[service] ?? []).filter { scheduler.draft.accepts(.task, $0.id) }
            guard !order.isEmpty else { continue }
            order.sort { $0 < $1 }
            let hasSuccessors = withVolumes.contains(service) || withStandbys.contains(service)
            scheduler.place(order.map(\.id), of: service, hasSuccessors: hasSuccessors)
        }
        draft = scheduler.draft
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

    private mutating func place(_ tasks: [ObjectID], of service: ObjectID, hasSuccessors: Bool) {
        var placer = ServicePlacer(of: service, hasSuccessors: hasSuccessors, ledger, locations, load: load, at: now)
        for id in tasks {
            guard draft.accepts(.task, id), var task = draft.store.tasks[id] else { continue }
            let predecessors = placer.predecessors(of: task, in: draft.store)
            let volumes = TaskVolumes(of: task, in: draft.store)
            let wait = draft.store.volumeAwaited(byBystander: task).map {
                ServicePlacer.Decision.waitsForVolume("no suitable node (volume \($0) is being copied)", .temporary)
            }
            let bystander = BystanderVolumes(of: task, in: draft.store)
            if let node = bystander?.newNode { task.volumeNode = node }
            var decision = wait ?? placer.decide(task, with: volumes, after: predecessors, ledger, locations)
            // A task with tracked volumes of its own goes where those are.
            if case .node(let position) = decision, volumes == nil,
                let objection = bystander?.objection(to: ledger.nodes[position].id, at: now)
            {
                decision = .waitsForVolume(objection.text, objection.wait)
            }
            switch decision {
            case .node(let position):
                task.volumeClaims = volumes?.claim(on: ledger.nodes[position], in: &draft)
                if case .arriving = volumes?.rule { task.volumeWait = .arriving } else { task.volumeWait = nil }
                task.nodeID = ledger.nodes[position].id
                task.status.state = .assigned
                task.status.message = "scheduler assigned task to node"
                task.status.setError(nil)
                placer.add(task, at: position)
                locations.add(service, at: position)
                if !predecessors.isEmpty {
                    var pool = ledger.without(predecessors).freeGeneric[position]
                    task.genericResources = task.takeGenericResources(from: &pool)
                }
                task.genericResources = ledger.add(task, at: position)
                task.noteDevices(on: ledger.nodes[position])
            case .waits(let text, let reason, let wait):
                guard task.status.err != text || task.volumeWait != wait else { continue }
                task.status.setError(text, reason)
                task.volumeWait = wait
                task.volumeNode = volumes?.owner ?? task.volumeNode
            }
            task.status.timestamp = now
            // The next task that shares a volume must see this one's claim.
            if task.volumeClaims == nil { draft.conclude(task) } else { draft.put(.task(task)) }
        }
    }
}
