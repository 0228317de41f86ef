package import Store
package import SwarmCore
package import SwarmModel

/// A service's slots and update as the reconciler sees them. Reading it changes nothing.
package struct ServiceSurvey {
    package struct SlotHistory {
        /// Oldest first. For a job, only the tasks of its latest run.
        package let tasks: [SwarmTask]
        /// True if the newest task has ended by itself and the restart policy does not replace it.
        package let isFinished: Bool
    }

    /// A running task of the new version, and the end of a period that the update waits out for it.
    package struct TimedTask {
        package let task: SwarmTask
        package let until: Timestamp
    }

    /// A rolling update or rollback that is in progress or paused.
    package struct Update {
        package let config: UpdateConfig
        /// The slots that have a task of the new version that is meant to run.
        package var replacedSlots = 0
        /// The slots that have not had their turn.
        package var remainingSlots = 0
        /// The last attempt in each slot that the update has stopped trying to replace.
        package var givenUp: [SwarmTask] = []
        /// New tasks that do not take traffic yet.
        package var waiting: [SwarmTask] = []
        /// New tasks that hold the next batch back for the update's delay.
        package var delayed: [TimedTask] = []
        package var monitored: [TimedTask] = []
        /// Old tasks that a quarantine keeps.
        package var quarantined: [SwarmTask] = []
    }

    /// In the order of their numbers, or of their nodes' IDs. Canary tasks are not in them.
    package let slots: [SlotHistory]
    /// The canary tasks that are meant to run, oldest first.
    package let canaries: [SwarmTask]
    /// Nil during a release command, and during a canary's steps.
    package private(set) var update: Update?
    /// When the update or the canary fails unless it makes progress; nil if it has no deadline.
    package private(set) var deadline: Timestamp?

    package init(of service: Service, in store: ObjectStore, at now: Timestamp) {
        var work = Workspace(draft: StoreDraft(store, maximumActions: 0), now: now, generator: SeededGenerator(seed: 0))
        work.begin(service)
        canaries = work.canaries(of: service)
        let spec = service.forSlots.spec
        slots = work.slots(of: service).sorted { $0.key < $1.key }.compactMap { _, all in
            var slot = all
            if spec.isJob { slot.tasks.removeAll { $0.jobIteration != service.jobStatus?.jobIteration } }
            return slot.tasks.isEmpty ? nil : SlotHistory(tasks: slot.tasks, isFinished: Self.isFinished(slot, spec))
        }
        guard service.pendingRelease == nil else { return }
        if service.stableSpec != nil, let canary = service.canary {
            deadline = work.canaryExpiry(for: canaries, of: service, since: canary.enteredAt)?.time
        } else if let status = service.updateStatus, status.isInProgress || status.isPaused, !spec.isJob {
            readUpdate(of: service, status, &work)
        }
    }

    private static func isFinished(_ slot: Slot, _ spec: ServiceSpec) -> Bool {
        guard spec.isJob else { return RestartDecision.isRetired(slot, spec: spec) }
        guard let last = slot.newest, last.isStopped else { return false }
        return !RestartDecision.shouldRestart(last, in: slot, spec: spec)
    }

    private mutating func readUpdate(
        of service: Service, _ status: UpdateStatus, _ work: inout Workspace<SeededGenerator>
    ) {
        let (config, now) = (service.rolloutConfig, work.now)
        let all = work.updatedSlots(of: service, since: status.startedAt ?? now)
        let movable = all.filter(work.isMovable)
        var update = Update(config: config)
        update.replacedSlots = all.count { !$0.upToDate.isEmpty }
        update.quarantined = all.flatMap { $0.outdated.filter(\.isHeld) }
        for slot in movable {
            if work.needsReplacement(slot, of: service) {
                if slot.isGivenUp { update.givenUp += slot.attempts.suffix(1) } else { update.remainingSlots += 1 }
            }
            guard let task = slot.task else { continue }
            if slot.isWaiting {
                update.waiting.append(task)
            } else if let end = slot.endOfDelay(config), end > now {
                update.delayed.append(TimedTask(task: task, until: end))
            }
            if let end = slot.endOfMonitoring(config), end > now {
                update.monitored.append(TimedTask(task: task, until: end))
            }
        }
        self.update = update
        if status.isInProgress { deadline = work.expiry(of: service, movable, config, nil)?.time }
    }
}
