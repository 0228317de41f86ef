import SwarmCore
import SwarmModel

/// One slot as an update sees it.
struct UpdatedSlot {
    /// How often a start-first update tries to replace one task.
    static let maximumAttempts: Int = 3

    let slot: Slot
    /// The tasks of other versions, whatever their state.
    private(set) var outdated: [SwarmTask] = []
    /// The tasks of the service's version that are meant to run.
    private(set) var upToDate: [SwarmTask] = []
    /// The tasks of the service's version since the update began, without those that were moved before they ran
    /// or that ended with their node.
    private(set) var attempts: [SwarmTask] = []

    init(_ slot: Slot, since start: Timestamp, isUpToDate: (SwarmTask) -> Bool) {
        self.slot = slot
        for task in slot.tasks {
            guard isUpToDate(task) else {
                outdated.append(task)
                continue
            }
            if task.isCurrent { upToDate.append(task) }
            guard task.status.isInterrupted != true else { continue }
            let counts: Bool = task.isCurrent || task.runningSince != nil || Self.hasEndedByItself(task)
            if task.createdAt >= start, counts || task.missedDeadline == true, task.isCanary != true {
                attempts.append(task)
            }
        }
    }

    /// Whether a task of the service's version is on its way to replace a task that is still meant to run.
    var isHalfReplaced: Bool { !upToDate.isEmpty && outdated.contains(where: \.isCurrent) }

    /// The task that the update watches. Tasks that the restart policy made after it are not the update's.
    var task: SwarmTask? { isHalfReplaced ? upToDate.last : attempts.first }

    /// Whether the update waits for ``task`` to take traffic.
    var isWaiting: Bool {
        guard let task, task.isCurrent, !task.isStopped, task.missedDeadline != true else { return false }
        return !task.isRoutedEverywhere || task.lacksRequiredPorts
    }

    /// Whether ``task`` waits for a node, as the slot's last task of another version did.
    var isStillPending: Bool {
        guard let task, isWaiting, task.isUnplaceable, task.replacement == nil, let old = outdated.last else {
            return false
        }
        return old.runningSince == nil && (old.nodeID == nil || old.slot == nil && old.status.containerStatus == nil)
    }

    /// When the delay between batches ends for ``task``; nil unless it runs.
    func endOfDelay(_ config: UpdateConfig) -> Timestamp? {
        guard let task, task.status.state == .running else { return nil }
        return task.status.timestamp + config.effectiveDelay
    }

    /// When a failure of ``task`` stops counting against the update; nil unless it runs.
    func endOfMonitoring(_ config: UpdateConfig) -> Timestamp? {
        guard let task, task.status.state == .running else { return nil }
        return task.runningSince.map { $0 + config.effectiveMonitor }
    }

    /// Whether an older task keeps the slot filled if ``task`` is cancelled.
    var hasFallback: Bool {
        guard let task, task.isReplacing else { return false }
        return outdated.contains { $0.id == task.replacement?.predecessor && $0.isLive && $0.evictionDeadline == nil }
    }

    /// Whether the update has stopped trying to replace the slot's task.
    var isGivenUp: Bool {
        attempts.contains { $0.missedDeadline == true }
            || attempts.count(where: Self.hasEndedByItself) >= Self.maximumAttempts
    }

    private static func hasEndedByItself(_ task: SwarmTask) -> Bool {
        [.complete, .failed, .rejected].contains(task.status.state) && !task.status.isNodeUnsuitable
    }
}
