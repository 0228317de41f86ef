import Store
import SwarmCore
import SwarmModel

/// Applies one service's placement policy to its pending tasks, for one pass.
struct ServicePlacer {
    enum Decision {
        case node(Int)
        case waits(String, StatusReason, VolumeWait? = nil)

        static func refused(_ refusals: [Refusal: Int]) -> Decision {
            .waits("no suitable node" + Refusal.explain(refusals), Refusal.reason(for: Array(refusals.keys)))
        }

        static func waitsForVolume(_ text: String, _ wait: VolumeWait) -> Decision {
            .waits(text, wait == .dataLost ? .volumeLost : .volumeWait, wait)
        }
    }

    /// Tasks with the same spec share their filters and their search.
    private struct Kind {
        let spec: TaskSpec
        let endpoint: Endpoint?
        let labels: [String: String]?
        let volumes: [Requirement]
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
    /// Whether a rule limits the service's tasks on one node.
    private let isLimited: Bool

    /// `hasSuccessors` says that some pending task is a standby, or has a node with its volumes.
    init(
        of id: ObjectID, hasSuccessors: Bool, _ ledger: NodeLedger, _ locations: ServiceLocations, load: LoadScorer,
        at now: Timestamp
    ) {
        let service = locations.store.services[id]
        let (options, name) = (ServiceOptions(labels: service?.spec.labels), service?.spec.name ?? "")
        tally = ServiceTally(of: id, in: locations.store, ledger, at: now)
        ranking = Ranking(strategy: options.placementStrategy, load: load)
        (affinities, needed) = (locations.requirements(of: name), locations.nodes(needing: name))
        slotNodes = options.placementSticky ? service?.slotNodes : nil
        let needsHistory = !affinities.isEmpty || needed != nil || slotNodes != nil || hasSuccessors
        history = needsHistory ? SlotHistory(of: id, in: locations.store) : SlotHistory()
        isLimited = !affinities.isEmpty || service?.spec.taskTemplate.maxReplicasPerNode ?? 0 > 0
        for handover in history.handovers { discount(handover.from, handingOverTo: handover.to, ledger) }
    }

    /// The tasks that stop before this one starts, although they are still meant to run.
    func predecessors(of task: SwarmTask, in store: ObjectStore) -> [SwarmTask] {
        guard task.isStandby else { return [] }
        guard task.partnerID == nil else {
            return [store.tasks[task.replacement?.predecessor ?? ""]].compactMap(\.self).filter(\.holdsResources)
        }
        let own: [ObjectID] = history.predecessors(of: task)
        return own.compactMap { store.tasks[$0] } + own.flatMap(store.sidecars(ofTask:)).filter(\.holdsResources)
    }

    /// Places a task as if its predecessors had stopped. Only their own successor may count on that.
    mutating func decide(
        _ task: SwarmTask, with volumes: TaskVolumes?, after predecessors: [SwarmTask], _ ledger: NodeLedger,
        _ locations: ServiceLocations
    ) -> Decision {
        if task.partnerID != nil, let position = ledger.positions[task.nodeID ?? ""] {
            if let volume = locations.store.volumeLeftBehind(bySidecar: task) {
                return .waits(
                    "no suitable node (volume \(volume.name) has its data on \(volume.hostname))", .volumeNode)
            }
            // A partner keeps its sidecars on a paused or drained node too.
            let filters: FilterChain = FilterChain(Requirement.all(of: task), locations)
            return filters.refusal(ifAvailable: position, ledger.without(predecessors), tally).map { .refused([$0: 1]) }
                ?? .node(position)
        }
        guard !predecessors.isEmpty else { return decide(task, with: volumes, ledger, locations) }
        // A search assumes that nodes only fill up, so it cannot be shared.
        kinds = []
        var placer = self
        let nodes = predecessors.filter { $0.partnerID == nil }.compactMap(\.nodeID)
        for position in nodes.compactMap({ ledger.positions[$0] }) { placer.tally.counts[position] -= 1 }
        let decision = placer.decide(task, with: volumes, ledger.without(predecessors), locations)
        guard case .node(let position) = decision else { return decision }
        for node in nodes { discount(node, handingOverTo: ledger.nodes[position].id, ledger) }
        return decision
    }

    /// A slot counts on its standby's node. Under a limit it also counts on the old node, in case the standby fails.
    private mutating func discount(_ node: ObjectID, handingOverTo target: ObjectID, _ ledger: NodeLedger) {
        if node == target || !isLimited, let position = ledger.positions[node] { tally.counts[position] -= 1 }
    }

