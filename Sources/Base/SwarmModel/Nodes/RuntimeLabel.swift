extension NodeDescription {
    /// An engine label, so that managers of every version store it and every client shows it.
    private static let runtimeLabel: (key: String, value: String) = ("com.swarmd.runtime", "unresponsive")
    private static let faultLabel: String = "com.swarmd.runtime.fault"

    /// Whether the node's containerd does not answer, or starts nothing. The node keeps its tasks and gets no new ones.
    package var isRuntimeUnresponsive: Bool { engine.labels?[Self.runtimeLabel.key] == Self.runtimeLabel.value }

    /// Why a node whose containerd answers cannot start containers.
    package var runtimeFault: String? { engine.labels?[Self.faultLabel] }

    /// Completes "the node gets no new tasks, because". Nil if it can start containers.
    package var runtimeProblem: String? {
        guard isRuntimeUnresponsive else { return nil }
        return runtimeFault.map { "it cannot start containers: \($0)" } ?? "its containerd is not responding"
    }

    package mutating func markRuntimeUnresponsive(fault: String? = nil) {
        var labels: [String: String] = engine.labels ?? [:]
        labels[Self.runtimeLabel.key] = Self.runtimeLabel.value
        labels[Self.faultLabel] = fault
        engine.labels = labels
    }
}
