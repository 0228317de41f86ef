package import SwarmCore
package import SwarmModel

/// The limits of rebalancing.
package enum RebalanceRules {
    /// A node gets tasks once it has been unchanged for this long, so that a flapping node gets none.
    package static let nodeSettleTime: Duration = .seconds(10)
    /// The most moves of one service at a time, and to one node from all services.
    package static let maximumMovesPerService = 10
    package static let maximumMovesPerNode = 4
    /// After this many failed moves of a service to a node, that node is left out until the failures are forgotten.
    package static let maximumFailures = 5
    package static let firstRetryDelay: Duration = .seconds(60)
    package static let failureMemory: Duration = .seconds(24 * 3600)
    /// A moved task that fails within this time of its creation counts as a failed move.
    package static let probation: Duration = .seconds(600)

    /// How many of the service's tasks move at a time.
    package static func batchSize(of spec: ServiceSpec) -> Int {
        let parallelism = Int(clamping: spec.update.parallelism)
        return parallelism == 0 ? maximumMovesPerService : min(parallelism, maximumMovesPerService)
    }

    /// How long a moved task may take to serve.
    package static func timeout(of spec: ServiceSpec) -> Duration { spec.options.updateDeadline ?? probation }

    /// When a node may be tried again.
    package static func retryTime(after failure: PlacementState.MoveFailure) -> Timestamp {
        let isGivenUp = failure.count >= maximumFailures
        return failure.time + (isGivenUp ? failureMemory : firstRetryDelay * (1 << max(failure.count - 1, 0)))
    }
}

/// Why none of a service's tasks may be moved.
package enum RebalanceObstacle: String, Sendable {
    case global, job, sticky, binpack, storage, canary, update, quarantine, fence

    package init?(of service: Service) {
        let (spec, status) = (service.spec, service.updateStatus)
        // Sharing during an update does not make a node's data follow its task.
        let ownsData: Bool =
            !spec.exclusiveStorage.isEmpty || spec.writableStorage.contains { $0.isLocal && $0.access != .shared }
        let found: [(Bool, RebalanceObstacle)] = [
            (spec.isJob, .job), (spec.isGlobal, .global), (spec.options.placementSticky, .sticky),
            (spec.options.placementStrategy == .binpack, .binpack), (ownsData, .storage),
            (service.canary != nil, .canary), (spec.options.fenceAfter != nil, .fence),
            (status?.isInProgress == true || status?.isPaused == true, .update),
            (service.quarantine != nil, .quarantine),
        ]
        guard let first = found.first(where: \.0) else { return nil }
        self = first.1
    }

    package var reason: String {
        switch self {
        case .global: "a global service has a task on each eligible node"
        case .job: "a job's tasks run to completion"
        case .sticky: "sticky slots stay on the nodes that hold their volumes"
        case .binpack: "the strategy binpack keeps nodes empty on purpose"
        case .storage: "each task has storage of its own, which stays behind or would get a second writer"
        case .fence: "a move runs two tasks in one slot, which fence.after rules out"
        case .canary: "a canary is under way"
        case .update: "an update is under way or paused"
        case .quarantine: "the service is quarantined"
        }
    }
}
