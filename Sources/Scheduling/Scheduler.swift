import Affinity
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
        var pending: [ObjectID: [(slot: Int, id: ObjectID)]] = [:]
        draft.store.forEachPendingTask { task in
            guard task.desiredState <= .complete else { return }
            pending[task.serviceID ?? "", default: []].append((task.slot ?? 0, task.id))
        }
        guard !pending.isEmpty else { return }
        var scheduler = Scheduler(draft: draft, now: now, loads: loads)
        // Service by service: what a search knows of all nodes is still true when the next task of its service comes,
        // and would not be after another service's.
        for service in scheduler.ordered(pending.keys) {
            var order = (pending[service] ?? []).filter { scheduler.draft.accepts(.task, $0.id) }
            guard !order.isEmpty else { continue }
            order.sort { $0.slot != $1.slot ? $0.slot < $1.slot : $0.id < $1.id }
            scheduler.place(order.map(\.id), of: service)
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
    private func ordered(_ services: some Sequence<ObjectID>) -> [ObjectID] {
        let keyed = services.map { id in
            var turn = 1
            draft.store.services.visit(id) { service in
                if service.placementState?.slotNodes != nil {
                    turn = 0
                } else if !locations.graph.isEmpty {
                    turn = locations.graph.group(of: service.spec.name.lowercased()).count
                }
            }
            return (turn: turn, id: id)
        }
        return keyed.sorted { $0 < $1 }.map(\.id)
    }

    private mutating func place(_ tasks: [ObjectID], of service: ObjectID) {
        var placer = ServicePlacer(of: service, ledger, locations, load: load, at: now)
        for id in tasks {
            guard draft.accepts(.task, id), var task = draft.store.tasks[id] else { continue }
            switch placer.decide(task, ledger, locations) {
            case .node(let position):
                task.nodeID = ledger.nodes[position].id
                task.status.state = .assigned
                task.status.message = "scheduler assigned task to node"
                task.status.err = nil
                placer.add(task, at: position)
                locations.add(service, at: position)
                task.genericResources = ledger.add(task, at: position)
            case .waits(let reason):
                guard task.status.err != reason else { continue }
                task.status.err = reason
            }
            task.status.timestamp = now
            draft.conclude(task)
        }
    }
}
