import SwarmCore
package import SwarmModel

/// How far a service is from what was asked for. Every wait and the history of a stack judge by this.
package struct ServiceProgress: Sendable, Equatable {
    /// Tasks of the current spec that run; a task with a health check runs only once it is healthy.
    package var running = 0
    package var completed = 0
    package var wanted = 0
    /// Whether all that is wanted runs from the current spec.
    package var isRunning = false
    /// Whether all that is wanted has run to its end with success.
    package var isCompleted = false
    /// As asked for; nothing is on its way any more.
    package var isSettled = false
    /// Why it will not become so by itself.
    package var failure: String?
    /// Why no more tasks of a place are tried, as it seems: between an end and its successor there is a moment that
    /// looks the same, so it has to be seen twice.
    package var exhaustion: String?
    /// That the engine has taken its last change back. To whoever asks for what is there now this is no failure.
    package var undoing: String?
    /// What its youngest task in trouble says of it; tasks to come may fare better.
    package var complaint: String?
    /// The youngest of its running tasks.
    package var youngest: SwarmTask?
    /// Tasks beyond its number of replicas that have yet to stop.
    package var leaving = 0
    /// The update's message while a canary's steps run.
    package var canary: String?
    /// The service, without the end of an update that came before the command.
    package var service = Service(id: "")
    /// Its tasks that were made from the current spec.
    package var tasks: [SwarmTask] = []
    package var verdict: ServiceVerdict?
    /// Whether the canary waits at a manual step. The service serves, and a deployment does not wait any longer.
    package var isHeld = false

    /// Says that a task's latest health check has failed, although the task may still serve.
    package var failedCheck: String? {
        tasks.first { Self.isWanted($0) && $0.status.reason == .failingHealthCheck }?.status.message
    }
    package var updateReason: StatusReason? { service.updateStatus?.reason }
    /// Whether all that its spec asks for is there, whatever an update before has come to.
    package var isInPlace: Bool { isSettled || !isJob && (isRunning || isCompleted) }
    private var isJob = false
    private var isScheduled = false

    package init() {}

    /// - Parameters:
    ///   - service: as it is now.
    ///   - tasks: all of the service's.
    ///   - current: those of them that were made from the current spec, by identifier.
    ///   - lost: identifiers of nodes that are down.
    ///   - partner: for a sidecar, how far its partner is.
    package init(
        _ service: Service, tasks: [SwarmTask], current: Set<String>, lost: Set<String>, partner: ServiceProgress? = nil
    ) {
        let own = tasks.filter { current.contains($0.id) }
        let inTrouble = tasks.filter { !($0.status.err ?? "").isEmpty }
        complaint = Self.newest(inTrouble.filter { current.contains($0.id) })?.shownError
        self.service = service
        self.tasks = own
        isJob = service.spec.isJob
        verdict = isJob ? nil : service.serviceStatus?.verdict
        guard !service.spec.isScheduledJob else {
            // A deployment neither runs such a job nor waits for it.
            (isScheduled, isSettled, isCompleted, complaint) = (true, true, true, nil)
            return
        }
        if let partner, partner.isJob || partner.isCompleted {
            // The sidecar ends with its partner's container, so only the partner's outcome counts.
            (running, completed, wanted) = (partner.running, partner.completed, partner.wanted)
            (isScheduled, isCompleted) = (partner.isScheduled, partner.isCompleted)
            (isRunning, isSettled) = (true, true)
            return
        }
        guard !isJob else {
            job(service, own, lost)
            return
        }
        let live = own.filter { Self.isWanted($0) && !lost.contains($0.nodeID ?? "") }
        let alive = Self.running(among: live)
        running = alive.count
        youngest = alive.max { $0.runningSince < $1.runningSince }
        leaving = tasks.count {
            $0.desiredState == .remove && $0.status.state == .running && !lost.contains($0.nodeID ?? "")
        }
        let ended = Self.lastTasks(own, without: live)
        let condition = service.spec.taskTemplate.restartCondition
        completed = condition == "any" ? 0 : ended.count { $0.status.state == .complete }
        // A global service wants as many as the planner made, which is one for each node that fits.
        let isGlobal = service.spec.mode.global != nil
        let beside = partner?.wanted ?? Int(clamping: service.serviceStatus?.desiredTasks ?? 1)
        wanted =
            isGlobal
            ? completed + tasks.count { Self.isWanted($0) && !lost.contains($0.nodeID ?? "") }
            : service.spec.isSidecar && !service.spec.isStoppedSidecar ? beside : Int(clamping: service.spec.replicas)
        let state = service.updateStatus?.state ?? ""
        let isUpdating = ["updating", "rollback_started"].contains(state)
        // After a rollback the tasks that were the reason are no longer of the current spec.
        let message = state == "rollback_completed" && updateReason == nil ? nil : service.updateStatus?.message
        let reasons = [
            message.map { Redaction.error($0, of: service.templates) }, Self.newest(inTrouble)?.shownError,
        ].compactMap { $0 }
        let why = reasons.filter { !$0.isEmpty }.map { ": \($0)" }.joined()
        switch state {
        case "paused": failure = "its update is paused\(why)"
        case "rollback_paused": failure = "its update is being rolled back, which is paused\(why)"
        case "rollback_completed": undoing = "its update was rolled back\(why)"
        case "completed" where updateReason != nil && running + completed < wanted: failure = "its update ended\(why)"
        default: break
        }
        if updateReason == .canaryQuarantined { failure = message }
        complaint = complaint ?? failedCheck
        if updateReason == .releaseCommandRunning || updateReason == .notListening { complaint = message }
        if wanted > 0 && completed >= wanted && live.isEmpty {
            (isCompleted, isSettled) = (true, !isUpdating)
        }
        if condition == "none", let task = ended.first(where: Self.hasFailed) {
            failure = failure ?? "a task has failed and is not started again: \(Self.reason(task))"
        }
        exhaustion = Self.exhausted(service, own, ended: ended).map {
            "its tasks fail and are not started again: \(Self.reason($0))"
        }
        // A user who scales a service to zero expects that its tasks have stopped.
        isRunning = running + completed >= wanted && (wanted > 0 || !isGlobal && leaving == 0) && !isUpdating
        if let status = service.updateStatus, status.describesCanary {
            (canary, complaint, isHeld) = (status.message, complaint ?? status.message, status.awaitsPromotion)
            isRunning = isHeld
        }
        isSettled = failure == nil && undoing == nil && (isSettled || isRunning)
    }

    /// For the services of a stack, by their names in the swarm. One-off commands are left out.
    package static func all(
        _ services: [Service], tasks: [SwarmTask], current: Set<String>, nodes: [Node]
    ) -> [String: ServiceProgress] {
        let byService = Dictionary(grouping: tasks) { $0.serviceID ?? "" }
        let lost = Set(nodes.filter { $0.status.state == "down" }.map(\.id))
        var result: [String: ServiceProgress] = [:]
        let partnersFirst: [Service] = services.filter { !$0.spec.isSidecar } + services.filter(\.spec.isSidecar)
        for service in partnersFirst where !service.spec.isOneOff {
            let owner: Service? = service.spec.isSidecar ? services.first { service.spec.isSidecar(of: $0.spec) } : nil
            let partner: ServiceProgress? = owner.flatMap { result[$0.spec.name] }
            result[service.spec.name] = ServiceProgress(
                service, tasks: byService[service.id] ?? [], current: current, lost: lost, partner: partner)
        }
        return result
    }

    private static func isWanted(_ task: SwarmTask) -> Bool {
        // An engine may leave the last task of a place as it was wanted.
        task.desiredState <= .running && !task.status.state.isTerminal
    }

    /// The newest task of each place that has no live one.
    private static func lastTasks(_ tasks: [SwarmTask], without live: [SwarmTask]) -> [SwarmTask] {
        let held = Set(live.map(\.place))
        let ended = tasks.filter { !held.contains($0.place) && $0.desiredState != .remove }
        return Dictionary(grouping: ended, by: \.place).values.compactMap(newest).sorted { $0.id < $1.id }
    }

    /// A task that its node could not take gets a successor under every restart policy.
    private static func hasFailed(_ task: SwarmTask) -> Bool {
        task.status.state == .failed || task.status.state == .rejected && !task.status.isNodeUnsuitable
    }

    /// The running tasks, or none if none of them serves. A running task has an error only if it does not serve.
    package static func running(among tasks: [SwarmTask]) -> [SwarmTask] {
        let running: [SwarmTask] = tasks.filter { $0.status.state == .running }
        return running.contains { ($0.status.err ?? "").isEmpty } ? running : []
    }

    private mutating func job(_ service: Service, _ tasks: [SwarmTask], _ lost: Set<String>) {
        let own = tasks.filter { $0.jobIteration == service.jobStatus?.jobIteration }
        completed = own.filter { $0.status.state == .complete }.count
        let live = own.filter { !$0.status.state.isTerminal && !lost.contains($0.nodeID ?? "") }
        running = live.filter { $0.status.state == .running }.count
        wanted =
            service.spec.mode.replicatedJob != nil
            ? Int(clamping: service.spec.totalCompletions)
            : Set(own.compactMap(\.nodeID)).subtracting(lost).count
        isCompleted =
            wanted > 0 && completed >= wanted || wanted == 0 && service.spec.mode.replicatedJob != nil
        isRunning = isCompleted || running > 0
        isSettled = isCompleted
        let policy = service.spec.taskTemplate.restartPolicy
        let failed = own.filter { Self.hasFailed($0) }
        guard !isCompleted, live.isEmpty, let last = failed.max(by: { $0.createdAt < $1.createdAt }) else {
            return
        }
        let attempts = Int(clamping: policy?.maxAttempts ?? 0)
        let isFinal = policy?.condition == "none" || attempts > 0 && failed.count > attempts
        if isFinal { failure = "the job has failed and is not tried again: \(Self.reason(last))" }
    }

    private static func newest(_ tasks: [SwarmTask]) -> SwarmTask? { tasks.max { $0.createdAt < $1.createdAt } }

    /// Ended tasks of a place that every engine keeps, whatever else its history holds.
    private static let endedMin = 3

    /// The last task of a place that has had all its attempts and has no other.
    private static func exhausted(_ service: Service, _ tasks: [SwarmTask], ended: [SwarmTask]) -> SwarmTask? {
        let attempts = Int(clamping: service.spec.taskTemplate.restartPolicy?.maxAttempts ?? 0)
        guard attempts > 0 else { return nil }
        let failed = Dictionary(grouping: tasks.filter(hasFailed), by: \.place)
        return newest(ended.filter { hasFailed($0) && failed[$0.place, default: []].count > min(attempts, endedMin) })
    }

    private static func reason(_ task: SwarmTask) -> String {
        let error = task.shownError ?? ""
        return error.isEmpty ? task.status.state.name : error
    }

    /// `2/3 running`, `1/1 completed`.
    package var words: String {
        guard !isScheduled else { return "scheduled" }
        return canary ?? (isCompleted ? "\(completed)/\(wanted) completed" : "\(running)/\(wanted) running")
    }
}

extension Service {
    /// A change that replaces no task leaves the status of the last update, whose end says nothing about that change.
    package func withoutUpdate(endedIn before: Service?) -> Service {
        guard let status = updateStatus, status == before?.updateStatus, !status.isInProgress, !status.isPaused else {
            return self
        }
        var service: Service = self
        service.updateStatus = nil
        return service
    }
}

extension SwarmTask {
    /// Its slot, or else its node. A task's successors have the same place.
    package var place: String { slot.flatMap { $0 > 0 ? String($0) : nil } ?? nodeID ?? id }

    /// A node's clock may be behind the manager's.
    var runningSince: Timestamp { max(status.timestamp, createdAt) }

    /// A deployment's output ends up in a pipeline's log.
    package var shownError: String? { status.errorCause.map { Redaction.error($0, of: [spec]) } }
}
