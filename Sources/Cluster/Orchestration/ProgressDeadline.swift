import Scheduling
import Store
import SwarmCore
import SwarmModel

/// When an update that waits has waited too long, and what it waits for. It follows from the tasks alone.
struct ProgressDeadline {
    /// The deadline of tasks that only their own predecessors keep off every node, unless the service sets one.
    static let selfBlockedLimit: Duration = .seconds(20)
    private static let maximumReasonLength: Int = 300

    private let service: Service
    private let store: ObjectStore
    private(set) var lastProgress: Timestamp
    private(set) var longestStop: Duration = .zero

    init(of service: Service, in store: ObjectStore, since start: Timestamp) {
        (self.service, self.store, lastProgress) = (service, store, start)
    }

    /// Counts the creation, start and end of one of the update's own tasks as progress.
    mutating func note(new task: SwarmTask, delay: Duration = .zero) {
        let moments: [Timestamp?] = [
            task.createdAt, task.startAfter, task.runningSince.map { $0 + delay }, task.notReadySince,
            task.handoverAt, task.isStopped ? task.status.timestamp : nil,
            task.status.state < .running && task.volumeClaims?.contains { $0.origin == .staged } == true
                ? task.updatedAt : nil,
        ]
        for case let moment? in moments { lastProgress = max(lastProgress, moment) }
    }

    mutating func note(_ slot: UpdatedSlot, delay: Duration) {
        if let task = slot.task { note(new: task, delay: delay) }
        for task in slot.outdated where !task.isCurrent { note(replaced: task) }
    }

    /// The time in which a replaced task drains and stops does not count.
    mutating func note(replaced task: SwarmTask) {
        if task.isStopped {
            lastProgress = max(lastProgress, task.status.timestamp)
        } else if task.isAbandoned != true {
            longestStop = max(longestStop, task.longestStop + Reconciler.stopWaitMargin)
        }
    }

    /// When the update fails if these tasks still wait, and why. Without tasks, it waits for `obstacle`.
    ///
    /// `others` includes the tasks of their slots. Returns nil if the service has no deadline.
    func expiry(
        waitingFor tasks: [SwarmTask], among others: [SwarmTask], obstacle: String? = nil
    ) -> (time: Timestamp, reason: String)? {
        // A move takes as long as its data needs, and has limits of its own.
        guard var limit = service.spec.options.updateDeadline, !tasks.contains(where: { $0.volumeWait == .arriving })
        else { return nil }
        // A prepared standby may wait for one of the others.
        let first: SwarmTask? = tasks.first { !$0.isStandby || $0.status.state != .ready } ?? tasks.first
        var reason: String = first.map { "task \($0.displayName) \(blocker(of: $0))" } ?? obstacle ?? ""
        if !tasks.isEmpty, tasks.allSatisfy({ isSelfBlocked($0, among: others) }) {
            if service.spec.labels?[ServiceOptionTable.prefix + "update.deadline"] == nil {
                limit = Self.selfBlockedLimit
            }
            let remedy: String = service.canary == nil ? "use --update-order stop-first" : "raise the limit"
            let room: String = tasks.contains(where: \.waitsForVolumeNode) ? "make room there" : "add a node"
            reason += "; the old tasks hold what it needs, so \(room) or \(remedy)"
        }
        let startPeriod: Int64? = tasks.filter { $0.status.state == .starting }
            .compactMap { $0.spec.containerSpec?.healthcheck?.startPeriod }.max()
        let wait: Duration = longestStop + .nanoseconds(startPeriod ?? 0) + limit
        // The delay between batches makes the last progress a date in the future.
        let start: Timestamp = max(lastProgress, store.settled.clock.start(of: wait, dated: lastProgress))
        return (
            start + wait,
            "no progress for \(GoDuration.format(limit.wholeNanoseconds)): \(reason)"
        )
    }

    /// What keeps a task from taking traffic, to follow its name in a message.
    func blocker(of task: SwarmTask) -> String {
        let node: String = store.nodes[task.nodeID ?? ""]?.description.hostname ?? task.nodeID ?? "its node"
        let error: String = Self.shortened(task.status.errorCause ?? task.status.state.name)
        if task.status.reason == .awaitsSidecar { return "is \(error) on node \(node)" }
        if let wait = VolumeWriters(store).oldService(awaitedBy: task) { return "waits " + wait.text }
        switch task.status.state {
        case .new: return "has no address: \(error)"
        case ..<TaskState.assigned: return "is pending: \(error)"
        case .assigned: return "has not been accepted by node \(node)"
        case .accepted, .preparing:
            let image: String = Self.shortened(task.spec.containerSpec?.image ?? "")
            return "is still pulling image \(image) or being prepared on node \(node)"
        case .ready where task.isStandby:
            if let old = store.tasks[task.replacement?.predecessor ?? ""],
                let subject = DisruptionBudget.answer(toStop: old, for: .update, in: store, at: lastProgress).subject
            {
                return "waits for " + subject
            }
            return "waits for a silent node before the old task is stopped"
        case .ready where task.status.awaitsStorage: return "is \(error)"
        case .ready where task.partnerID != nil && task.desiredState == .running:
            return "waits for its partner on node \(node)"
        case .ready where task.desiredState == .ready:
            return "waits for " + (DatabaseWait(of: task, in: store)?.text(for: task) ?? "the previous task to stop")
        case .ready: return "has not been started on node \(node)"
        case .starting, .running:
            if task.status.reason == .notReady {
                return "fails its readiness probe on node \(node) (\(Self.shortened(task.status.reasonText ?? "")))"
            }
            if let problem = RequiredPorts.problem(of: task) { return "on node \(node) \(problem)" }
            if task.status.isWithdrawn { return "is unhealthy on node \(node)" }
            if task.status.state == .running { return "is not in the load balancer of every node" }
            let check: String = task.options.hasReadinessProbe ? "readiness probe or health check" : "health check"
            return "has not passed its \(check) on node \(node)"
        default: return "ended on node \(node): \(error)"
        }
    }

    /// Whether the scheduler rejects the task for a host port or a place that a task of its own slot holds.
    private func isSelfBlocked(_ task: SwarmTask, among others: [SwarmTask]) -> Bool {
        guard task.status.state == .pending, !task.isStandby else { return false }
        if task.lacksRoomBesidePredecessor { return true }
        let needsPort: Bool = task.status.reason == .hostPortInUse
        let needsPlace: Bool = task.status.reason == .maxReplicas
        guard needsPort || needsPlace else { return false }
        let isGlobal: Bool = service.spec.isGlobal
        return others.contains { other in
            other.id != task.id && other.isCurrent && other.status.state == .running
                && SlotKey(other, isGlobal: isGlobal) == SlotKey(task, isGlobal: isGlobal)
                && (needsPlace || !other.hostModePorts.isEmpty)
        }
    }

    private static func shortened(_ text: String) -> String {
        let line: String = String(text.prefix(maximumReasonLength).map { $0.isNewline ? " " : $0 })
        return text.count > maximumReasonLength ? line + "…" : line
    }
}
