import SwarmCore

extension Node {
    /// Whether the node has been silent for so long that the task is to be replaced. A fenced task ends instead.
    package func hasLost(_ task: SwarmTask) -> Bool {
        guard status.state != "ready", !task.mayHoldLease else { return false }
        guard let delay = task.options.rescheduleAfter else { return status.state == "down" }
        // A global service's task has no other node to go to, so a short delay would gain nothing.
        guard task.slot != nil || status.state == "down" else { return false }
        return status.expiredDelay.map { $0 >= delay.wholeNanoseconds } ?? false
    }

    /// Whether nothing should wait for the node to stop the task.
    package func cannotStop(_ task: SwarmTask) -> Bool { status.state == "down" && !task.mayHoldLease || hasLost(task) }
}

extension NodeStatus {
    /// The stored mark of a node that has left, which every release writes.
    package static let leftMessage: String = "the node left the swarm"

    package var hasLeft: Bool { state == "down" && message == Self.leftMessage }
}

extension [Node] {
    /// Of nodes with one name, those that the name means. A node that is only down may return, so it still counts.
    package var preferringMembers: [Node] { allSatisfy(\.status.hasLeft) ? self : filter { !$0.status.hasLeft } }
}
