import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Decides the next step of a move, a backup or a restore from the store alone, so any leader can take it.
struct VolumeOperationRule {
    enum Step: Equatable {
        case wait(until: Timestamp? = nil)
        case advance
        case fail(String)
        /// An automatic move whose reason has gone.
        case cancel
    }

    /// How long an operation waits for tasks to be prepared, for jobs to end, and beyond the tasks' time to stop.
    static let taskTimeout: Duration = .seconds(600)

    let operation: VolumeOperation
    let store: ObjectStore
    let now: Timestamp
    let group: VolumeGroup
    /// The tasks that have the volumes where they are now, or the directories that they replace, and have not ended.
    let holders: [SwarmTask]

    init(_ operation: VolumeOperation, in store: ObjectStore, at now: Timestamp) {
        (self.operation, self.store, self.now) = (operation, store, now)
        group = VolumeGroup(of: operation.names, in: store)
        holders = VolumeWriters(store).holders(of: operation)
    }

    /// The restores of a batch wait for each other, so that all data is replaced in one write, or none.
    var step: Step {
        var step: Step = ownStep
        guard let batch = operation.batch else { return step }
        if case .fail = step { return step }
        let others: [VolumeOperation] = store.volumes.operations.filter { $0.batch == batch && $0.id != operation.id }
        guard !others.contains(where: { $0.phase == .completed }) else { return step }
        for other in others {
            let theirs: Step = other.error.map(Step.fail) ?? VolumeOperationRule(other, in: store, at: now).ownStep
            if case .fail(let reason) = theirs { return .fail("volume \(other.names.joined()) failed: \(reason)") }
            let isBehind: Bool = other.phase == operation.phase ? theirs != .advance : other.phase == .preparing
            if isBehind, step == .advance { step = .wait() }
        }
        return step
    }

    private var ownStep: Step {
        if let reason = operation.result?.error ?? obstacle { return .fail(reason) }
        switch operation.phase {
        case .preparing:
            if operation.action == .move, !operation.isRequested, MoveReason(of: group, in: store) == nil {
                return .cancel
            }
            guard operation.result != nil else { return .wait() }
            guard operation.nextPhase == .stopping else { return .advance }
            if let task = taskAwaitingMove, let heldStop {
                return .fail("task \(task.displayName) needs a move of its volume first, and holds up \(heldStop)")
            }
            return awaiting(unprepared ?? heldStop, for: Self.taskTimeout)
        case .stopping:
            // Only a restore goes on without its source. A lost task writes to a copy that is given up.
            let running: [SwarmTask] = holders.filter {
                operation.action != .restore || store.nodes[$0.nodeID ?? ""]?.cannotStop($0) == false
            }
            let limit: Duration = Self.taskTimeout + (running.map(\.longestStop).max() ?? .zero)
            return awaiting(running.first.map { "task \($0.displayName) to stop" }, for: limit)
        case .finishing, .uploading: return operation.result == nil ? .wait() : .advance
        case .completed, .failed: return .wait()
        }
    }

    /// A wait that ends by itself does not make the operation fail.
    private var heldStop: String? {
        for task in tasksToStop {
            let answer = DisruptionBudget.answer(toStop: task, for: stopCause, in: store, at: now)
            if case .wait(_, _, .some) = answer { continue }
            if let subject = answer.subject {
                return "the stop of task \(task.displayName), which waits for \(subject)"
            }
        }
        return nil
    }

    /// A service has one move or backup at a time, so a scheduled backup must not wait for a slot that needs a move.
    private var taskAwaitingMove: SwarmTask? {
        guard operation.action == .backup, !operation.isRequested else { return nil }
        return group.members.flatMap { store.tasks(ofService: $0.service.id) }
            .first { $0.isLive && $0.volumeWait == .needsMove && !$0.isReplacing }
    }

    var stopCause: StopCause {
        operation.action == .restore ? .dataUnavailable : .volumeCopy(isRequested: operation.isRequested)
    }

    /// When a wait that has begun with the operation's last change makes it fail.
    var deadline: Timestamp { end(of: Self.taskTimeout) }

    private func end(of wait: Duration) -> Timestamp {
        store.settled.clock.start(of: wait, dated: min(store.resources[operation.id]?.updatedAt ?? now, now)) + wait
    }

    /// The time counts from the operation's last change.
    private func awaiting(_ subject: String?, for limit: Duration) -> Step {
        guard let subject else { return .advance }
        let deadline: Timestamp = end(of: limit)
        return deadline > now
            ? .wait(until: deadline) : .fail("waited \(GoDuration.format(limit.wholeNanoseconds)) for \(subject)")
    }

    /// The running tasks of a move that have no successor yet.
    var tasksWithoutSuccessor: [SwarmTask] {
        guard operation.action == .move, operation.phase == .preparing else { return [] }
        return group.members.filter { $0.tasks.count == 1 && !$0.service.spec.isJob }.flatMap(\.tasks)
            .filter { task in task.isCanary != true && holders.contains { $0.id == task.id } }
    }

