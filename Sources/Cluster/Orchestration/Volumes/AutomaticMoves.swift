import Scheduling
import Store
import SwarmCore
import SwarmModel

/// The limits of the moves and backups that the planner starts by itself.
enum VolumePacing {
    /// How long a slot waits for another slot of its service that is starting.
    static let startTimeout: Duration = .seconds(300)
}

/// Starts a move when a task has to leave the node with its data, or cannot start there.
extension Workspace {
    /// Returns false if the draft is full.
    mutating func planMoves(of service: Service) -> Bool {
        for slot in sortedSlots(of: service) {
            guard case .number(let number) = slot.key else { continue }
            guard !slot.live.contains(where: { tasksAwaitingMove.contains($0.id) }) else { continue }
            let claimed: Set<String> = Set(slot.live.flatMap { $0.volumeClaims ?? [] }.map(\.name))
            let names: [String] = store.trackedVolumes(of: service, slot: number)
            let leaving: [SwarmTask] = slot.live.filter { task in
                guard task.volumeWait == nil, !claimed.isDisjoint(with: names),
                    let node = store.nodes[task.nodeID ?? ""], !node.hasLost(task)
                else { return false }
                return mustLeaveNode(task) || violatesPlacement(task, service)
            }
            let isWaiting: Bool = slot.live.contains { $0.volumeWait == .needsMove }
            guard isWaiting || !leaving.isEmpty || names.contains(where: { store.volumes[$0]?.moveFailure != nil })
            else { continue }
            guard !draft.isFull else { return false }
            let group = VolumeGroup(of: names, in: store)
            if planMove(of: group) { tasksAwaitingMove.formUnion(leaving.map(\.id)) }
        }
        return true
    }

    /// Returns whether the data moves, now or later. Its tasks then keep running until it does.
    mutating func planMove(of group: VolumeGroup, excluding unsuitable: Set<ObjectID> = []) -> Bool {
        if group.volumes.contains(where: { store.volumes.activeOperation(on: $0.name)?.action == .move }) {
            return true
        }
        guard let reason = MoveReason(of: group, in: store) else {
            // A task may still wait on the target of the move that has just failed.
            let isPlaced: Bool = group.tasks.allSatisfy { $0.nodeID != nil && $0.volumeWait == nil }
            if isPlaced { edit(group) { $0.moveFailure = nil } }
            return false
        }
        guard let target = target(for: group, excluding: unsuitable) else {
            // Room may appear when another service's task stops.
            awaitsOtherService = true
            edit(group) { $0.moveFailure?.returningServices = [] }
            return false
        }
        let failures: [TrackedVolume.MoveFailure] = group.volumes.compactMap(\.moveFailure).filter { $0.time <= now }
        guard !group.volumes.contains(where: { $0.moveFailure?.rulesOut(target) == true }) else { return true }
        if let retry = failures.map(\.retryTime).max(), retry > now {
            revisit(at: retry)
            return true
        }
        awaitsOtherService = true
        guard MoveTurns(in: store).wait(toMove: group.volumes, to: target) == nil,
            isTurn(of: group, for: .volumeCopy(isRequested: false))
        else { return true }
        let new = NewVolumeOperation(id: Identifier.random(using: &generator), cause: reason.text, in: store, at: now)
        // A silent source, a backup or a quarantine only delays it.
        guard let move = try? new.move(group, to: target) else { return true }
        draft.put(move)
        moveTargets?.reserve(target, for: group)
        return true
    }

    /// Nil if the data cannot move by itself. Another node is tried before the one that has just failed.
    private mutating func target(for group: VolumeGroup, excluding unsuitable: Set<ObjectID>) -> ObjectID? {
        let binding: [TrackedVolume] = group.volumes.filter(\.hasData)
        guard !binding.isEmpty, !binding.contains(where: store.isLost),
            !group.members.contains(where: { $0.service.spec.options.placementSticky })
        else { return nil }
        let targets: MoveTargets = moveTargets ?? MoveTargets(of: store, at: now)
        moveTargets = targets
        let owners: Set<ObjectID> = Set(binding.compactMap(\.node))
        // If it suits again, the scheduler places the tasks there in this plan.
        if let owner = owners.first, owners.count == 1, targets.obstacle(for: group, on: owner) == nil { return nil }
        let failed: Set<ObjectID> = Set(binding.compactMap(\.moveFailure?.target))
        let full: Set<ObjectID> = Set(
            binding.flatMap { $0.moveFailure?.stops ?? [] }.filter { $0.fault == .noRoom }.map(\.target))
        let excluded: Set<ObjectID> = unsuitable.union(nodesOfReturningReplicas(beside: group))
        return [failed.union(full), full, []].lazy.compactMap {
            targets.best(for: group, excluding: excluded.union($0))
        }
        .first
    }

    /// A spread replica that is between two tasks holds no room on the node with its copy, and could lose that node.
    private func nodesOfReturningReplicas(beside group: VolumeGroup) -> [ObjectID] {
        group.members.filter { $0.service.spec.settingForSpreading != nil }.flatMap { member in
            store.tasks(ofService: member.service.id).compactMap { task in
                guard task.slot != member.slot, task.isCurrent else { return nil }
                if task.nodeID == nil { return task.status.err == nil ? task.volumeNode : nil }
                return task.isStopped ? task.nodeID : nil
            }
        }
    }

    /// A service has one move or scheduled backup at a time. `cause` is nil for one that interrupts no task.
    mutating func isTurn(of group: VolumeGroup, for cause: StopCause?) -> Bool {
        let services: Set<ObjectID> = Set(group.members.map(\.service.id))
        let others: [String] = store.volumes.activeOperations.flatMap(\.names)
        guard !others.contains(where: { store.followers(ofVolume: $0).contains { services.contains($0.service) } })
        else { return false }
        guard let cause else { return true }
        return !group.tasks.contains { task in
            let node: Node? = store.nodes[task.nodeID ?? ""]
            let deadline: Timestamp? = node?.mayKeepTasks == false ? NodeDrain.deadline(of: task, on: node) : nil
            return isStopHeld(task, for: cause, deadline: deadline)
        }
    }

    private mutating func edit(_ group: VolumeGroup, _ change: (inout TrackedVolume) -> Void) {
        for var volume in group.volumes {
            change(&volume)
            draft.put(volume)
        }
    }
}
