package import Store
package import SwarmCore
package import SwarmModel

/// Holds a service at its stable version until its release command has succeeded.
extension Workspace {
    /// Returns whether this plan goes on to the service's slots.
    mutating func followRelease(of known: Service) -> Bool {
        guard var service = store.services[known.id], let pending = service.pendingRelease else { return true }
        guard service.updateStatus?.awaitsReleaseRetry != true else { return false }
        awaitsOtherService = true
        guard draft.accepts(.service, service.id) else {
            revisit(at: now)
            return false
        }
        switch pending.jobID.flatMap({ result(ofJob: $0, for: service) }) {
        case .succeeded: service.finishRelease(at: now)
        case .failed(let text): service.failRelease(text, in: store, at: now)
        case nil: service.describeRelease(at: now)
        }
        draft.put(.service(service))
        // After the end of the hold, the next plan begins with the new state.
        return service.pendingRelease != nil && service.stableSpec != nil
    }

    private mutating func result(ofJob id: ObjectID, for service: Service) -> ReleaseRun.Result? {
        // The draft may already have stopped a task that is late, which erases what that waited for.
        guard let job = draft.base.services[id] else { return .failed("was cancelled, as its job was removed") }
        let run = ReleaseRun(job, in: draft.base)
        let result: ReleaseRun.Result? = run.result(for: service, at: now)
        if result == nil, let end = run.deadline(under: service.spec) { revisit(at: end) }
        return result
    }
}

extension Service {
    package mutating func describeRelease(at time: Timestamp) {
        guard updateStatus?.reason != .releaseCommandRunning else { return }
        updateStatus = UpdateStatus(state: "updating", startedAt: time)
        updateStatus?.setMessage("running the release command", .releaseCommandRunning)
    }

    /// Returns to the stable version, whatever the failure action is. `text` follows "the release command".
    package mutating func failRelease(_ text: String, in store: ObjectStore, at time: Timestamp) {
        let cause: String = "the release command " + text
        guard stableSpec != nil else {
            pendingRelease = PendingRelease()
            updateStatus = UpdateStatus(state: "paused", startedAt: updateStatus?.startedAt ?? time)
            updateStatus?.setMessage("no task was started: " + cause, .releaseCommandFailed)
            return
        }
        rollBackAutomatically(.releaseCommandFailed, "update rolled back: " + cause, cause: cause, at: time)
        let tasks: [SwarmTask] = store.tasks(ofService: id).filter { $0.isLive && $0.isCanary != true }
        if tasks.contains(where: { !$0.runsVersion(of: spec) }) {
            // The update before this one had not ended. It may have been paused for a fault, so it must not go on.
            updateStatus?.state = "rollback_paused"
        } else if tasks.allSatisfy({ $0.isUpToDate(with: self, on: $0.nodeID.flatMap { store.nodes[$0] }) }) {
            updateStatus?.state = "rollback_completed"
            updateStatus?.completedAt = time
        }
    }

    /// The update or the canary begins now, so the command's time does not count against its deadline.
    fileprivate mutating func finishRelease(at time: Timestamp) {
        pendingRelease = nil
        updateStatus =
            previousSpec == nil ? nil : UpdateStatus(state: "updating", startedAt: time, message: "update in progress")
        if let step = canary?.step { canary?.enter(step: step, at: time) }
        describeCanary(at: time)
    }
}
