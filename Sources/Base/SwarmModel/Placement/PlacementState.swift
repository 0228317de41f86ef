package import SwarmCore

/// What the leader records about the placement of a service's tasks. Clients see it only under `/swarmd/`.
package struct PlacementState: Sendable, Hashable, Codable {
    /// The moves to one node that have failed.
    package struct MoveFailure: Sendable, Hashable, Codable {
        package var count: Int
        /// The time and the reason of the latest one.
        package var time: Timestamp
        package var reason: String

        package init(count: Int, time: Timestamp, reason: String) {
            (self.count, self.time, self.reason) = (count, time, reason)
        }

        enum CodingKeys: String, CodingKey {
            case count = "Count"
            case time = "Time"
            case reason = "Reason"
        }
    }

    /// The node of each sticky slot, by the slot's number. An empty ID marks a slot that was released.
    package var slotNodes: [String: ObjectID]?
    /// The node with the local volumes of each slot that a scale-down has removed, by the slot's number.
    package var volumeNodes: [String: ObjectID]?
    /// The slots that the service had when it was scaled to 0, if they have volumes of their own. They return first.
    package var lastSlots: [Int]?
    /// True from `service rebalance` until nothing is left to move.
    package var isRebalanceRequested: Bool?
    /// By the ID of the node that was to get the task.
    package var moveFailures: [String: MoveFailure]?

    package init() {}

    enum CodingKeys: String, CodingKey {
        case slotNodes = "SlotNodes"
        case volumeNodes = "VolumeNodes"
        case lastSlots = "LastSlots"
        case isRebalanceRequested = "RebalanceRequested"
        case moveFailures = "MoveFailures"
    }
}

/// Marks a task that rebalancing has created to replace a task on another node.
package struct TaskMove: Sendable, Hashable, Codable {
    package enum State: String, Sendable, Codable { case started, completed, cancelled, failed }

    /// The task that is replaced.
    package var original: ObjectID
    package var source: ObjectID
    package var target: ObjectID
    package var state: State

    package init(original: ObjectID, source: ObjectID, target: ObjectID, state: State = .started) {
        (self.original, self.source, self.target, self.state) = (original, source, target, state)
    }

    enum CodingKeys: String, CodingKey {
        case original = "Original"
        case source = "Source"
        case target = "Target"
        case state = "State"
    }
}
