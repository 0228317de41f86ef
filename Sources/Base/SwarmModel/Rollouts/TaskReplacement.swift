package import SwarmCore

/// The step in which a task takes over its slot from one that still runs. It is stored in the new task.
package struct TaskReplacement: Sendable, Hashable, Codable {
    package enum Reason: String, Sendable, Codable, CaseIterable { case update, drain, rebalance, volume }

    package enum Order: String, Sendable, Codable, CaseIterable {
        /// The predecessor stops once the new task serves.
        case startFirst = "start-first"
        /// The predecessor stops once the new task has its node, image and container. The new task starts after that.
        case stopFirst = "stop-first"
    }

    package enum Outcome: String, Sendable, Codable, CaseIterable {
        /// The slot belongs to the new task.
        case completed
        /// The new task was no longer wanted.
        case cancelled
        /// The new task ended by itself, or was not ready in time.
        case failed
    }

    package var reason: Reason
    package var order: Order
    package var predecessor: ObjectID
    /// A drain then stops the predecessor in any case, and other replacements fail. Nil for an update, whose
    /// replacements share one deadline that moves with their progress.
    package var deadline: Timestamp?
    /// Nil while the replacement is under way.
    package var outcome: Outcome?
    package var endedAt: Timestamp?

    package init(_ reason: Reason, _ order: Order, of predecessor: ObjectID, deadline: Timestamp? = nil) {
        (self.reason, self.order, self.predecessor, self.deadline) = (reason, order, predecessor, deadline)
    }

    enum CodingKeys: String, CodingKey {
        case reason = "Reason"
        case order = "Order"
        case predecessor = "Predecessor"
        case deadline = "Deadline"
        case outcome = "Outcome"
        case endedAt = "EndedAt"
    }
}

extension SwarmTask {
    /// Whether the task's replacement of another one is under way.
    package var isReplacing: Bool { replacement != nil && replacement?.outcome == nil }

    /// Whether the task is prepared for a stop-first replacement, and must not start.
    package var isStandby: Bool { replacement?.order == .stopFirst && replacement?.outcome != .completed }

    /// Whether the task is a standby that has neither failed nor been cancelled.
    package var isWaitingStandby: Bool { isStandby && desiredState == .ready && !status.state.isTerminal }

    /// When the task's predecessor was told to stop.
    package var handoverAt: Timestamp? { replacement?.outcome == .completed ? replacement?.endedAt : nil }
}
