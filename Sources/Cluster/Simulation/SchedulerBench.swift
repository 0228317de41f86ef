import Scheduling
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Many tasks that wait for a node, for the scheduler alone.
package struct SchedulerBench {
    package enum Variant: String, CaseIterable {
        /// No labels, reservations or loads.
        case plain
        /// Every node reports a load, every task reserves resources, and every other service is bin-packed.
        case scorers
        /// The same, and of ten services one avoids itself, one avoids another, and one needs another.
        case affinities
    }

    private var store = ObjectStore()
    private var loads: [ObjectID: NodeLoad] = [:]

    package init(_ variant: Variant, services: Int, replicas: Int, nodes: Int) {
        var actions: [StoreAction] = [.create(.cluster(Cluster(id: "cluster")))]
        for index in 0..<nodes {
            var node = Node(id: "node-\(index)")
            node.description.resources = Resources(nanoCPUs: 64_000_000_000, memoryBytes: 256 << 30)
            (node.spec, node.status.state) = (NodeSpec(role: "worker", availability: "active"), "ready")
            actions.append(.create(.node(node)))
            if variant != .plain { loads[node.id] = NodeLoad(cpu: index * 37 % 100, memory: index * 11 % 100) }
        }
        for index in 0..<services {
            let service = Service(id: "service-\(index)", spec: Self.spec(index, variant))
            actions.append(.create(.service(service)))
            for slot in 0..<replicas {
                var task = SwarmTask(id: "task-\(index)-\(slot)", spec: service.spec.taskTemplate)
                (task.serviceID, task.slot) = (service.id, slot)
                (task.status.state, task.desiredState) = (.pending, .running)
                actions.append(.create(.task(task)))
            }
        }
        _ = store.apply(Transaction(actions: actions, time: .zero), at: 1)
    }

    /// Returns how many tasks were given a node.
    package func placeAll() -> Int {
        // A task that no node takes is changed too, and gets a reason.
        Planner.schedule(store, at: .zero, loads: loads).count { action in
            if case .update(.task(let task)) = action { task.nodeID != nil } else { false }
        }
    }

    private static func spec(_ index: Int, _ variant: Variant) -> ServiceSpec {
        var spec = ServiceSpec(name: "service-\(index)")
        spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        guard variant != .plain else { return spec }
        let reserved = Resources(nanoCPUs: 10_000_000, memoryBytes: 16 << 20)
        spec.taskTemplate.resources = ResourceRequirements(reservations: reserved)
        var options: [String: String] = ["strategy": index.isMultiple(of: 2) ? "spread" : "binpack"]
        if variant == .affinities {
            if index % 10 == 2 { options["avoid"] = spec.name }
            if index % 10 == 4 { options["avoid"] = "service-\(index - 1)" }
            if index % 10 == 8 { options["with"] = "service-\(index - 2)" }
        }
        spec.labels = Dictionary(
            uniqueKeysWithValues: options.map { (ServiceOptionTable.prefix + "placement." + $0, $1) })
        return spec
    }
}
