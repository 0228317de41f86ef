import Store
import SwarmCore
import SwarmModel

/// Applies one service's placement policy to its pending tasks, for one pass.
struct ServicePlacer {
    enum Decision {
        case node(Int)
        case waits(String)

        static func refused(_ refusals: [Refusal: Int]) -> Decision {
            .waits("no suitable node" + Refusal.explain(refusals))
        }
    }

    /// Tasks with the same spec share their filters and their search.
    private struct Kind {
        let spec: TaskSpec
        let endpoint: Endpoint?
        let filters: FilterChain
        var search: Search?
    }

    private var tally: ServiceTally
    private let ranking: Ranking
    private let affinities: [Requirement]
    /// The nodes whose tasks need this service beside them.
    private let needed: [Bool]?
    /// Nil unless the service is sticky.
    private var slotNodes: [Int: ObjectID]?
    private let history: SlotHistory
    private var kinds: [Kind] = []

    init(of id: ObjectID, _ ledger: NodeLedger, _ locations: ServiceLocations, load: LoadScorer, at now: Timestamp) {
        let service = locations.store.services[id]
        let (options, name) = (ServiceOptions(labels: service?.spec.labels), service?.spec.name ?? "")
        tally = ServiceTally(of: id, in: locations.store, ledger, at: now)
        ranking = Ranking(strategy: options.placementStrategy, load: load)
        (affinities, needed) = (locations.requirements(of: name), locations.nodes(needing: name))
        slotNodes = options.placementSticky ? service?.slotNodes : nil
        let needsHistory = !affinities.isEmpty || needed != nil || slotNodes != nil
        history = needsHistory ? SlotHistory(of: id, in: locations.store) : SlotHistory()
    }

    mutating func decide(_ task: SwarmTask, _ ledger: NodeLedger, _ locations: ServiceLocations) -> Decision {
        let index = kind(of: task, locations)
        if let node = task.slot.flatMap({ slotNodes?[$0] }) {
            return decide(task, inStickySlotOn: node, kinds[index].filters, ledger)
        }
        if let node = task.nodeID ?? task.activeMove?.target {
            guard let position = ledger.positions[node] else { return .refused([:]) }
            return refusal(of: task, at: position, kinds[index].filters, ledger).map { .refused([$0: 1]) }
                ?? .node(position)
        }
        // A replacement stays with the tasks that were placed beside its predecessor.
        if let needed, let position = history.lastNode(of: task).flatMap({ ledger.positions[$0] }), needed[position],
            tally.failures[position] == 0, refusal(of: task, at: position, kinds[index].filters, ledger) == nil
        {
            return .node(position)
        }
        let search = search(ofKind: index, ledger)
        if let best = search.best(ledger, tally) { return .node(best) }
        if let position = history.servingNode(of: task).flatMap({ ledger.positions[$0] }),
            refusal(of: task, at: position, kinds[index].filters, ledger) == nil
        {
            return .node(position)
        }
        return .refused(search.refusals)
    }

    /// The task was given to a node.
    mutating func add(_ task: SwarmTask, at position: Int) {
        tally.counts[position] += 1
        if let slot = task.slot { slotNodes?[slot] = task.nodeID }
        for index in kinds.indices { kinds[index].search?.add(at: position) }
    }

    private func decide(
        _ task: SwarmTask, inStickySlotOn node: ObjectID, _ filters: FilterChain, _ ledger: NodeLedger
    ) -> Decision {
        func waits(_ name: String, _ cause: String) -> Decision {
            .waits("no suitable node (the sticky slot waits for node \(name), \(cause))")
        }
        guard let position = ledger.positions[node] else { return waits(node, "which was removed") }
        // The volumes cannot follow a partner to another node.
        var filters = filters
        filters.affinity = AffinityFilter()
        let name = ledger.nodes[position].description.hostname ?? node
        if let refusal = refusal(of: task, at: position, filters, ledger) {
            return waits(name, refusal == .notAvailable ? "which is not available" : "but: " + refusal.text(1))
        }
        return history.isVacating(task, node) ? waits(name, "where its last task is stopping") : .node(position)
    }

    /// Affinities do not keep a task from starting beside the task that it replaces. That adds no neighbour to the
    /// node, and a start-first update of a service with one task on each node could not go on otherwise.
    private func refusal(
        of task: SwarmTask, at position: Int, _ filters: FilterChain, _ ledger: NodeLedger
    ) -> Refusal? {
        let refusal = filters.refusal(at: position, ledger, tally)
        guard refusal == .with || refusal == .avoid else { return refusal }
        return history.servingNode(of: task) == ledger.nodes[position].id ? nil : refusal
    }

    private mutating func kind(of task: SwarmTask, _ locations: ServiceLocations) -> Int {
        if let index = kinds.firstIndex(where: { $0.spec == task.spec && $0.endpoint == task.endpoint }) {
            return index
        }
        let filters = FilterChain(Requirement.all(of: task) + affinities, locations)
        kinds.append(Kind(spec: task.spec, endpoint: task.endpoint, filters: filters))
        return kinds.count - 1
    }

    private mutating func search(ofKind index: Int, _ ledger: NodeLedger) -> Search {
        if let search = kinds[index].search { return search }
        let labels = (kinds[index].spec.placement?.preferences ?? []).compactMap(SpreadLabel.init)
        let search = Search(kinds[index].filters, ranking, over: labels, ledger, tally)
        kinds[index].search = search
        return search
    }
}
