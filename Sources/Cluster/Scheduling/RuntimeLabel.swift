package import SwarmModel

extension NodeDescription {
    /// An engine label, so that managers of every version store it and every client shows it.
    private static let runtimeLabel: (key: String, value: String) = ("com.swarmd.runtime", "unresponsive")

    /// Whether the node's containerd does not answer. The node keeps its tasks and gets no new ones.
    package var isRuntimeUnresponsive: Bool { engine.labels?[Self.runtimeLabel.key] == Self.runtimeLabel.value }

    package mutating func markRuntimeUnresponsive() {
        var labels: [String: String] = engine.labels ?? [:]
        labels[Self.runtimeLabel.key] = Self.runtimeLabel.value
        engine.labels = labels
    }
}
