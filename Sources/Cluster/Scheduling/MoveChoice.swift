package import Store
import SwarmCore
package import SwarmModel

/// Finds the best next move of one service.
struct MoveChoice {
    /// A new task of the service.
    let template: SwarmTask
    private let filters: FilterChain
    /// The filters that no other task can make fail.
    private let lastingFilters: FilterChain
    private var tally: ServiceTally
    private var balance: Balance
    /// The tasks that may move, by node, highest slot last.
    private var movable: [Int: [(id: ObjectID, slot: Int)]] = [:]
    /// Nodes on which the service's tasks break an affinity rule with another service.
    private var isMisplaced: [Bool]
    /// Nodes that a rival waits for.
    private var claimed: Set<Int> = []
    private var hasRivals = false
    /// It moves only if no other task's move helps.
    private var primary: ObjectID?
    private let avoidsItself: Bool
    /// Nodes whose other tasks need this service beside them.
    private let needed: [Bool]?

    init(_ service: Service, _ ledger: NodeLedger, _ locations: ServiceLocations, at now: Timestamp) {
        let (store, spec) = (locations.store, service.spec)
        template = SwarmTask.template(of: service, in: store).asAssigned
        let (own, affinities) = (Requirement.all(of: template), locations.requirements(of: spec.name))
        filters = FilterChain(own + affinities, locations)
        lastingFilters = FilterChain(own.filter { !$0.dependsOnOtherTasks }, locations)
        (avoidsItself, needed) = (affinities.contains(.alone), locations.nodes(needing: spec.name))
        isMisplaced = ledger.nodes.indices.map { _ in false }
        var tally = ServiceTally(of: service.id, in: store, ledger, at: now)
        let claims = RivalClaims(service: service, counts: tally.counts, ledger: ledger, locations: locations, now: now)
        for requirement in affinities {
            if case .with(let partner) = requirement {
                isMisplaced = zip(isMisplaced, locations.nodes(ofPartner: partner)).map { $0 || !$1 }
            } else if case .avoid(let rival, _) = requirement {
                isMisplaced = zip(isMisplaced, locations.nodes(keeping: rival)).map { $0 || $1 }
                claimed.formUnion(claims.nodes(for: rival))
                hasRivals = true
            }
        }
        var (serving, wanted): ([(id: ObjectID, slot: Int, node: Int)], [Int: Int]) = ([], [:])
        var primary: ObjectID?
        store.forEachTask(ofService: service.id) { task in
            guard task.desiredState <= .running, let slot = task.slot else { return }
            wanted[slot, default: 0] += 1
            if let move = task.activeMove {
                if !task.holdsResources, let target = ledger.positions[move.target] { tally.counts[target] += 1 }
                if store.tasks[move.original]?.takesRoom == true, let source = ledger.positions[move.source] {
                    tally.counts[source] -= 1
                }
            } else if task.isMovable, let node = ledger.positions[task.nodeID ?? ""], ledger.isAvailable[node] {
                // Even a task that only reads a tracked volume runs where the data is.
                if task.volumeClaims != nil, !store.trackedVolumes(of: service, slot: slot).isEmpty { return }
                if task.assignedRole == .primary { primary = task.id }
                serving.append((task.id, slot, node))
            }
        }
        (self.tally, self.primary) = (tally, primary)
        balance = Balance((spec.taskTemplate.placement?.preferences ?? []).compactMap(SpreadLabel.init), ledger, tally)
        serving.sort { ($0.id == primary ? 0 : $0.slot) < ($1.id == primary ? 0 : $1.slot) }
        for task in serving where wanted[task.slot] == 1 {
            movable[task.node, default: []].append((task.id, task.slot))
        }
    }

    func accepts(_ node: Int, _ ledger: NodeLedger) -> Bool {
        tally.failures[node] + tally.shortages[node] == 0 && !claimed.contains(node)
            && filters.refusal(at: node, ledger, tally) == nil
    }

    /// Misplaced tasks go first, then those of the fullest node. Returns nil if no move to these nodes helps.
    func best(among targets: [Int], _ ledger: NodeLedger) -> (source: Int, target: Int)? {
        let others: [Int] = movable.compactMap { $1.last?.id == primary ? nil : $0 }
        if let move = best(from: others, to: targets, ledger) { return move }
        return others.count == movable.count ? nil : best(from: Array(movable.keys), to: targets, ledger)
    }

    /// Whether a move would help if all tasks served, and the nodes had room and no recent failures. A rival can
    /// begin to wait at any time.
    func couldImproveLater(_ ledger: NodeLedger) -> Bool {
        guard !hasRivals else { return true }
        let nodes = ledger.nodes.indices.filter { ledger.isAvailable[$0] }
        let targets = nodes.filter { lastingFilters.refusal(at: $0, ledger, tally) == nil }
        let sources = nodes.filter { tally.counts[$0] > 0 }
        // A difference of one is worth a move once other services have filled the fuller node.
        let fewest = targets.map { tally.counts[$0] }.min() ?? .max
        return sources.contains { tally.counts[$0] > fewest } || best(from: sources, to: targets, ledger) != nil
    }

    /// Counts a move as done, and returns its task.
    mutating func take(from source: Int, to target: Int) -> (id: ObjectID, slot: Int) {
        tally.counts[source] -= 1
        tally.counts[target] += 1
        balance.move(from: source, to: target)
        let task = movable[source, default: []].removeLast()
        if movable[source]?.isEmpty == true { movable[source] = nil }
        return task
    }

    private func breaksRule(_ node: Int) -> Bool {
        isMisplaced[node] || claimed.contains(node) || avoidsItself && tally.counts[node] > 1
    }

    private func best(from sources: [Int], to targets: [Int], _ ledger: NodeLedger) -> (source: Int, target: Int)? {
        func isEmptier(_ node: Int, _ other: Int) -> Bool { balance.isEmptier(node, than: other, ledger, tally) }
        // If any node of a group is worth a move, its emptiest node is.
        var emptiest: [Int: Int] = [:]
        for target in targets {
            let group = balance.group(of: target)
            if emptiest[group].map({ isEmptier(target, $0) }) ?? true { emptiest[group] = target }
        }
        let candidates = emptiest.values.sorted(by: isEmptier)
        guard let first = candidates.first else { return nil }
        let free = sources.filter { needed?[$0] != true || tally.counts[$0] > 1 }.sorted { isEmptier($1, $0) }
        if let source = free.first(where: breaksRule) { return (source, first) }
        for source in free {
            let target = candidates.first { balance.improves(from: source, to: $0, ledger, tally) }
            if let target { return (source, target) }
        }
        return nil
    }
}

extension SwarmTask {
    /// A task as the service would create it now, for filters.
    package static func template(of service: Service, in store: ObjectStore) -> SwarmTask {
        let endpoint = Endpoint(spec: service.spec.endpointSpec ?? EndpointSpec())
        var task = SwarmTask(id: "", spec: service.spec.taskTemplate, serviceID: service.id, endpoint: endpoint)
        (task.serviceLabels, task.sidecars) = (service.spec.options.labels, store.sidecarNeeds(of: service))
        return task
    }

    /// It serves, and nothing else is replacing or holding it.
    fileprivate var isMovable: Bool { isServing && evictionDeadline == nil && isCanary != true }
}
