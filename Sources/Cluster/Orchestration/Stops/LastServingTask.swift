import Store
import SwarmCore
import SwarmModel

/// Keeps a service's only serving task while another one is on its way. The cause says how long that is worth it.
struct LastServingTask {
    private let unit: TaskUnit
    private let cause: StopCause
    private let store: ObjectStore
    private let now: Timestamp

    init(_ unit: TaskUnit, for cause: StopCause, in store: ObjectStore, at now: Timestamp) {
        self.unit = unit
        self.cause = cause
        self.store = store
        self.now = now
    }

    /// Nil if the task may stop.
    var answer: StopAnswer? {
        let wait: StopAnswer = .wait(.lastServingTask, subject: "another task to serve")
        if cause == .update, leavesBeforeFirstSuccessor { return wait }
        guard store.servesWithSidecars(unit.main) || cause == .scaleDown && isTakingOver,
            !store.containsTask(ofService: unit.service.id, where: standsIn)
        else { return nil }
        guard cause != .scaleDown else { return wait }
        if cause == .update, unit.isSidecarStop, store.containsTask(ofService: unit.service.id, where: isSuccessor) {
            return wait
        }
        let others: [SwarmTask] = store.tasks(ofService: unit.service.id).filter {
            $0.isCurrent && $0.isCanary != true && !unit.sharesSlot(with: $0) && !$0.awaitsVolume(of: unit.main)
        }
        // Such a task is not routed yet, or its node is about to report that it has lost a sidecar.
        let isUndecided: Bool = others.contains {
            $0.isServing && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        if isUndecided, !unit.isSidecarStop { return wait }
        switch cause {
        case .update: return isWorthWaitingInUpdate(for: others) ? wait : nil
        case .drain:
            guard let end = unit.main.evictionDeadline, end > now, others.contains(where: isStarting) else {
                return nil
            }
            return .wait(.lastServingTask, subject: "another task to serve", until: end)
        default: return nil
        }
    }

    private func standsIn(_ other: SwarmTask) -> Bool {
        guard other.isServing, other.id != unit.main.id, other.isCanary != true,
            !cause.emptiesSlot || !unit.sharesSlot(with: other)
        else { return false }
        guard other.sidecars != nil, cause != .scaleDown else { return store.servesWithSidecars(other) }
        return other.isRoutedEverywhere && store.surelyServes(other)
    }

    /// Whether the task is starting beside the unit's, and will take its slot.
    private func isSuccessor(_ other: SwarmTask) -> Bool {
        other.isReplacing && other.replacement?.predecessor == unit.main.id && other.desiredState == .running
            && other.status.state >= .assigned && !other.isStopped && !other.isHeld && other.volumeWait == nil
    }

    /// A sticky slot that is between two tasks of an update has served, and is about to again.
    private var isTakingOver: Bool {
        unit.service.spec.options.placementSticky && unit.main.handoverAt != nil && unit.main.runningSince == nil
    }

    /// The user may ask to replace all tasks at once, or to go on whatever fails. The update's deadline ends the wait.
    private func isWorthWaitingInUpdate(for others: [SwarmTask]) -> Bool {
        guard let config = store.services[unit.stopping.serviceID ?? ""]?.rolloutConfig, config.parallelism > 0 else {
            return false
        }
        let slots: [SlotKey: Slot] = Slot.group(others, isGlobal: unit.service.spec.isGlobal)
        guard config.parallelism <= slots.count else { return false }
        return slots.values.filter { !$0.isHeld }.flatMap(\.tasks).contains { task in
            guard config.action == "continue" else { return !task.isUnplaceable && task.missedDeadline != true }
            return task.isServing || isStarting(task)
        }
    }

    private func isStarting(_ task: SwarmTask) -> Bool {
        !task.isHeld
            && (task.isStartingFirstTime
                || store.sidecars(ofTask: task.id).contains { $0.isStartingFirstTime && !$0.isStandby })
    }

    /// New constraints leave a global service's task without a successor on its node. With start-first, it waits for
    /// the first one on another node.
    private var leavesBeforeFirstSuccessor: Bool {
        let spec: ServiceSpec = unit.service.spec
        guard spec.isGlobal, !unit.isSidecarStop, unit.service.startsFirst,
            store.nodes[unit.main.nodeID ?? ""]?.satisfies(spec.taskTemplate.placement) == false
        else { return false }
        func isEligible(_ node: Node) -> Bool {
            node.mayKeepTasks && node.spec.availability == "active" && node.satisfies(spec.taskTemplate.placement)
        }
        let hasSuccessor: Bool = store.containsTask(ofService: unit.service.id) {
            $0.isServing && $0.isCanary != true && store.nodes[$0.nodeID ?? ""].map(isEligible) == true
        }
        guard !hasSuccessor else { return false }
        let slots: [SlotKey: Slot] = Slot.group(store.tasks(ofService: unit.service.id), isGlobal: true)
        return store.nodes.sorted.contains { node in
            isEligible(node) && slots[.node(node.id)].map { RestartDecision.isRetired($0, spec: spec) } != true
        }
    }
}
