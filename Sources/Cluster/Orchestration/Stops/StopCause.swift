import Store
package import SwarmModel

/// Why a feature asks to stop a task.
package enum StopCause: Equatable, Sendable {
    // MARK: Planned

    case update, drain, rebalance, scaleDown, preemption
    /// The node no longer meets the task's constraints or reservations.
    case misplacement
    /// A move, or a backup in the mode stop.
    case volumeCopy(isRequested: Bool)
    /// A backup in the mode pause. It stops nothing, but the task does not answer meanwhile.
    case backupPause(isRequested: Bool)

    // MARK: Exceptions

    case nodeLost, scaleToZero, serviceRemoved
    /// The task has ended by itself, or its job's run is over.
    case ended
    /// An attempt or a canary that is no longer wanted. Its slot belongs to another task.
    case superseded
    /// A sidecar ends with its partner, whose stop was judged for both.
    case partnerStopped
    /// A restore replaces the task's data, the data is elsewhere by now, or a copy has had its answer already.
    case dataUnavailable

    /// The protections that the cause respects, in the order in which they are asked.
    package var protections: [StopProtection] {
        switch self {
        case .update, .drain, .rebalance, .misplacement, .volumeCopy(isRequested: true):
            [.quarantine, .lastServingTask, .memberTurn, .disruptionMax, .handOver]
        case .volumeCopy(isRequested: false):
            [.quarantine, .lastServingTask, .startingSlot, .memberTurn, .disruptionMax, .handOver]
        // Scaling down is how a member that cannot return is removed, so it takes no turn.
        case .scaleDown: [.quarantine, .lastServingTask, .disruptionMax, .handOver]
        // A negative priority gives up the last serving task, and a member is never preempted.
        case .preemption: [.quarantine, .disruptionMax]
        case .backupPause(isRequested: true): [.disruptionMax]
        case .backupPause(isRequested: false): [.startingSlot, .disruptionMax]
        case .nodeLost, .scaleToZero, .ended, .superseded, .partnerStopped, .dataUnavailable: [.quarantine]
        case .serviceRemoved: []
        }
    }

    /// Whether the slot's other tasks go too, so that none of them stands in.
    var emptiesSlot: Bool {
        switch self {
        case .scaleDown, .volumeCopy, .backupPause: true
        default: false
        }
    }
}

/// A rule that can keep a task from stopping.
package enum StopProtection: CaseIterable, Sendable {
    case quarantine
    /// The only task that serves stays while another is on its way.
    case lastServingTask
    /// What the planner begins by itself waits while another slot is starting.
    case startingSlot
    /// With `primary.*`, one member stops at a time.
    case memberTurn
    case disruptionMax
    /// The primary stays until another task has the role.
    case handOver

    var mutation: PlanMutations {
        switch self {
        case .quarantine: .stopsQuarantinedTask
        case .lastServingTask, .startingSlot: .stopsLastServingTask
        case .memberTurn: .stopsMembersTogether
        case .disruptionMax: .ignoresDisruptionMax
        case .handOver: .skipsHandOver
        }
    }
}

extension BackupMode {
    /// Nil for a mode that interrupts no task.
    package func stopCause(isRequested: Bool) -> StopCause? {
        switch self {
        case .stop: .volumeCopy(isRequested: isRequested)
        case .pause: .backupPause(isRequested: isRequested)
        case .command: nil
        }
    }
}
