import Scheduling
import Store
import SwarmCore
import SwarmModel

/// Decides the next step of one replacement, whatever its reason.
struct ReplacementRule {
    enum Step {
        case wait(until: Timestamp? = nil)
        /// The predecessor stops.
        case complete
        /// The new task stops, and the predecessor stays.
        case cancel
        case fail(String)
    }

    let replacement: TaskReplacement
    let new: SwarmTask
    /// Nil if the predecessor has ended, or has been told to.
    let old: SwarmTask?
    let service: Service
    let nodes: Table<Node>
    let now: Timestamp
    /// The new task's node is lost or drained, no longer suits it, or is needed for another slot.
    let isMisplaced: Bool
    let isOutdated: Bool
    /// The predecessor must not stop now unless the new task serves.
    let isStopDeferred: Bool
    /// A database was found after a start-first replacement began. The next attempt is stop-first.
    let cannotStartFirst: Bool

    var step: Step {
        if new.isStopped, new.hasFailed || new.isCurrent && !isMisplaced {
            return .fail(new.status.err ?? "the task exited")
        }
        guard new.isLive else { return .cancel }
        guard let old else { return .complete }
        if !new.isHeld, isMisplaced || isOutdated || cannotStartFirst || !isWanted(replacing: old) {
            // A task that serves is not given up for one that does not. It is replaced in its turn.
            return surelyServes(new) && !surelyServes(old) && !old.isHeld ? .complete : .cancel
        }
        // The move of the volumes stops the predecessor.
        guard !old.isHeld, new.volumeWait != .arriving, replacement.reason != .volume else { return .wait() }
        // Without a node or an address for the new task, waiting would only delay the drain.
        if let deadline = old.evictionDeadline, deadline <= now || new.isUnplaceable && !isStopDeferred {
            return .complete
        }
        guard !new.isHeld else { return .wait() }
        if replacement.reason == .rebalance, new.isUnplaceable { return .fail(new.status.err ?? "") }
        if let time = replacement.order == .startFirst ? takeoverTime(from: old) : stopTime(from: old) {
            return time > now ? .wait(until: time) : .complete
        }
        guard let deadline = replacement.deadline, deadline <= now else { return .wait(until: replacement.deadline) }
        return replacement.reason == .drain ? .complete : .fail("the task did not become ready before update.deadline")
    }

    private func isWanted(replacing old: SwarmTask) -> Bool {
        // Scaling down, or a new placement option, can make shared storage exclusive.
        let mustNotOverlap: Bool = replacement.order == .startFirst && !service.spec.exclusiveStorage.isEmpty
        switch replacement.reason {
        case .rebalance: return !old.isHeld && RebalanceObstacle(of: service) == nil
        case .volume: return true
        case .drain:
            let isDrained: Bool = nodes[old.nodeID ?? ""]?.spec.availability == "drain"
            let canFinish: Bool = replacement.order == .startFirst && !new.isUnplaceable
            return !old.isHeld && !mustNotOverlap && (isDrained || canFinish)
        case .update:
            let isUpdating: Bool = service.updateStatus?.isPaused != true && service.stableSpec == nil
            guard replacement.order == .startFirst else { return isUpdating && !old.isHeld }
            // The node would not start it beside its predecessor.
            return !service.spec.hasSingleWriter || new.status.state >= .starting
        }
    }

    /// Start-first: when the predecessor may stop; nil while the new task does not serve.
    private func takeoverTime(from old: SwarmTask) -> Timestamp? {
        guard old.status.state >= .starting else { return now }
        guard new.isRoutedEverywhere, surelyServes(new), new.lackedListener == nil else { return nil }
        // Nothing is lost if a move takes longer, so its task has to prove itself first.
        guard replacement.reason == .rebalance, old.evictionDeadline == nil else { return now }
        return (new.runningSince ?? new.status.timestamp) + service.spec.update.effectiveMonitor
    }

    /// Stop-first: when the predecessor may stop; nil while the new task is not prepared.
    private func stopTime(from old: SwarmTask) -> Timestamp? {
        // On a full network, only the old task's address is left for the new one.
        let needsAddress: Bool = new.status.state == .new && new.status.err != nil
        let areNodesReady: Bool = [old, new].compactMap(\.nodeID).allSatisfy { nodes[$0]?.status.state == "ready" }
        guard areNodesReady, new.status.state == .ready || needsAddress, !isStopDeferred else { return nil }
        return new.startAfter ?? now
    }

    private func surelyServes(_ task: SwarmTask) -> Bool {
        task.isServing && nodes[task.nodeID ?? ""]?.status.state == "ready"
    }
}
