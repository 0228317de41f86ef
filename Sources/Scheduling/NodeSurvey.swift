package import Store
package import SwarmCore
package import SwarmModel

/// One thing that a task needs from its node.
package enum Requirement: Sendable, Hashable {
    /// The node is ready and active.
    case availability
    case nanoCPUs(Int64)
    case memory(Int64)
    case generic(kind: String, count: Int64)
    case plugin(EnginePlugin)
    case constraint(String)
    case platform([Platform])
    case hostPort(PortConfig)
    case maxReplicas(UInt64)
}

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
    package static let failurePeriod: Duration = ServiceSearches.failuresRemembered

    private let store: ObjectStore
    private let now: Timestamp
    private let loads: NodeLoads

    package init(of store: ObjectStore, at now: Timestamp) {
        (self.store, self.now, loads) = (store, now, NodeLoads(of: store))
    }

    /// In the order in which the scheduler checks them.
    package static func requirements(of task: SwarmTask) -> [Requirement] {
        let all = Wishes(task)
        var found: [Requirement] = [.availability]
        if all.nanoCPUs > 0 { found.append(.nanoCPUs(all.nanoCPUs)) }
        if all.memory > 0 { found.append(.memory(all.memory)) }
        found += all.generic.sorted { $0.key < $1.key }.map { .generic(kind: $0.key, count: $0.value) }
        found += all.plugins.map { .plugin($0) }
        found += task.spec.constraintTexts.map { .constraint($0) }
        if !all.platforms.isEmpty { found.append(.platform(all.platforms)) }
        let ports = all.hostPorts.sorted {
            ($0.publishedPort ?? 0, $0.effectiveProtocol) < ($1.publishedPort ?? 0, $1.effectiveProtocol)
        }
        found += ports.map { .hostPort($0) }
        if all.replicasMax > 0 { found.append(.maxReplicas(all.replicasMax)) }
        var seen: Set<Requirement> = []
        return found.filter { seen.insert($0).inserted }
    }

    /// Checks one node, or all in the order of their IDs.
    package func fits(_ requirements: [Requirement], of service: ObjectID, on only: ObjectID? = nil) -> [Fit] {
        let searches = ServiceSearches(of: service, in: store, among: loads, at: now)
        let filters = requirements.map { (requirement: $0, alone: Wishes(only: $0)) }
        let positions = only.map { [loads.positions[$0]].compactMap(\.self) } ?? Array(loads.nodes.indices)
        return positions.map { position in
            let count = searches.counts[position]
            let unmet = filters.filter { requirement, alone in
                guard requirement != .availability else { return !loads.isAvailable[position] }
                return loads.refusal(ifAvailable: alone, at: position, count: count) != nil
            }
            return Fit(
                node: loads.nodes[position], unmet: unmet.map(\.requirement), serviceTasks: count,
                failures: searches.failures[position])
        }
    }

    /// How much of a CPU, memory or generic requirement's resource is not reserved; nil for other requirements.
    package func free(for requirement: Requirement, on node: ObjectID) -> Int64? {
        guard let position = loads.positions[node] else { return nil }
        switch requirement {
        case .nanoCPUs: return max(loads.freeNanoCPUs[position], 0)
        case .memory: return max(loads.freeMemory[position], 0)
        case .generic(let kind, _):
            let offered = loads.nodes[position].description.resources.genericCounts[kind] ?? 0
            let held = holders(on: node).map { $0.spec.reservedResources.genericCounts[kind] ?? 0 }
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

extension Wishes {
    fileprivate init(only requirement: Requirement) {
        self.init()
        switch requirement {
        case .availability: break
        case .nanoCPUs(let amount): nanoCPUs = amount
        case .memory(let amount): memory = amount
        case .generic(let kind, let count): generic = [kind: count]
        case .plugin(let plugin): plugins = [plugin]
        case .constraint(let text): constraints = (try? PlacementConstraint(text)).map { [$0] }
        case .platform(let wanted): platforms = wanted
        case .hostPort(let port): hostPorts = [port]
        case .maxReplicas(let limit): replicasMax = limit
        }
    }
}
