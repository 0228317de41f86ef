import SwarmCore
package import SwarmModel

/// One thing that a task needs from its node. Each is checked by a filter.
package enum Requirement: Sendable, Hashable {
    /// The node is ready and active.
    case availability
    case nanoCPUs(Int64)
    case memory(Int64)
    case generic(kind: String, count: Int64)
    case devices([DeviceClaim])
    case plugin(EnginePlugin)
    case runtime(String)
    case constraint(String)
    case platform([Platform])
    case hostPort(PortConfig)
    case maxReplicas(UInt64)
    /// The node has a task of the service with this name.
    case with(service: String)
    /// The node has no task of the service with this name. The label may be that service's.
    case avoid(service: String, isOwnRule: Bool)
    /// The node has no other task of the task's own service.
    case alone
    /// The node holds the volumes of the task's sticky slot.
    case slotNode(ObjectID)
    /// The node has the `MountedVolume` of this name.
    case volume(String)

    /// Whether the node's other tasks decide it.
    package var dependsOnOtherTasks: Bool {
        switch self {
        case .nanoCPUs, .memory, .generic, .devices, .hostPort, .maxReplicas, .with, .avoid, .alone: true
        case .availability, .plugin, .runtime, .constraint, .platform, .slotNode, .volume: false
        }
    }

    /// The requirements that follow from a task's spec, in the order in which they are checked.
    static func all(of task: SwarmTask) -> [Requirement] {
        let (spec, reserved) = (task.spec, task.bookedResources ?? Resources())
        var found: [Requirement] = [.availability]
        if let amount = reserved.nanoCPUs, amount > 0 { found.append(.nanoCPUs(amount)) }
        if let amount = reserved.memoryBytes, amount > 0 { found.append(.memory(amount)) }
        found += reserved.genericCounts.sorted { $0.key < $1.key }.map { .generic(kind: $0.key, count: $0.value) }
        if case let claims = task.deviceClaims, !claims.isEmpty { found.append(.devices(claims)) }
        let volumes = (spec.containerSpec?.mounts ?? []).compactMap(\.volumeOptions?.driverConfig?.name)
            .map { $0.hasSuffix(":latest") ? String($0.dropLast(":latest".count)) : $0 }
        let plugins =
            [EnginePlugin(type: "Log", name: spec.logDriver?.name ?? "")]
            + volumes.map { EnginePlugin(type: "Volume", name: $0) }
        found += plugins.filter { !$0.name.isEmpty }.map { .plugin($0) }
        if let name = task.options.containerRuntime { found.append(.runtime(name)) }
        found += spec.constraintTexts.map { .constraint($0) }
        for sidecar in task.sidecars ?? [] { found += (sidecar.constraints ?? []).map { .constraint($0) } }
        if let platforms = spec.placement?.platforms, !platforms.isEmpty { found.append(.platform(platforms)) }
        let ports = task.fixedHostPorts.sorted {
            ($0.publishedPort ?? 0, $0.effectiveProtocol) < ($1.publishedPort ?? 0, $1.effectiveProtocol)
        }
        found += ports.map { .hostPort($0) }
        if spec.maxReplicasPerNode > 0 { found.append(.maxReplicas(spec.maxReplicasPerNode)) }
        return found
    }
}

/// Why a node does not take a task. Docker's reasons come first, in the order in which Docker checks.
enum Refusal: Hashable, Comparable {
    case notAvailable, resources, plugin, constraints, platform, hostPort, maxReplicas, runtime, with, avoid
    case devices
    case volume(String)

    func text(_ count: Int) -> String {
        let nodes = count == 1 ? "1 node" : "\(count) nodes"
        return switch self {
        case .notAvailable: "\(nodes) not available for new tasks"
        case .resources: "insufficient resources on \(nodes)"
        case .devices: "devices missing or reserved on \(nodes)"
        case .volume(let name): "volume \(name) has to be created on \(nodes) as on the others"
        case .plugin: "missing plugin on \(nodes)"
        case .constraints: "scheduling constraints not satisfied on \(nodes)"
        case .platform: "unsupported platform on \(nodes)"
        case .hostPort: "host-mode port already in use on \(nodes)"
        case .maxReplicas: "max replicas per node limit exceed"
        case .runtime: "missing runtime on \(nodes)"
        case .with: "placement.with not satisfied on \(nodes)"
        case .avoid: "placement.avoid not satisfied on \(nodes)"
        }
    }

    /// Prefers the refusals that a task of the same service can cause.
    static func reason(for refusals: [Refusal]) -> StatusReason {
        refusals.contains(.maxReplicas) ? .maxReplicas : refusals.contains(.hostPort) ? .hostPortInUse : .noSuitableNode
    }

    static func explain(_ refusals: [Refusal: Int]) -> String {
        guard !refusals.isEmpty else { return "" }
        let ordered = refusals.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        return " (" + ordered.map { $0.key.text($0.value) }.joined(separator: "; ") + ")"
    }
}