    /// The tasks whose stop is all that the operation still needs for its next phase.
    var tasksToStop: [SwarmTask] {
        operation.nextPhase == .stopping && operation.result != nil && unprepared == nil ? holders : []
    }

    /// What must happen before the tasks are stopped.
    private var unprepared: String? {
        let jobs: [SwarmTask] = holders.filter { $0.jobIteration != nil }
        // A second writer may wait for ever.
        let job: SwarmTask? = jobs.first { $0.desiredState > .ready || SingleWriterWait(of: $0, in: store) == nil }
        if let job { return "job \(job.displayName) to end" }
        guard operation.action == .move else { return nil }
        // On a full network, a successor gets its address only when its predecessor has stopped.
        let successors: [SwarmTask] = group.tasks.filter { task in
            task.status.state < .assigned
                ? task.status.state > .new || task.status.err == nil
                : task.volumeWait == .arriving && task.status.state < .ready
        }
        return (tasksWithoutSuccessor + successors).first.map { "task \($0.displayName) to be prepared" }
    }

    private var obstacle: String? {
        guard let node = store.nodes[operation.node] else { return "node \(operation.node) was removed" }
        if node.status.state == "down" { return "node \(node.displayName) is down" }
        // It has its own copy of the data, whatever happens to the volumes.
        guard operation.phase != .uploading, operation.action != .verify else { return nil }
        for item in operation.volumes {
            let record: TrackedVolume? = store.volumes[item.name]
            if record?.copy != item.copy || record?.node != item.source { return "volume \(item.name) was replaced" }
            if store.volumes.isPerNode(item.name) { return "several slots write to volume \(item.name) now" }
            if operation.isAutomaticRestore, let record, !store.isLost(record) {
                return "\(record.hostname) has returned with newer data"
            }
            if operation.action == .move, let record, store.isLost(record) {
                return "volume \(item.name) was lost with \(record.hostname)"
            }
        }
        let stopsTasks: Bool = operation.action != .backup || operation.backup?.mode == .stop
        if stopsTasks, let held = holders.first(where: \.isHeld) { return "task \(held.displayName) is quarantined" }
        return operation.action == .move ? obstacleOnTarget(node) : nil
    }

    /// Nothing is stopped for a successor that cannot start.
    private func obstacleOnTarget(_ node: Node) -> String? {
        guard node.spec.availability == "active" else { return "node \(node.displayName) is no longer active" }
        if let member = group.activeMembers.first(where: { !node.satisfies($0.service.spec.taskTemplate.placement) }) {
            return "node \(node.displayName) no longer meets the constraints of \(member.service.spec.name)"
        }
        for name in operation.names {
            guard let record = store.volumes[name] else { continue }
            let separate: [Service] = store.volumes.users(of: name).compactMap { store.services[$0.service] }
                .filter { store.isSeparate($0, from: record) }
            let tasks: [SwarmTask] = separate.flatMap { store.tasks(ofService: $0.id) }
            if let task = tasks.first(where: { $0.isLive && $0.nodeID == node.id }) {
                return "task \(task.displayName) uses its own volume \(name) on \(node.displayName)"
            }
        }
        let refused: SwarmTask? = group.tasks.first { task in
            // The move's own successor is younger than the move, also if the clock was set back.
            let isOwn: Bool = task.isReplacing && task.replacement?.reason == .volume
            return task.volumeWait == .needsMove && (isOwn || task.status.timestamp >= operation.startedAt)
        }
        let failed: SwarmTask? = store.tasks(onNode: node.id).first { task in
            task.hasFailed && task.status.isInterrupted != true
                && task.volumeClaims?.contains { $0.copy.id == operation.id } == true
        }
        return (refused ?? failed).map {
            "task \($0.displayName) cannot start on \(node.displayName): \($0.status.err ?? "it failed")"
        }
    }
}

/// Why a group of volumes has to leave its node.
struct MoveReason {
    let text: String

    init?(of group: VolumeGroup, in store: ObjectStore) {
        for member in group.members {
            for task in member.tasks {
                if let node = store.nodes[task.nodeID ?? ""], task.volumeWait == nil {
                    guard task.volumeClaims != nil, !member.service.spec.isJob else { continue }
                    if node.spec.availability == "drain" {
                        text = "\(node.displayName) is drained"
                        return
                    }
                    guard !node.satisfies(member.service.spec.taskTemplate.placement) else { continue }
                    text = "\(node.displayName) does not meet the constraints of \(member.service.spec.name)"
                    return
                }
                guard task.volumeWait == .needsMove || task.volumeWait == .arriving else { continue }
                // The move's own successor is no reason for it, until it is all that its slot has.
                if let own = task.replacement, own.reason == .volume, store.tasks[own.predecessor]?.isLive == true {
                    continue
                }
                text = "task \(task.displayName) cannot run where its data is"
                return
            }
        }
        let owners: [Node] = group.volumes.compactMap { $0.node.flatMap { store.nodes[$0] } }
        guard group.activeMembers.allSatisfy(\.service.spec.isJob),
            let drained = owners.first(where: { $0.spec.availability == "drain" })
        else { return nil }
        text = "\(drained.displayName) is drained"
    }
}
