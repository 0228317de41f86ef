/// What a node is running out of.
///
/// The node reports it in engine labels, which managers of every release store and every client shows.
package enum NodePressure: String, Sendable, CaseIterable {
    case disk, memory

    package var label: String { "com.swarmd.pressure." + rawValue }

    package var remedy: String {
        switch self {
        case .disk:
            "remove images, containers or volumes that you do not need (`swarmctl system df`), or enlarge the disk"
        case .memory: "limit the largest tasks (`swarmctl stats`), move some to other nodes, or add memory"
        }
    }
}

extension NodeDescription {
    package var pressures: [NodePressure] {
        engine.labels == nil ? [] : NodePressure.allCases.filter { self[$0] != nil }
    }

    /// What is left, and what takes the rest. It names no stack's objects, because every caller may read nodes.
    package subscript(pressure: NodePressure) -> String? {
        get { engine.labels?[pressure.label] }
        set {
            var labels: [String: String] = engine.labels ?? [:]
            labels[pressure.label] = newValue
            engine.labels = labels.isEmpty ? nil : labels
        }
    }

    /// `disk,memory`; empty without pressure.
    package var pressureNames: String { pressures.map(\.rawValue).joined(separator: ",") }
    package var pressureDetails: String { pressures.compactMap { self[$0] }.joined(separator: ". ") }
}
