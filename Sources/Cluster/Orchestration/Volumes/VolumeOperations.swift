package import Store
package import SwarmCore
package import SwarmModel

/// Takes the steps of moves, backups and restores.
///
/// It runs before any service is planned. So what it writes to records rests on the stored state alone, and stays
/// true if a service's part of the plan is dropped.
extension Workspace {
    mutating func advanceVolumeOperations() {
        if var survey = store.volumes.survey {
            survey.awaitedNodes.removeAll { store.nodes[$0]?.status.state ?? "down" == "down" }
            draft.put(survey)
        }
        if !store.lostServices.isEmpty {
            for task in store.lostServices.flatMap(store.tasks(ofService:)) { recordStart(of: task) }
            for name in store.volumes.disposableNames where !draft.isFull {
                // A task that has not ended may still start.
                guard let record = store.volumes[name], record.isExternal || !store.isBinding(record) else { continue }
                draft.removeVolume(name)
            }
        }
        releaseUnownedVolumes()
        let all: [VolumeOperation] = store.volumes.operations
        let finished: [VolumeOperation] = all.filter { !$0.isActive }
            .sorted { ($0.endedAt ?? now, $0.id) > ($1.endedAt ?? now, $1.id) }
        for (position, operation) in finished.enumerated() where !draft.isFull {
            let isOld: Bool = (operation.endedAt ?? now) + VolumeOperation.retention <= now
            if isOld || position >= VolumeOperation.maximumFinished { draft.remove(.resource, operation.id) }
        }
        for operation in all where operation.isActive {
            guard !draft.isFull else { return revisit(at: now) }
            advance(operation)
        }
        moveIdleVolumes()
    }

    private mutating func advance(_ stored: VolumeOperation) {
        let rule = VolumeOperationRule(stored, in: draft.base, at: now)
        var operation: VolumeOperation = stored
        // The rule reads the stored state, and another operation of this plan may have taken the turn.
        let held: Int = rule.tasksToStop.count { !mayStop($0, for: rule.stopCause, deadline: rule.deadline) }
        switch rule.step {
        case .advance where held > 0: break
        case .wait(let time): if let time { revisit(at: time) }
        case .fail(let reason): return draft.finish(operation, error: reason, at: now)
        case .cancel: return draft.finish(operation, error: VolumeOperation.noLongerNeeded, at: now)
        case .advance:
            guard operation.nextPhase != .completed else { return draft.finish(operation, error: nil, at: now) }
            (operation.phase, operation.result) = (operation.nextPhase, nil)
            draft.put(operation)
        }
        for task in rule.tasksWithoutSuccessor {
            guard let service = store.services[task.serviceID ?? ""]?.forSuccessor(of: task) else { continue }
            begin(service)
            startReplacement(
                TaskReplacement(.volume, .stopFirst, of: task.id), in: .number(task.slot ?? 0), of: service)
        }
        guard operation.phase == .stopping else { return }
        for task in rule.holders where task.isCurrent {
            guard let service = store.services[task.serviceID ?? ""] else { continue }
            begin(service)
            if var holder = store.tasks[task.id], holder.volumeClaims != nil {
                holder.stopsForVolume = true
                draft.put(.task(holder))
            }
            replaceAtOnce(task, of: service)
        }
    }

    /// Stops a task, and leaves a successor in its slot. Jobs and canaries refill their slots themselves.
    mutating func replaceAtOnce(_ task: SwarmTask, of service: Service) {
        requestStop(task, for: .dataUnavailable)
        wakeSlots(of: service) { _ in task.slot.map { [.number($0)] } ?? [] }
        guard !service.spec.isJob, task.isCanary != true, let slot = task.slot,
            slots(of: service)[.number(slot)]?.current.isEmpty != false
        else { return }
        createTask(of: service.forSuccessor(of: task), in: .number(slot), desired: .ready)
    }
}

extension Service {
    /// A paused update stays paused: its version may be one that cannot start.
    fileprivate func forSuccessor(of task: SwarmTask) -> Service {
        guard updateStatus?.isPaused == true, stableSpec == nil else { return forSlots }
        return withVersion(of: task)
    }
}

extension TrackedVolume {
    /// What an older snapshot shows does not overrule what a newer one has shown.
    fileprivate mutating func weigh(_ result: VerificationResult) {
        func position(_ result: VerificationResult?) -> Int {
            result.flatMap { known in backups.lastIndex { $0.snapshot == known.snapshot } } ?? -1
        }
        guard position(result) >= position(lastVerification) else { return }
        if position(result) >= position(failedVerification) {
            add(result)
        } else if result.error == nil {
            lastVerification = result
        }
    }
}

