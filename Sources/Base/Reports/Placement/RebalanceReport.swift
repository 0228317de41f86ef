/// The response of `/swarmd/services/{id}/rebalance`: what rebalancing does now, and what it would do.
package struct RebalanceReport: Sendable, Equatable, Codable {
    package struct Move: Sendable, Equatable, Codable {
        /// The slot, such as `web.3`, and the names of the two nodes.
        package var task: String
        package var from: String
        package var to: String
        /// The new task; nil for a move that has not started.
        package var id: String?
        /// `planned`, or a `TaskMove.State`.
        package var state: String

        package init(task: String, from: String, to: String, id: String? = nil, state: String) {
            (self.task, self.from, self.to, self.id, self.state) = (task, from, to, id, state)
        }

        enum CodingKeys: String, CodingKey {
            case task = "Task"
            case from = "From"
            case to = "To"
            case id = "ID"
            case state = "State"
        }
    }

    /// Whether a request is still being carried out.
    package var isRequested: Bool
    /// Why no task may move; nil if tasks may.
    package var obstacle: String?
    /// The moves that have started and whose tasks are still stored, oldest first.
    package var moves: [Move] = []
    package var planned: [Move] = []
    /// One line for each node to which moves have failed.
    package var failures: [String] = []
    package var warnings: [String] = []

    package init(isRequested: Bool) { self.isRequested = isRequested }

    enum CodingKeys: String, CodingKey {
        case isRequested = "Requested"
        case obstacle = "Obstacle"
        case moves = "Moves"
        case planned = "Planned"
        case failures = "Failures"
        case warnings = "Warnings"
    }
}
