import SwarmModel

/// What a placement preference spreads over: a label of the cluster's, or of the engine's.
enum SpreadLabel {
    case node(String)
    case engine(String)

    /// Nil for a preference of another kind, which Docker passes over.
    init?(_ preference: PlacementPreference) {
        let descriptor = preference.spread?.spreadDescriptor ?? ""
        func name(after prefix: String) -> String? {
            guard descriptor.count > prefix.count, descriptor.prefix(prefix.count).lowercased() == prefix else {
                return nil
            }
            return String(descriptor.dropFirst(prefix.count))
        }
        if let label = name(after: "node.labels.") {
            self = .node(label)
        } else if let label = name(after: "engine.labels.") {
            self = .engine(label)
        } else {
            return nil
        }
    }

    /// Nodes without the label are one group.
    func value(of node: Node) -> String {
        switch self {
        case .node(let label): node.spec.labels[label] ?? ""
        case .engine(let label): node.description.engine.labels?[label] ?? ""
        }
    }
}
