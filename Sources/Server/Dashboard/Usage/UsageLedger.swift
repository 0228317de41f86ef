import Store
import SwarmCore
import SwarmModel

/// The objects that a question about usage concerns.
enum UsageScope: Sendable, Hashable {
    case all
    case service(ObjectID)
    case stack(String)
    case node(ObjectID)
}

/// Turns the nodes' counters into the present usage of nodes, services and tasks, and into their history.
struct UsageLedger: Sendable {
    /// Further services have no history, and neither have further nodes.
    static let maximumSeries = 2000

    private struct TaskUsage {
        var service: ObjectID
        var node: ObjectID
        var usage: Usage
    }

    private var counters: [ObjectID: NodeCounters] = [:]
    private var nodes: [ObjectID: Usage] = [:]
    private var services: [ObjectID: Usage] = [:]
    private var tasks: [ObjectID: TaskUsage] = [:]
    private var silentNodes: [ObjectID] = []
    private var nodeHistory: [ObjectID: UsageSeries] = [:]
    private var serviceHistory: [ObjectID: UsageSeries] = [:]
    private(set) var time: Timestamp?

    mutating func record(_ answers: [ObjectID: NodeCounters], in store: ObjectStore, at time: Timestamp) {
        (nodes, services, tasks, self.time) = ([:], [:], [:], time)
        for (node, answer) in answers { add(answer, of: node, in: store) }
        counters = answers
        silentNodes = store.nodesNotDown.filter { answers[$0] == nil }
        let step = UsageSeries.step(at: time)
        Self.append(nodes, to: &nodeHistory, at: step, keeping: store.nodes.contains)
        Self.append(services, to: &serviceHistory, at: step, keeping: store.services.contains)
    }

    private mutating func add(_ answer: NodeCounters, of node: ObjectID, in store: ObjectStore) {
        let earlier = counters[node]
        let seconds = earlier.map { (Double(answer.time) - Double($0.time)) / 1e9 } ?? 0
        var sum = Usage.unknown
        for (id, counters) in answer.tasks {
            store.tasks.visit(id) { task in
                // A node speaks only for its own tasks.
                guard task.nodeID == node, let service = task.serviceID else { return }
                let usage = Usage(counters, since: earlier?.tasks[id], seconds: seconds)
                tasks[id] = TaskUsage(service: service, node: node, usage: usage)
                services[service, default: .unknown].add(usage)
                sum.add(usage)
            }
        }
        var host = Usage(answer.host, since: earlier?.host, seconds: seconds)
        host.takeConnections(from: sum)
        nodes[node] = host
    }

    private static func append(
        _ samples: [ObjectID: Usage], to history: inout [ObjectID: UsageSeries], at step: Int64,
        keeping exists: (ObjectID) -> Bool
    ) {
        for id in history.keys.filter({ !exists($0) }) { history[id] = nil }
        for (id, usage) in samples where exists(id) && (history.count < maximumSeries || history[id] != nil) {
            history[id, default: UsageSeries()].record(usage, at: step)
        }
    }

    /// The answer of `GET /swarmd/usage`. It has tasks only if there is a scope.
    func current(for stacks: VisibleStacks, tasksOf scope: UsageScope?, in store: ObjectStore) -> JSONValue {
        var object: JSONValue = [:]
        object.add("Time", time)
        object.add("Nodes", nodes)
        object.add("Services", services.filter { stacks.containsService($0.key, in: store) })
        if let scope {
            let wanted = Self.services(of: scope, for: stacks, in: store)
            let listed = tasks.filter { _, task in
                if case .node(let node) = scope, node != task.node { false } else { wanted.contains(task.service) }
            }
            object.add("Tasks", listed.mapValues(\.usage))
        }
        object.add("SilentNodes", silentNodes)
        return object
    }

    /// The answer of `GET /swarmd/usage/history`.
    func history(for stacks: VisibleStacks, of scope: UsageScope, in store: ObjectStore, at now: Timestamp)
        -> JSONValue
    {
        var last = UsageSeries.step(at: now)
        // The sample of a step that has just begun is still on its way.
        if time.map(UsageSeries.step) == last - 1 { last -= 1 }
        let first = last - Int64(UsageSeries.length) + 1
        var sums = [Usage](repeating: .unknown, count: UsageSeries.length)
        if case .node(let id) = scope {
            nodeHistory[id]?.add(to: &sums, from: first)
        } else {
            for id in Self.services(of: scope, for: stacks, in: store) {
                serviceHistory[id]?.add(to: &sums, from: first)
            }
        }
        var object: JSONValue = [:]
        object.add("Start", first * UsageSeries.stepSeconds)
        object.add("Step", UsageSeries.stepSeconds)
        for (index, name) in Usage.names.enumerated() { object.add(name, sums.map { Double($0.values[index]) }) }
        return object
    }

    private static func services(of scope: UsageScope, for stacks: VisibleStacks, in store: ObjectStore)
        -> Set<ObjectID>
    {
        var ids: Set<ObjectID> = []
        store.services.forEach { service in
            let isMeant =
                switch scope {
                case .all, .node: true
                case .service(let id): service.id == id
                case .stack(let name): service.stack == name
                }
            if isMeant, stacks.contains(service.stack) { ids.insert(service.id) }
        }
        return ids
    }
}
