import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Waits until one service is what was asked for, and fails if it does not become so.
enum ServiceWait {
    /// `before` is the service as the command found it. `name` is what the user has called it.
    static func run(
        _ id: ObjectID, name: String, from before: Service? = nil, _ invocation: Invocation, isRollback: Bool = false
    ) async throws {
        let wait = Wait(invocation)
        let earlier: [String: Service] = before.map { [$0.spec.name: $0] } ?? [:]
        var rollout = StackRollout(afterWriting: id, isRollback: isRollback)
        var follower = RolloutWait(
            wait, [StackService(id: id)], before: earlier,
            awaitsAll: true, stack: nil)
        var idleSince: Instant?
        try await wait.until {
            let (seen, nodes) = try await StackObservation.read(
                service: id, name: name, after: earlier, invocation.client)
            guard !seen.service.spec.isExternal, seen.verdict?.reason != .noPartner else { return nil }
            let isOver: Bool = await follower.observe([id: seen], &rollout)
            wait.show(TaskBars.lines(seen, follower.states[id], name: name, nodes: nodes) + follower.transfers)
            let open = Wait.Pending(subjects: [.service(id)]) { reason in
                guard Interrupt.happened else { return "service \(seen.service.spec.name) did not converge: \(reason)" }
                return "Operation continuing in background.\nUse `swarmctl service ps \(name)` to check progress."
            }
            if let reason = rollout.failures.first?.reason ?? follower.deadEnd {
                guard let text = updateFailure(of: seen) else { throw try await wait.failure(reason.printable, open) }
                throw await wait.watch.failure(text.printable, about: open.subjects)
            }
            // A changed probe or a quarantine replaces no task, so nothing would change if the wait went on.
            let idle = idleTasks(of: seen, name: name)
            idleSince = idle?.remedy == nil ? nil : idleSince ?? StackClock.now
            if let idle, let remedy = idle.remedy, let idleSince, StackClock.now - idleSince >= Settling.standardMonitor
            {
                throw CommandFailure(idle.text + "\n" + remedy)
            }
            if isOver, let idle { invocation.console.complain("Warning: " + idle.text) }
            return isOver ? nil : open
        }
        if let held = rollout.held.first {
            return invocation.console.print("The update of \(name) is not finished: \(held.message)")
        }
        if let failure = follower.reportVerdicts().first { throw CommandFailure(failure) }
    }

    /// Scripts know these words from Docker's client.
    static func updateFailure(of seen: ServiceProgress) -> String? {
        guard let status = seen.service.updateStatus else { return nil }
        let message: String = Redaction.error(status.message ?? "", of: seen.service.templates)
        if status.isPaused { return "service \(status.isRollback ? "rollback" : "update") paused: \(message)" }
        guard let undoing = seen.undoing else { return nil }
        guard status.reason != nil else { return "service \(seen.service.spec.name): \(undoing)" }
        return "service update rolled back: \(message.trimmingPrefix(UpdateStatus.rollbackCausePrefix))"
    }

    /// Names the running tasks that get no traffic. There is a remedy if all tasks run and none gets any.
    private static func idleTasks(of seen: ServiceProgress, name: String) -> (text: String, remedy: String?)? {
        let running: [SwarmTask] = seen.tasks.filter { $0.desiredState == .running && $0.status.state == .running }
        let idle = running.map(\.status).filter { [.notReady, .quarantined, .awaitsSidecar].contains($0.reason) }
        guard let first = idle.first, let reason = first.err else { return nil }
        let text = "\(idle.count) of \(running.count) running tasks of \(name) get no traffic: \(reason.printable)"
        guard idle.count == running.count, running.count >= seen.wanted, seen.service.updateStatus?.isInProgress != true
        else { return (text, nil) }
        if first.reason == .quarantined { return (text, "Release them, or scale the service up.") }
        if first.reason == .awaitsSidecar { return (text, "See `swarmctl explain \(name)`.") }
        return (text, "Correct the probe, or undo the update with `swarmctl service rollback \(name)`.")
    }
}
