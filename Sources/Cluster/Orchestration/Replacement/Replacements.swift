import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Starts and ends replacements. Updates, drains and rebalancing only choose what to replace, and in which order.
///
/// A slot has one replacement at a time.
extension Workspace {
    @discardableResult mutating func startReplacement(
        _ asked: TaskReplacement, in key: SlotKey, of service: Service, startAfter: Timestamp? = nil,
        move: TaskMove? = nil
    ) -> SwarmTask {
        var replacement: TaskReplacement = asked
        if asked.order == .startFirst, let old = store.tasks[asked.predecessor],
            DatabaseHandover(to: service, in: store).place(of: old) != nil
        {
            replacement.order = .stopFirst
        }
        let startsFirst: Bool = replacement.order == .startFirst
        let desired: TaskState = startsFirst && startAfter == nil ? .running : .ready
        var task: SwarmTask = createTask(of: service, in: key, desired: desired, startAfter: startAfter)
        (task.replacement, task.move) = (replacement, move)
        // The tasks of an update are marked when they start to serve.
        let isRouted: Bool = store.tasks[replacement.predecessor]?.sharedNetworks.isEmpty == false
        if startsFirst, isRouted, replacement.reason != .update { task.awaitsRouting = true }
        draft.put(.task(task))
        return task
    }

    /// Whether the slot's next task would get files that only one task may have open.
    ///
    /// The newest task counts even if it has ended, because its node may have found the files only at its creation.
    func handsOverFiles(_ slot: Slot, of service: Service) -> Bool {
        let handover = DatabaseHandover(to: service, in: store)
        return slot.tasks.contains { (!$0.isStopped || $0.id == slot.newest?.id) && handover.place(of: $0) != nil }
    }

    /// Takes the next step of each replacement.
    ///
    /// Stop-first replacements end only after the update has counted its failures, so that an update that is about
    /// to pause stops no other task.
    mutating func advanceReplacements(of service: Service, allowsHandover: Bool) {
        let all: [SlotKey: Slot] = slots(of: service)
        let busy: [Slot] = all.values.filter(\.isBeingReplaced).sorted { $0.key < $1.key }
        guard !busy.isEmpty else { return }
        for slot in busy {
            guard !draft.isFull else { return revisit(at: now) }
            guard let new = slot.tasks.first(where: \.isReplacing) ?? adoptReplacement(in: slot, of: service),
                let replacement = new.replacement
            else { continue }
            if passDevices(to: new, in: slot, among: all.values) { continue }
            let old: SwarmTask? = slot.live.first { $0.id == replacement.predecessor }
            let rule = ReplacementRule(
                replacement: replacement, new: new, old: old, service: service, nodes: store.nodes, now: now,
                isMisplaced: mustLeaveNode(new) || unfit.contains(new.id) || violatesPlacement(new, service)
                    || takesAwaitedRoom(new, replacing: old, of: service),
                isOutdated: !isCurrentVersion(new, of: service)
                    && (replacement.reason != .volume || service.updateStatus?.isPaused != true),
                isStopDeferred: !allowsHandover,
                cannotStartFirst: replacement.order == .startFirst && new.status.state < .starting
                    && handsOverFiles(slot, of: service))
            switch rule.step {
            case .wait(let time): if let time { revisit(at: time) }
            case .cancel:
                // Beside a quarantined task, its successor is the one that serves the slot.
                if old?.isHeld == true, new.isServing, !rule.isMisplaced, isStopHeld(new, for: .update) { continue }
                endReplacement(by: new, as: .cancelled)
            case .fail(let cause):
                endReplacement(by: new, as: .failed)
                if replacement.reason == .rebalance { recordFailedMove(of: new, cause) }
            case .complete:
                if let old = rule.old,
                    !requestStop(
                        old, for: replacement.cause(ofStopping: old),
                        deadline: old.evictionDeadline ?? replacement.deadline)
                {
                    awaitTurn(of: old, replacedBy: new)
                    continue
                }
                endReplacement(by: new, as: .completed)
            }
        }
    }

    /// A volume's move has a deadline of its own, and on its predecessor's node a standby takes no more room.
    private mutating func takesAwaitedRoom(_ new: SwarmTask, replacing old: SwarmTask?, of service: Service) -> Bool {
        guard let old, let replacement = new.replacement, new.isStandby, replacement.reason != .volume,
            let node = new.nodeID, node != old.nodeID
        else { return false }
        return awaitsUnplacedSlot(old, for: replacement.cause(ofStopping: old), of: service)
    }

    /// An update has a deadline of its own, and a drain waits for as long as it takes.
    private mutating func awaitTurn(of old: SwarmTask, replacedBy new: SwarmTask) {
        guard new.replacement?.reason == .rebalance, let deadline = new.replacement?.deadline else { return }
        guard deadline <= now else { return revisit(at: deadline) }
        guard !new.status.claimsPrimary else { return }
        recordFailedMove(of: new, "the old task waited for " + (heldStops[old.id]?.answer.subject ?? "its turn"))
        endReplacement(by: new, as: .failed)
    }

    /// Records the outcome. Unless the replacement has completed, the new task stops.
    mutating func endReplacement(by successor: SwarmTask, as outcome: TaskReplacement.Outcome) {
        var task: SwarmTask = store.tasks[successor.id] ?? successor
        task.replacement?.outcome = outcome
        task.replacement?.endedAt = now
        if task.move?.state == .started {
            // A task without a node takes the slot, but need not go to the move's target.
            let hasMoved: Bool = outcome == .completed && task.nodeID != nil
            task.move?.state = hasMoved ? .completed : outcome == .failed ? .failed : .cancelled
        }
        draft.put(.task(task))
        // A task that has ended by itself is the restart policy's.
        if outcome != .completed, task.isLive { requestStop(task, for: .superseded) }
    }

    /// Makes a replacement of two tasks that share a slot without one: as after a canary's promotion.
    /// Returns the new task.
    private mutating func adoptReplacement(in slot: Slot, of service: Service) -> SwarmTask? {
        let staying: [SwarmTask] = slot.live.filter { $0.evictionDeadline == nil }
        guard
            var new = slot.tasks.first(where: { $0.move?.state == .started })
                ?? staying.last(where: { isCurrentVersion($0, of: service) }) ?? staying.last ?? slot.live.last
        else { return nil }
        if let move = new.move, move.state == .started {
            let deadline: Timestamp = new.createdAt + RebalanceRules.timeout(of: service.spec)
            new.replacement = TaskReplacement(.rebalance, .startFirst, of: move.original, deadline: deadline)
        } else if let old = slot.live.first(where: { $0.id != new.id }) {
            let reason: TaskReplacement.Reason = old.evictionDeadline == nil ? .update : .drain
            new.replacement = TaskReplacement(reason, .startFirst, of: old.id, deadline: old.evictionDeadline)
        }
        draft.put(.task(new))
        return new
    }
}

extension TaskReplacement {
    /// A drain of the predecessor's node takes over whatever replacement is under way.
    func cause(ofStopping predecessor: SwarmTask) -> StopCause {
        guard predecessor.evictionDeadline == nil else { return .drain }
        switch reason {
        case .update: return .update
        case .drain: return .drain
        case .rebalance: return .rebalance
        case .volume: return .volumeCopy(isRequested: false)
        }
    }
}
