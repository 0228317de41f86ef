package import Store
package import SwarmCore
package import SwarmModel

/// Applies the scheduler's filters to nodes one requirement at a time, and changes nothing.
package struct NodeSurvey {
    /// How a node suits a task.
    package struct Fit {
        package let node: Node
        /// Empty if the scheduler would accept the node.
        package let unmet: [Requirement]
        /// The tasks of the same service on the node.
        package let serviceTasks: Int
        /// The service's recent failures there, if they are enough to make the node the last choice; otherwise 0.
        package let failures: Int
    }

    /// For how long failures make a node the last choice.
    package static let failurePeriod: Duration = ServiceTally.failuresRemembered

    private let store: ObjectStore
    private let now: Timestamp
    private let ledger: NodeLedger
    private let locations: ServiceLocations

    package init(of store: ObjectStore, at now: Timestamp) {
        (self.store, self.now, ledger) = (store, now, NodeLedger(of: store))
        locations = ServiceLocations(of: store, ledger)
    }

    /// The requirements of the task's spec, in the order in which the scheduler checks them.
    package static func requirements(of task: SwarmTask) -> [Requirement] {
        Requirement.all(of: task).withoutRepeats
    }

    /// The requirements that follow from `placement.with` and `placement.avoid`, of this service and of others,
    /// and from its volumes that only some nodes have.
    package func affinities(of service: Service) -> [Requirement] { locations.requirements(of: service.spec.name) }

    /// The same for the volumes that have the task's slot in their names.
    package func volumes(ofSlotOf task: SwarmTask) -> [Requirement] { locations.requirements(ofSlotOf: task) }

    /// Checks one node, or all in the order of their IDs.
    package func fits(_ requirements: [Requirement], of service: ObjectID, on only: ObjectID? = nil) -> [Fit] {
        let tally = ServiceTally(of: service, in: store, ledger, at: now)
        let filters = requirements.map { (requirement: $0, alone: FilterChain([$0], locations)) }
        let positions = only.map { [ledger.positions[$0]].compactMap(\.self) } ?? Array(ledger.nodes.indices)
        return positions.map { position in
            let unmet = filters.filter { requirement, alone in
                switch requirement {
                case .availability: !ledger.isAvailable[position]
                case .slotNode(let id): ledger.nodes[position].id != id
                default: alone.refusal(ifAvailable: position, ledger, tally) != nil
                }
            }
            return Fit(
                node: ledger.nodes[position], unmet: unmet.map(\.requirement), serviceTasks: tally.counts[position],
                failures: tally.failures[position])
        }
    }

    /// How much of a CPU, memory or generic requirement's resource is not reserved; nil for other requirements.
    package func free(for requirement: Requirement, on node: ObjectID) -> Int64? {
        guard let position = ledger.positions[node] else { return nil }
        switch requirement {
        case .nanoCPUs: return max(ledger.freeNanoCPUs[position], 0)
        case .memory: return max(ledger.freeMemory[position], 0)
        case .generic(let kind, _):
            let offered = ledger.nodes[position].description.resources.genericCounts[kind] ?? 0
            let held = holders(on: node).map { task in
                let given = Resources(genericResources: task.genericResources).genericCounts[kind]
                return given ?? task.spec.reservedResources.genericCounts[kind] ?? 0
            }
            return max(held.reduce(offered) { $0.saturatingSubtract($1) }, 0)
        default: return nil
        }
    }

    /// The tasks whose reservations and host-mode ports count against a node. That includes tasks that are stopping.
    package func holders(on node: ObjectID) -> [SwarmTask] {
        var holders: [SwarmTask] = []
        store.forEachTask(onNode: node) { if $0.holdsResources { holders.append($0) } }
        return holders
    }

    /// The group that a preference puts a node in: empty without the label, and nil if the scheduler ignores the
    /// preference.
    package static func spreadValue(of node: Node, for preference: PlacementPreference) -> String? {
        SpreadLabel(preference)?.value(of: node)
    }
}