    private mutating func decide(
        _ task: SwarmTask, with volumes: TaskVolumes?, _ ledger: NodeLedger, _ locations: ServiceLocations
    ) -> Decision {
        let index = kind(of: task, locations)
        if let volumes, let decision = decide(task, boundBy: volumes, kinds[index].filters, ledger, locations.store) {
            return decision
        }
        if let node = task.slot.flatMap({ slotNodes?[$0] }) {
            return decide(task, inStickySlotOn: node, kinds[index].filters, ledger)
        }
        if case .anywhere(let node?) = volumes?.rule, let position = ledger.positions[node],
            tally.failures[position] == 0, refusal(of: task, at: position, kinds[index].filters, ledger) == nil
        {
            return .node(position)
        }
        if let node = task.nodeID ?? task.activeMove?.target {
            guard let position = ledger.positions[node] else { return .refused([:]) }
            return refusal(of: task, at: position, kinds[index].filters, ledger).map { .refused([$0: 1]) }
                ?? .node(position)
        }
        if let position = task.volumeNode.flatMap({ ledger.positions[$0] }),
            volumes?.isGivenUp != true || ledger.isAvailable[position],
            let decision = decide(task, withVolumesAt: position, kinds[index].filters, ledger, locations.store)
        {
            return decision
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

    /// Searches assume that nodes only fill up, and that no other service is placed meanwhile if there are affinities.
    mutating func forgetSearches() { kinds = [] }

    /// The nodes that would take the task if they had room, and the test of that room by another ledger.
    mutating func fullNodes(
        for task: SwarmTask, boundTo node: ObjectID?, after predecessors: [SwarmTask], _ ledger: NodeLedger,
        _ locations: ServiceLocations
    ) -> (positions: [Int], fits: (Int, NodeLedger) -> Bool) {
        let index: Int = kind(of: task, locations)
        let (filters, others): (FilterChain, FilterChain) = (kinds[index].filters, kinds[index].filters.ignoringRoom)
        var tally: ServiceTally = tally
        for old in predecessors where old.partnerID == nil {
            if let position = ledger.positions[old.nodeID ?? ""] { tally.counts[position] -= 1 }
        }
        let only: ObjectID? = task.slot.flatMap { slotNodes?[$0] } ?? task.nodeID ?? node
        let all: [Int] = only.map { [ledger.positions[$0]].compactMap(\.self) } ?? Array(ledger.nodes.indices)
        let full: [Int] = all.filter {
            [.resources, .devices].contains(filters.refusal(at: $0, ledger, tally))
                && others.refusal(at: $0, ledger, tally) == nil
        }
        return (full, { [tally] in filters.refusal(afterFilling: $0, $1, tally) == nil })
    }

    /// Room is kept for one of the service's tasks there.
    mutating func hold(at position: Int) { tally.counts[position] += 1 }

    /// The task was given to a node.
    mutating func add(_ task: SwarmTask, at position: Int) {
        tally.counts[position] += 1
        if let slot = task.slot { slotNodes?[slot] = task.nodeID }
        for index in kinds.indices { kinds[index].search?.add(at: position) }
    }

    private func decide(
        _ task: SwarmTask, inStickySlotOn node: ObjectID, _ filters: FilterChain, _ ledger: NodeLedger
    ) -> Decision {
        func waits(_ name: String, _ cause: String, _ reason: StatusReason = .noSuitableNode) -> Decision {
            .waits("no suitable node (the sticky slot waits for node \(name), \(cause))", reason)
        }
        guard let position = ledger.positions[node] else { return waits(node, "which was removed") }
        // The volumes cannot follow a partner to another node.
        var filters = filters
        filters.affinity = AffinityFilter()
        let name = ledger.nodes[position].description.hostname ?? node
        if let refusal = refusal(of: task, at: position, filters, ledger) {
            let cause: String = refusal == .notAvailable ? "which is not available" : "but: " + refusal.text(1)
            return waits(name, cause, Refusal.reason(for: [refusal]))
        }
        return history.isVacating(task, node) ? waits(name, "where its last task is stopping") : .node(position)
    }

    /// Returns nil if no data binds the task to a node.
    private func decide(
        _ task: SwarmTask, boundBy volumes: TaskVolumes, _ own: FilterChain, _ ledger: NodeLedger, _ store: ObjectStore
    ) -> Decision? {
        var filters = own
        switch volumes.rule {
        case .anywhere: return nil
        case .waits(let wait, let cause): return .waitsForVolume(volumes.message(cause), wait)
        case .bound(let home): return decide(task, boundTo: home, filters, ledger, store)
        case .arriving(let node):
            // The group's partners arrive too.
            filters.affinity = AffinityFilter()
            guard let position = ledger.positions[node], ledger.isAvailable[position] else {
                return .waitsForVolume(volumes.message("is moving to a node that is not available"), .temporary)
            }
            guard let refusal = refusal(of: task, at: position, filters, ledger) else { return .node(position) }
            let lacksRoom = [.resources, .devices, .hostPort, .maxReplicas].contains(refusal)
            let isFreeing = lacksRoom && Self.hasStoppingTask(on: node, store)
            let cause = "is moving to \(ledger.nodes[position].displayName), but: \(refusal.text(1))"
            return .waitsForVolume(volumes.message(cause), isFreeing ? .temporary : .needsMove)
        case .withData(let id, let mayReturn):
            guard slotNodes == nil || mayReturn else { return decide(task, inStickySlotOn: id, filters, ledger) }
            guard let position = ledger.positions[id] else { return .refused([:]) }
            let node = ledger.nodes[position]
            func waits(_ wait: VolumeWait, _ cause: String) -> Decision {
                .waitsForVolume(volumes.message("is on \(node.displayName), \(cause)"), wait)
            }
            guard node.status.state == "ready", !node.description.isRuntimeUnresponsive else {
                return waits(.temporary, "which is not available")
            }
            if mayReturn, filters.refusal(afterFilling: position, ledger, tally) == nil, !history.isVacating(task, id) {
                return .node(position)
            }
            if let decision = decide(task, withVolumesAt: position, filters, ledger, store) { return decision }
            guard let refusal = refusal(of: task, at: position, filters, ledger), refusal != .notAvailable else {
                let state = node.spec.availability == "drain" ? "drained" : "paused"
                return waits(.needsMove, "which is \(state); it moves when another node suits all its services")
            }
            return waits(.needsMove, "but: \(refusal.text(1)); it moves when another node suits all its services")
        }
    }

    private func decide(
        _ task: SwarmTask, boundTo home: FolderHomes.Home, _ filters: FilterChain, _ ledger: NodeLedger,
        _ store: ObjectStore
    ) -> Decision {
        func waits(_ cause: String, _ reason: StatusReason = .folderNode) -> Decision {
            let remedy: String = reason == .folderNode ? "; `swarmctl service reassign` frees the task" : ""
            return .waits(
                "no suitable node (\(home.subject) has its data on \(home.hostname), \(cause)\(remedy))", reason)
        }
        guard let position = ledger.positions[home.node] else { return waits("which was removed") }
        let node: Node = ledger.nodes[position]
        guard node.status.state == "ready", !node.description.isRuntimeUnresponsive else {
            return waits("which is not available")
        }
        guard let refusal = filters.refusal(ifAvailable: position, ledger, tally) else {
            return history.isVacating(task, node.id) ? waits("where its last task is stopping") : .node(position)
        }
        let lacksRoom: Bool = [.resources, .devices, .hostPort, .maxReplicas].contains(refusal)
        let isBeside: Bool = lacksRoom && !task.isStandby && history.servingNode(of: task) == node.id
        return waits("but: " + refusal.text(1), isBeside ? .noRoomBesidePredecessor : .folderNode)
    }

    private static func hasStoppingTask(on node: ObjectID, _ store: ObjectStore) -> Bool {
        var found = false
        store.forEachTask(onNode: node) { if $0.holdsResources, !$0.takesRoom || $0.isStandby { found = true } }
        return found
    }

    /// Returns nil if the node with the slot's volumes is not eligible, and is not about to be.
    private func decide(
        _ task: SwarmTask, withVolumesAt position: Int, _ filters: FilterChain, _ ledger: NodeLedger,
        _ store: ObjectStore
    ) -> Decision? {
        let node = ledger.nodes[position]
        func waits(_ cause: String, _ reason: StatusReason = .volumeNode) -> Decision {
            let name: String = node.description.hostname ?? node.id
            return .waits("no suitable node (the slot's volumes are on \(name), \(cause))", reason)
        }
        switch refusal(of: task, at: position, filters, ledger) {
        case nil: return history.isVacating(task, node.id) ? waits("where its last task is stopping") : .node(position)
        case .notAvailable:
            let isExcluded = filters.refusal(ifAvailable: position, ledger, tally) == .constraints
            guard node.spec.availability == "active", !node.hasLost(task), !isExcluded else { return nil }
            return waits("which is not available; drain that node to start without them")
        case .resources, .devices, .hostPort, .maxReplicas:
            let isFreeing = ledger.standbyNodes.contains(position) || Self.hasStoppingTask(on: node.id, store)
            if isFreeing { return waits("where another task is about to stop") }
            let startsFirst = !task.isStandby && history.servingNode(of: task) == node.id
            return startsFirst ? waits("which has no room for a second task", .noRoomBesidePredecessor) : nil
        default: return nil
        }
    }

    /// Affinities do not keep a task from starting beside the task that it replaces. That adds no neighbour to the
    /// node, and a start-first update of a service with one task on each node could not go on otherwise.
    private func refusal(
        of task: SwarmTask, at position: Int, _ filters: FilterChain, _ ledger: NodeLedger
    ) -> Refusal? {
        let refusal = filters.refusal(at: position, ledger, tally)
        guard refusal == .with || refusal == .avoid, !task.isStandby else { return refusal }
        return history.servingNode(of: task) == ledger.nodes[position].id ? nil : refusal
    }

    private mutating func kind(of task: SwarmTask, _ locations: ServiceLocations) -> Int {
        let volumes: [Requirement] = locations.requirements(ofSlotOf: task)
        let known: Int? = kinds.firstIndex {
            $0.spec == task.spec && $0.endpoint == task.endpoint && $0.labels == task.serviceLabels
                && $0.volumes == volumes
        }
        if let known { return known }
        let filters = FilterChain(Requirement.all(of: task) + affinities + volumes, locations)
        kinds.append(
            Kind(
                spec: task.spec, endpoint: task.endpoint, labels: task.serviceLabels, volumes: volumes, filters: filters
            ))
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
