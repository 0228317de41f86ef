package import Store
package import SwarmCore
import SwarmModel

/// Each stack's dominant share: its largest fraction of the swarm's CPU, memory or devices of one kind.
///
/// The services outside stacks count as one stack with the empty name.
package struct StackShares {
    private enum Resource: Hashable {
        case cpu, memory
        case generic(String)
    }

    private var offered: [Resource: Double] = [:]
    private var reserved: [String: [Resource: Double]] = [:]
    /// When a task of the stack last got or gave up room. It makes stacks with equal shares take turns.
    private var servedAt: [String: Timestamp] = [:]
    private var weights: [String: Int] = [:]

    package init(of stacks: Set<String>, in store: ObjectStore, weight: (String) -> Int) {
        store.nodes.forEach { node in
            guard node.status.state == "ready", node.spec.availability != "drain" else { return }
            Self.add(node.description.resources, to: &offered)
        }
        for stack in stacks { weights[stack] = weight(stack) }
        for service in stacks.sorted().flatMap({ store.lookups.catalog.services(with: .stack($0)) }) {
            // A task that has been told to stop is about to return its room.
            store.forEachTask(ofService: service) { if $0.status.state >= .assigned { add($0) } }
        }
    }

    /// From 0 to 1, without the weight.
    package func share(of stack: String) -> Double {
        reserved[stack]?.map { resource, amount in amount / max(offered[resource] ?? 0, amount, 1) }.max() ?? 0
    }

    package func weight(of stack: String) -> Int { weights[stack] ?? 1 }

    /// The stack with the lowest rank goes next.
    package func rank(of stack: String) -> (Double, Timestamp, String) {
        (share(of: stack) / Double(weight(of: stack)), servedAt[stack] ?? .zero, stack)
    }

    mutating func add(_ task: SwarmTask) {
        guard task.reservesRoom else { return }
        let stack: String = task.stack
        servedAt[stack] = max(servedAt[stack] ?? .zero, task.status.timestamp)
        guard task.takesRoom else { return }
        var held: Resources = task.bookedResources ?? Resources()
        held.genericResources = task.genericResources
        Self.add(held, to: &reserved[stack, default: [:]])
    }

    mutating func hold(for task: SwarmTask) {
        Self.add(task.bookedResources ?? Resources(), to: &reserved[task.stack, default: [:]])
    }

    private static func add(_ resources: Resources, to sums: inout [Resource: Double]) {
        sums[.cpu, default: 0] += Double(resources.nanoCPUs ?? 0)
        sums[.memory, default: 0] += Double(resources.memoryBytes ?? 0)
        for (kind, count) in resources.genericCounts { sums[.generic(kind), default: 0] += Double(count) }
    }
}

extension SwarmTask {
    var stack: String { serviceLabels?[StackLabel.namespace] ?? "" }
}
