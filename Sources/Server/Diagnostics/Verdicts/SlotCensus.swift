import Store
import SwarmCore
import SwarmModel

/// How many of a service's slots serve, and why the others do not. It copies no task.
struct SlotCensus {
    /// Tasks that end this often within this time are restarting, even while all of them run.
    static let restartLoop: (count: Int, window: Duration) = (3, .seconds(120))
    /// A task that has not started by then is no longer on its way.
    private static let startLimit: Duration = .seconds(600)

    private enum Key: Hashable {
        case slot(Int)
        case node(ObjectID)
    }

    private struct Slot {
        var isServing: Bool = false
        var isSilent: Bool = false
        var isWanted: Bool = false
        var obstacle: StatusReason?
        /// Of the newest task that has ended. The reason is nil if it was told to, or is of another version.
        var end: (createdAt: Timestamp, isSuccess: Bool, reason: StatusReason?)?
    }

    private(set) var wanted: Int = 0
    /// Includes `silent`.
    private(set) var serving: Int = 0
    private(set) var silent: Int = 0
    /// Slots whose last task has succeeded, and is not started again.
    private(set) var finished: Int = 0
    /// Slots with a task that runs or is to run.
    private(set) var active: Int = 0
    private(set) var recentEnds: Int = 0
    private(set) var hasListeners: Bool = false
    private(set) var areAllChecked: Bool = true
    /// Nil if the slots that do not serve are only starting.
    private(set) var obstacle: StatusReason?

    init(of service: Service, in store: ObjectStore, at now: Timestamp) {
        var slots: [Key: Slot] = [:]
        let iteration: ObjectVersion? = service.jobStatus?.jobIteration
        store.forEachTask(ofService: service.id) { task in
            guard task.desiredState != .remove, task.isCanary != true,
                task.jobIteration == iteration || !task.status.state.isTerminal
            else { return }
            if let partner = task.partnerID, store.tasks[partner]?.takesSidecars != true { return }
            let key: Key = task.slot.map(Key.slot) ?? .node(task.nodeID ?? "")
            var node: String?
            store.nodes.visit(task.nodeID ?? "") { node = $0.status.state }
            if task.status.state.isTerminal {
                // A global service wants nothing on a node that is gone.
                guard task.slot != nil || task.jobIteration != nil || node == "ready" else { return }
                add(ended: task, of: service, to: &slots[key, default: Slot()], at: now)
            } else if task.desiredState <= .complete {
                add(live: task, onNode: node, to: &slots[key, default: Slot()], at: now)
                if !store.troubledSidecars(of: task).isEmpty { slots[key]?.obstacle = .awaitsSidecar }
                if task.desiredState == .ready, DatabaseWait(of: task, in: store)?.needsUser(for: task) == true {
                    slots[key]?.obstacle = .awaitsStorage
                }
            }
        }
        let canFinish: Bool = service.spec.isJob || service.spec.taskTemplate.restartCondition != "any"
        var obstacles: [StatusReason] = []
        for slot in slots.values where slot.isWanted || slot.end?.reason != nil {
            wanted += 1
            if slot.isWanted { active += 1 }
            if slot.isServing || slot.isSilent {
                (serving, silent) = (serving + 1, silent + (slot.isServing ? 0 : 1))
            } else if canFinish, !slot.isWanted, slot.end?.isSuccess == true {
                finished += 1
            } else if let reason = slot.obstacle ?? slot.end?.reason {
                obstacles.append(reason)
            }
        }
        obstacle = obstacles.min { $0.rawValue < $1.rawValue }
        if !service.spec.isGlobal, !service.spec.isJob { wanted = Int(clamping: store.replicas(of: service.spec)) }
    }

    private mutating func add(ended task: SwarmTask, of service: Service, to slot: inout Slot, at now: Timestamp) {
        let isSuccess: Bool = task.status.state == .complete
        let counts: Bool =
            [.complete, .failed, .rejected].contains(task.status.state) && !task.status.isNodeUnsuitable
            && task.runsVersion(of: service.stableSpec ?? service.spec)
        let isExpected: Bool = isSuccess && (task.jobIteration != nil || task.spec.restartCondition != "any")
        if counts, !isExpected, task.status.isInterrupted != true, task.status.timestamp + Self.restartLoop.window > now
        {
            recentEnds += 1
        }
        guard slot.end?.createdAt ?? .zero <= task.createdAt else { return }
        slot.end = (task.createdAt, isSuccess, counts ? task.status.reason ?? (isSuccess ? .exited : .taskFailed) : nil)
    }

    private mutating func add(live task: SwarmTask, onNode node: String?, to slot: inout Slot, at now: Timestamp) {
        slot.isWanted = true
        let state: TaskState = task.status.state
        if node == "down" {
            slot.obstacle = .nodeSilent
        } else if task.isServing || task.jobIteration != nil && state == .running {
            if node == "ready" { slot.isServing = true } else { slot.isSilent = true }
            if task.status.listeners != nil { hasListeners = true }
            if areAllChecked, task.status.isChecked != true, !task.options.hasReadinessProbe { areAllChecked = false }
        } else if task.quarantine != nil {
            slot.obstacle = .quarantined
        } else if state == .running || max(task.createdAt, task.startAfter ?? .zero) + Self.startLimit < now {
            slot.obstacle = task.status.reason ?? (task.status.failingCheck == nil ? .notReady : .failingHealthCheck)
        } else if state < .assigned, task.status.err != nil {
            slot.obstacle = task.status.reason ?? .noSuitableNode
        }
    }
}

extension ObjectStore {
    /// Of a task that waits for a sidecar: those that have failed, or have no room.
    func troubledSidecars(of task: SwarmTask) -> [SwarmTask] {
        guard task.sidecars != nil, task.status.reason == .awaitsSidecar else { return [] }
        return sidecars(ofTask: task.id).filter {
            $0.status.err != nil && $0.status.state != .starting && !$0.options.sidecarIndependent
        }
    }
}
