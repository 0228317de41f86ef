package import Store
package import SwarmCore
package import SwarmModel

/// Finds the nodes that could run all tasks of a group of volumes, by the scheduler's own filters and ranking.
package struct MoveTargets {
    /// A task that a member would have on the new node.
    private struct Candidate {
        let service: Service
        let task: SwarmTask
        let filters: FilterChain
        let tally: ServiceTally
        /// Another service of the group, which it must not run beside.
        var rival: String?
    }

    private let store: ObjectStore
    private let now: Timestamp
    private var ledger: NodeLedger
    private let locations: ServiceLocations

    package init(of store: ObjectStore, at now: Timestamp) {
        (self.store, self.now, ledger) = (store, now, NodeLedger(of: store))
        locations = ServiceLocations(of: store, ledger)
    }

    /// Why the node cannot take the group; nil if it can.
    package func obstacle(for group: VolumeGroup, on node: ObjectID) -> String? {
        guard let position = ledger.positions[node], ledger.isAvailable[position] else {
            return "it is not ready and active"
        }
        return obstacle(toMembersOf: group)(ledger.nodes[position])
            ?? obstacle(for: candidates(of: group), at: position)
    }

    /// A folder binds its service also while that has no task.
    private func obstacle(toMembersOf group: VolumeGroup) -> (Node) -> String? {
        let bound: [(name: String, home: FolderHomes.Home)] = group.members.compactMap { member in
            store.home(of: member.service, slot: member.slot).map { (member.service.spec.name, $0) }
        }
        return { node in
            bound.first { $0.home.node != node.id }
                .map { "service \($0.name) stays with \($0.home.subject) on \($0.home.hostname)" }
        }
    }

    /// The best of the nodes that can take the group, without the `excluded` ones.
    package func best(for group: VolumeGroup, excluding excluded: Set<ObjectID>) -> ObjectID? {
        let all: [Candidate] = candidates(of: group)
        let folders: (Node) -> String? = obstacle(toMembersOf: group)
        let allowed: [Bool] = ledger.nodes.indices.map {
            ledger.isAvailable[$0] && !excluded.contains(ledger.nodes[$0].id) && folders(ledger.nodes[$0]) == nil
                && obstacle(for: all, at: $0) == nil
        }
        // Data that is on a suitable node need not move.
        let owners: [Int] = group.volumes.filter(\.hasData).compactMap { ledger.positions[$0.node ?? ""] }
        if let position = owners.first(where: { allowed[$0] }) { return ledger.nodes[position].id }
        guard let first = all.first else { return allowed.firstIndex(of: true).map { ledger.nodes[$0].id } }
        var filters: FilterChain = first.filters
        filters.affinity.require(allowed)
        let ranking = Ranking(strategy: first.service.spec.options.placementStrategy, load: LoadScorer([:], ledger))
        let labels: [SpreadLabel] = (first.task.spec.placement?.preferences ?? []).compactMap(SpreadLabel.init)
        let search = Search(filters, ranking, over: labels, ledger, first.tally)
        return search.best(ledger, first.tally).map { ledger.nodes[$0].id }
    }

    /// Counts the group's tasks on the node, so that the next group of this plan does not take the same room.
    package mutating func reserve(_ node: ObjectID, for group: VolumeGroup) {
        guard let position = ledger.positions[node] else { return }
        for candidate in candidates(of: group) { _ = ledger.add(candidate.task, at: position) }
    }

    private func obstacle(for candidates: [Candidate], at position: Int) -> String? {
        var total = ResourceFilter()
        for candidate in candidates {
            if let rival = candidate.rival {
                return "service \(candidate.service.spec.name) shares no node with \(rival), which uses the data too"
            }
            let reserved: Resources = candidate.task.bookedResources ?? Resources()
            total.nanoCPUs = total.nanoCPUs.saturatingSubtract(-(reserved.nanoCPUs ?? 0))
            total.memory = total.memory.saturatingSubtract(-(reserved.memoryBytes ?? 0))
            // A task that runs on the node has its room there already.
            guard !runs(candidate, at: position) else { continue }
            let refusal: Refusal? =
                candidate.filters.refusal(at: position, ledger, candidate.tally)
                ?? (total.accepts(position, ledger, candidate.tally) ? nil : .resources)
            if let refusal { return "service \(candidate.service.spec.name) cannot run there (\(refusal.text(1)))" }
        }
        return nil
    }

    private func runs(_ candidate: Candidate, at position: Int) -> Bool {
        let node: Node = ledger.nodes[position]
        guard candidate.tally.counts[position] > 0, node.satisfies(candidate.task.spec.placement) else { return false }
        return store.tasks(ofService: candidate.service.id).contains {
            $0.nodeID == node.id && $0.slot == candidate.task.slot && $0.takesRoom
                && $0.spec.meansSame(as: candidate.task.spec)
        }
    }

    private func candidates(of group: VolumeGroup) -> [Candidate] {
        let names: Set<String> = Set(group.members.map { $0.service.spec.name.lowercased() })
        let active: Set<String> = Set(group.activeMembers.map { $0.service.spec.name.lowercased() })
        return group.activeMembers.map { member in
            let service: Service = member.service
            var task = SwarmTask(id: "", spec: service.spec.taskTemplate, slot: member.tasks.first?.slot)
            task.endpoint = Endpoint(spec: service.spec.endpointSpec ?? EndpointSpec())
            task.status.state = .assigned
            task.serviceLabels = service.spec.options.labels
            task.sidecars = store.sidecarNeeds(of: service)
            // Partners within the group arrive together.
            let affinities: [Requirement] = locations.requirements(of: service.spec.name).filter { requirement in
                if case .with(let partner) = requirement { !names.contains(partner) } else { true }
            }
            var candidate = Candidate(
                service: service, task: task, filters: FilterChain(Requirement.all(of: task) + affinities, locations),
                tally: ServiceTally(of: service.id, in: store, ledger, at: now))
            for case .avoid(let other, _) in affinities where active.contains(other) { candidate.rival = other }
            return candidate
        }
    }
}
