/// A kind of limit that a container can have, if the kernel has the cgroup controller for it.
package enum LimitKind: String, Sendable, CaseIterable {
    case memory, swap, swappiness, oomKillDisable, cpu, cpuShares, cpuset, pids, ioWeight, ioThrottle
}

extension NodeDescription {
    private static let unenforcedLimitsLabel = "com.swarmd.limits.unenforced"

    /// The limits of a service that the node's kernel cannot enforce. Its tasks run without them.
    ///
    /// They travel in an engine label, which managers of every release store and every client can read.
    package var unenforcedLimits: Set<LimitKind> {
        get {
            let names = engine.labels?[Self.unenforcedLimitsLabel]?.split(separator: ",") ?? []
            return Set(names.compactMap { LimitKind(rawValue: String($0)) })
        }
        set {
            let names = [LimitKind.memory, .cpu, .pids].filter(newValue.contains).map(\.rawValue)
            var labels = engine.labels ?? [:]
            labels[Self.unenforcedLimitsLabel] = names.isEmpty ? nil : names.joined(separator: ",")
            engine.labels = labels.isEmpty ? nil : labels
        }
    }
}

/// One limit of a service, and the nodes on which its tasks would run without it.
package struct UnenforcedLimit: Sendable {
    private static let maximumNodes = 5

    private let kind: LimitKind
    private let nodes: [String]

    /// `nodes` is read only for a service that has a limit.
    package static func all(of spec: ServiceSpec, on nodes: @autoclosure () -> [Node]) -> [UnenforcedLimit] {
        let limits = spec.taskTemplate.resources?.limits
        let values = [(LimitKind.memory, limits?.memoryBytes), (.cpu, limits?.nanoCPUs), (.pids, limits?.pids)]
        let kinds = values.filter { $0.1 ?? 0 > 0 }.map(\.0)
        guard !kinds.isEmpty else { return [] }
        let candidates = nodes().filter {
            !$0.description.unenforcedLimits.isEmpty && $0.spec.availability != "drain"
                && $0.satisfies(spec.taskTemplate.placement)
        }
        return kinds.compactMap { kind in
            let lacking = candidates.filter { $0.description.unenforcedLimits.contains(kind) }
            let names = lacking.map { $0.description.hostname ?? $0.id }.sorted()
            return names.isEmpty ? nil : UnenforcedLimit(kind: kind, nodes: names)
        }
    }

    package var message: String {
        let more = nodes.count - Self.maximumNodes
        let place = nodes.prefix(Self.maximumNodes).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
        let name = kind == .cpu ? "CPU" : kind == .pids ? "process" : "memory"
        return "its \(name) limit is not enforced on \(place), where the kernel lacks the \(kind.rawValue) controller"
    }

    package var remedy: String {
        kind == .memory
            ? "Add `cgroup_enable=memory` to the kernel command line there, and reboot"
            : "Boot a kernel with that controller there, or keep the service away with a constraint"
    }
}