extension StoreDraft {
    /// Ends an operation. Without an error, this one write makes the new copies of a move or a restore current.
    package mutating func finish(_ active: VolumeOperation, error: String?, at now: Timestamp) {
        var operation: VolumeOperation = active
        (operation.phase, operation.endedAt) = (error == nil ? .completed : .failed, now)
        operation.error = error.map { String($0.prefix(VolumeOperation.maximumTextLength)) }
        for name in operation.names {
            guard var record = Self.record(store.volumes[name], named: name, after: operation, store) else { continue }
            if active.action == .move, active.phase == .finishing, let fault = active.result?.fault {
                let earlier: [TrackedVolume.MoveFailure.Stop] = record.moveFailure?.stops ?? []
                record.moveFailure?.stops =
                    Array(earlier.suffix(TrackedVolume.MoveFailure.maximumStops)) + [
                        .init(target: active.node, fault: fault)
                    ]
            }
            put(record)
        }
        put(operation)
    }

    private static func record(
        _ stored: TrackedVolume?, named name: String, after operation: VolumeOperation, _ store: ObjectStore
    ) -> TrackedVolume? {
        var record: TrackedVolume? = stored
        let (node, time): (Node?, Timestamp) = (store.nodes[operation.node], operation.endedAt ?? operation.startedAt)
        switch (operation.action, operation.error) {
        case (.backup, _):
            guard let settings = operation.backup else { break }
            var result = BackupResult(
                startedAt: operation.startedAt, endedAt: time, target: settings.target, mode: settings.mode)
            let snapshot: VolumeStepResult.Snapshot? = operation.result?.snapshots[name]
            (result.snapshot, result.bytes) = (snapshot?.id, snapshot?.bytes)
            result.error = snapshot == nil ? operation.error ?? "the node reported no snapshot" : nil
            if settings.mode == .command { result.errorWithoutOutput = operation.error(withOutput: false) }
            (result.warning, result.series) = (operation.result?.warning, settings.series)
            result.history = operation.volumes.contains { $0.copy == stored?.copy } ? stored?.history : ""
            record?.add(result)
        case (.verify, _):
            let asked: String? = name == operation.restore?.volume ? operation.restore?.snapshot : nil
            guard let snapshot = operation.result?.snapshots[name]?.id ?? asked else { break }
            var result = VerificationResult(time: time, target: operation.restore?.target ?? "", snapshot: snapshot)
            (result.error, result.errorWithoutOutput) = (operation.error, operation.error(withOutput: false))
            result.check = operation.result?.check
            // Only a cancellation has an error without a fault, and it says nothing about the snapshot.
            if operation.result?.error == nil || operation.result?.fault != nil { record?.weigh(result) }
        case (.move, let error?):
            guard error != VolumeOperation.noLongerNeeded else { break }
            let returning: [ObjectID] = operation.runningServices + (stored?.moveFailure?.returningServices ?? [])
            record?.moveFailure = TrackedVolume.MoveFailure(
                count: (stored?.moveFailure?.count ?? 0) + 1, time: time, target: operation.node, reason: error,
                returningServices: Set(returning).sorted())
            record?.moveFailure?.stops = stored?.moveFailure?.stops
        case (.restore, let error?):
            guard operation.isAutomaticRestore, stored.map(store.isLost) == true else { break }
            record?.restoreObstacle = "the restore has failed: \(error.prefix(300))"
            record?.hasRestoreFailed = true
        case (_, nil):
            let copy: VolumeCopy = stored?.copy.successor(id: operation.id) ?? VolumeCopy(id: operation.id)
            record = stored ?? TrackedVolume(name: name, stack: operation.stack, copy: copy, origin: .staged)
            if operation.action == .move, let former = stored?.copy.id {
                record?.append(former, to: \.movedCopies)
            } else if let stored, stored.origin != nil || stored.node != operation.node || stored.isMissing {
                // The data that earlier moves carried on may be out of reach.
                record?.movedCopies = []
            }
            record?.replaceCopy(with: copy, origin: .staged, on: node, hasData: true)
            if operation.action == .move { record?.movedFrom = stored?.history } else { record?.isBehind = nil }
            if let snapshot = operation.restore?.snapshot,
                let index = stored?.backups.lastIndex(where: { $0.snapshot.map(snapshot.hasPrefix) == true })
            {
                record?.backups[index].history = copy.id
            }
        }
        return record
    }
}
