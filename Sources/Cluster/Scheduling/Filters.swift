import SwarmCore
import SwarmModel

/// Decides whether a node may take a task. A filter without requirements accepts every node.
protocol NodeFilter {
    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool
}

struct ResourceFilter: NodeFilter {
    var nanoCPUs: Int64 = 0
    var memory: Int64 = 0
    var generic: [String: Int64] = [:]

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        nanoCPUs <= max(ledger.freeNanoCPUs[node], 0) && memory <= max(ledger.freeMemory[node], 0)
            && (generic.isEmpty || ledger.freeGeneric[node].holds(generic))
    }
}

struct PluginFilter: NodeFilter {
    var plugins: [EnginePlugin] = []

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        plugins.isEmpty
            || plugins.allSatisfy((ledger.nodes[node].description.engine.plugins ?? EnginePlugin.builtIn).contains)
    }
}

struct RuntimeFilter: NodeFilter {
    var name: String?

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        name.map { ledger.nodes[node].description.hasRuntime($0) } ?? true
    }
}

struct ConstraintFilter: NodeFilter {
    /// Nil stands for a constraint that cannot be parsed, which no node satisfies.
    var constraints: [PlacementConstraint?] = []

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        constraints.allSatisfy { $0?.matches(ledger.nodes[node]) == true }
    }
}

struct PlatformFilter: NodeFilter {
    var platforms: [Platform] = []

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        guard !platforms.isEmpty else { return true }
        let offered = ledger.nodes[node].description.platform
        return platforms.contains { platform in
            let (os, architecture) = (platform.os ?? "", platform.architecture ?? "")
            return (os.isEmpty || os == offered.os) && offered.runs(architecture)
        }
    }
}

struct HostPortFilter: NodeFilter {
    var ports: Set<PortConfig> = []

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        ports.isEmpty || ledger.hostPorts[node].isDisjoint(with: ports)
    }
}

/// Limits the service's tasks on one node.
struct ReplicaFilter: NodeFilter {
    var limit = Int.max

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool { tally.counts[node] < limit }
}

/// `placement.with`: accepts the nodes that have all partners.
struct AffinityFilter: NodeFilter {
    private var allowed: [Bool] = []

    mutating func require(_ nodes: [Bool]) { allowed = allowed.isEmpty ? nodes : zip(allowed, nodes).map { $0 && $1 } }

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool { allowed.isEmpty || allowed[node] }
}

/// `placement.avoid`: accepts the nodes that have no rival.
struct AntiAffinityFilter: NodeFilter {
    private var taken: [Bool] = []
    var avoidsOwnTasks = false

    mutating func exclude(_ nodes: [Bool]) { taken = taken.isEmpty ? nodes : zip(taken, nodes).map { $0 || $1 } }

    func accepts(_ node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Bool {
        (taken.isEmpty || !taken[node]) && !(avoidsOwnTasks && tally.counts[node] > 0)
    }
}

/// Accepts the nodes that have the task's volumes that were made by hand.
struct VolumeFilter {
    var volumes: [(name: String, nodes: [Bool])] = []

    func missingVolume(at node: Int) -> String? { volumes.first { !$0.nodes[node] }?.name }
}

/// The filters for one set of requirements, in the order in which they run.
///
/// They are properties and not a list, so that the compiler can inline them: they run for each node and service.
struct FilterChain {
    private var resources = ResourceFilter()
    private var devices = DeviceFilter()
    private var plugins = PluginFilter()
    private var constraints = ConstraintFilter()
    private var platforms = PlatformFilter()
    private var hostPorts = HostPortFilter()
    private var replicas = ReplicaFilter()
    private var runtime = RuntimeFilter()
    private var mounted = VolumeFilter()
    var affinity = AffinityFilter()
    var antiAffinity = AntiAffinityFilter()

    /// Availability is always checked. A sticky slot's node is not a filter: its task goes there without a search.
    init(_ requirements: [Requirement], _ locations: ServiceLocations) {
        for requirement in requirements {
            switch requirement {
            case .availability, .slotNode: break
            case .nanoCPUs(let amount): resources.nanoCPUs = amount
            case .memory(let amount): resources.memory = amount
            case .generic(let kind, let count): (resources.generic[kind], devices.counted[kind]) = (count, count)
            case .devices(let claims): devices.claims = claims
            case .plugin(let plugin): plugins.plugins.append(plugin)
            case .constraint(let text): constraints.constraints.append(try? PlacementConstraint(text))
            case .platform(let wanted): platforms.platforms = wanted
            case .hostPort(let port): hostPorts.ports.insert(port)
            case .maxReplicas(let limit): replicas.limit = Int(clamping: limit)
            case .runtime(let name): runtime.name = name
            case .volume(let name): mounted.volumes.append((name, locations.nodes(mounting: name)))
            case .with(let service): affinity.require(locations.nodes(ofPartner: service))
            case .avoid(let service, _): antiAffinity.exclude(locations.nodes(running: service))
            case .alone: antiAffinity.avoidsOwnTasks = true
            }
        }
    }

    func refusal(at node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Refusal? {
        ledger.isAvailable[node] ? refusal(ifAvailable: node, ledger, tally) : .notAvailable
    }

    func refusal(ifAvailable node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Refusal? {
        if !resources.accepts(node, ledger, tally) { return .resources }
        if !devices.accepts(node, ledger, tally) { return .devices }
        if !plugins.accepts(node, ledger, tally) { return .plugin }
        if !constraints.accepts(node, ledger, tally) { return .constraints }
        if !platforms.accepts(node, ledger, tally) { return .platform }
        if !hostPorts.accepts(node, ledger, tally) { return .hostPort }
        if !replicas.accepts(node, ledger, tally) { return .maxReplicas }
        if !runtime.accepts(node, ledger, tally) { return .runtime }
        if !mounted.volumes.isEmpty, let name = mounted.missingVolume(at: node) { return .volume(name) }
        if !affinity.accepts(node, ledger, tally) { return .with }
        return antiAffinity.accepts(node, ledger, tally) ? nil : .avoid
    }

    /// The same without the filters for reservations and host ports, which another task's end can satisfy.
    var ignoringRoom: FilterChain {
        var chain: FilterChain = self
        (chain.resources, chain.devices, chain.hostPorts) = (ResourceFilter(), DeviceFilter(), HostPortFilter())
        return chain
    }

    /// For a node that has passed all filters earlier in this pass: runs only those that more tasks can make fail.
    func refusal(afterFilling node: Int, _ ledger: NodeLedger, _ tally: ServiceTally) -> Refusal? {
        if !resources.accepts(node, ledger, tally) { return .resources }
        if !devices.accepts(node, ledger, tally) { return .devices }
        if !hostPorts.accepts(node, ledger, tally) { return .hostPort }
        if !replicas.accepts(node, ledger, tally) { return .maxReplicas }
        return antiAffinity.accepts(node, ledger, tally) ? nil : .avoid
    }
}
