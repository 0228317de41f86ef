package import Store
import SwarmCore
package import SwarmModel

/// Which nodes have tasks of which services, and the affinity rules between those services.
struct ServiceLocations {
    let graph: AffinityGraph
    /// The rebalancer replaces it as the plan grows.
    var store: ObjectStore
    private let positions: [ObjectID: Int]
    private let isAvailable: [Bool]
    /// Nodes that got a task in this pass, which the store does not show.
    private var added: [ObjectID: [Int]] = [:]

    init(of store: ObjectStore, _ ledger: NodeLedger) {
        (self.store, graph) = (store, AffinityGraph(of: store))
        (positions, isAvailable) = (ledger.positions, ledger.isAvailable)
    }

    mutating func add(_ service: ObjectID, at node: Int) {
        if !graph.isEmpty { added[service, default: []].append(node) }
    }

    /// What a service's new tasks require beyond their spec, in any slot.
    func requirements(of service: String) -> [Requirement] {
        guard store.volumes.count > 0, let id = store.services.named(service)?.id else {
            return affinities(of: service)
        }
        return affinities(of: service) + volumes(of: id, inSlot: nil)
    }

    /// What a task requires beyond that, because its slot is in a volume's name.
    func requirements(ofSlotOf task: SwarmTask) -> [Requirement] {
        guard store.volumes.count > 0, let id = task.serviceID, let slot = task.slot else { return [] }
        return volumes(of: id, inSlot: slot)
    }

    /// For each node, whether it has the `MountedVolume`.
    func nodes(mounting name: String) -> [Bool] {
        var found = Array(repeating: false, count: isAvailable.count)
        for node in store.volumes[name]?.mountingNodes ?? [] {
            if let position = positions[node] { found[position] = true }
        }
        return found
    }

    /// The names that have the slot, or else those without one. A volume that all nodes have asks nothing.
    private func volumes(of service: ObjectID, inSlot slot: Int?) -> [Requirement] {
        store.volumes.mounts(of: service).compactMap { mount in
            guard mount.isPerSlot == (slot != nil) else { return nil }
            let name: String = mount.name(inSlot: slot ?? 1)
            guard store.volumes[name]?.mountingNodes != nil, nodes(mounting: name).contains(false) else { return nil }
            return .volume(name)
        }
    }

    private func affinities(of service: String) -> [Requirement] {
        guard !graph.isEmpty else { return [] }
        let name = service.lowercased()
        // Of services that need each other, one has to go first.
        let partners = graph.partners(of: name).filter { partner in
            !graph.group(of: partner).contains(name)
                || zip(nodes(ofPartner: partner), isAvailable).contains { $0 && $1 }
        }
        return partners.map { .with(service: $0) }
            + graph.rivals(of: name).map {
                $0 == name ? .alone : .avoid(service: $0, isOwnRule: graph.declares(name, avoids: $0))
            }
    }

    /// For each node, whether it has a task of the service that is meant to stay there.
    func nodes(keeping service: String) -> [Bool] { nodes(of: [service], countsLeaving: false) }

    /// The nodes that satisfy `placement.with`. A job has left its files where it last completed.
    func nodes(ofPartner service: String) -> [Bool] {
        guard let job = store.services.named(service), job.spec.isJob else { return nodes(keeping: service) }
        let completed: [SwarmTask] = store.tasks(ofService: job.id).filter { $0.status.state == .complete }
        guard let run = completed.compactMap(\.jobIteration?.index).max() else { return nodes(keeping: service) }
        // A scheduled job's next run may have begun elsewhere, and has produced nothing yet.
        var found: [Bool] = job.runLog == nil ? nodes(keeping: service) : isAvailable.map { _ in false }
        for task in completed where task.jobIteration?.index == run {
            if let position = positions[task.nodeID ?? ""] { found[position] = true }
        }
        return found
    }

    /// For each node, whether it has a task of the service, even one that is stopping.
    func nodes(running service: String) -> [Bool] { nodes(of: [service], countsLeaving: true) }

    /// For each node, whether a task there needs the service beside it. Nil if no service has such a rule.
    func nodes(needing service: String) -> [Bool]? {
        let followers = graph.isEmpty ? [] : graph.followers(of: service.lowercased())
        return followers.isEmpty ? nil : nodes(of: followers, countsLeaving: false)
    }

    private func nodes(of services: [String], countsLeaving: Bool) -> [Bool] {
        var found = Array(repeating: false, count: isAvailable.count)
        for id in services.compactMap({ store.services.named($0)?.id }) {
            var (tasks, moving): ([(id: ObjectID, node: ObjectID)], Set<ObjectID>) = ([], [])
            store.forEachTask(ofService: id) { task in
                if let move = task.activeMove {
                    tasks.append((task.id, move.target))
                    if !countsLeaving { moving.insert(move.original) }
                } else if countsLeaving ? task.holdsResources : task.takesRoom && task.evictionDeadline == nil {
                    tasks.append((task.id, task.nodeID ?? ""))
                }
            }
            for task in tasks where !moving.contains(task.id) {
                if let position = positions[task.node] { found[position] = true }
            }
            for position in added[id] ?? [] { found[position] = true }
        }
        return found
    }
}

extension AffinityGraph {
    /// The rules of all stored services. `changed` takes the place of the stored service of its name.
    package init(of store: ObjectStore, changed: ServiceSpec? = nil) {
        self.init()
        func find(_ name: String) -> ServiceSpec? { store.services.named(name)?.spec }
        for service in store.services(with: .affinityRules) where service.spec.name != changed?.name {
            add(service.spec, find: find)
        }
        if let changed { add(changed, find: find) }
    }
}
