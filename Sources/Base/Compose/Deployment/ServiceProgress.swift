package import SwarmCore
package import SwarmModel

/// How far a service is from what was asked for, as a stack's deployment needs to know it.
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
    /// When the youngest of its running tasks began to run.
    package var youngest: Timestamp?
    /// The update's message while a canary's steps run.
    package var canary: String?
    package var updateReason: StatusReason?
    package var verdict: ServiceVerdict?
    /// Whether the canary waits at a manual step. The service serves, and a deployment does not wait any longer.
    package var isHeld = false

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
        complaint = Self.youngest(inTrouble.filter { current.contains($0.id) })?.shownError
        isJob = service.spec.isJob
        (updateReason, verdict) = (service.updateStatus?.reason, isJob ? nil : service.serviceStatus?.verdict)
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
        let live = own.filter { $0.desiredState <= .running && !lost.contains($0.nodeID ?? "") }
        let alive = Self.running(among: live)
        (running, youngest) = (alive.count, alive.map(\.status.timestamp).max())
        completed = own.filter { $0.status.state == .complete }.count
        // A global service wants as many as the planner made, which is one for each node that fits.
        let isGlobal = service.spec.mode.global != nil
        wanted =
            isGlobal
            ? tasks.filter { $0.desiredState <= .running && !lost.contains($0.nodeID ?? "") }.count
            : service.spec.isSidecar && !service.spec.isStoppedSidecar
                ? partner?.wanted ?? 1 : Int(clamping: service.spec.replicas)
        let state = service.updateStatus?.state ?? ""
        let isUpdating = ["updating", "rollback_started"].contains(state)
        // After a rollback the tasks that were the reason are no longer of the current spec.
        let message = state == "rollback_completed" && updateReason == nil ? nil : service.updateStatus?.message
        let reasons = [
            message.map { Redaction.error($0, of: service.templates) }, Self.youngest(inTrouble)?.shownError,
        ].compactMap { $0 }
        let why = reasons.filter { !$0.isEmpty }.map { ": \($0)" }.joined()
        switch state {
        case "paused": failure = "its update is paused\(why)"
        case "rollback_paused": failure = "its update is being rolled back, which is paused\(why)"
        case "rollback_completed": undoing = "its update was rolled back\(why)"
        default: break
        }
        let condition = service.spec.taskTemplate.restartCondition
        if condition != "any" && wanted > 0 && completed >= wanted && live.isEmpty {
            (isCompleted, isSettled) = (true, !isUpdating)
        }
        if condition == "none",
            let ended = own.first(where: { Self.hasFailed($0) })
        {
            failure = failure ?? "a task has failed and is not started again: \(Self.reason(ended))"
        }
        exhaustion = Self.exhausted(service, own, live: live).map {
            "its tasks fail and are not started again: \(Self.reason($0))"
        }
        isRunning = running >= wanted && (wanted > 0 || !isGlobal) && !isUpdating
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

    private static func youngest(_ tasks: [SwarmTask]) -> SwarmTask? { tasks.max { $0.createdAt < $1.createdAt } }

    /// Ended tasks of a place that every engine keeps, whatever else its history holds.
    private static let endedMin = 3

    /// The last task of a place that has had all its attempts and has no other.
    private static func exhausted(_ service: Service, _ tasks: [SwarmTask], live: [SwarmTask]) -> SwarmTask? {
        let attempts = Int(clamping: service.spec.taskTemplate.restartPolicy?.maxAttempts ?? 0)
        guard attempts > 0 else { return nil }
        func place(_ task: SwarmTask) -> String { task.slot.map(String.init) ?? task.nodeID ?? "" }
        // An engine may leave the last one as it was wanted.
        let held = Set(live.filter { !$0.status.state.isTerminal }.map(place))
        let failed = tasks.filter { Self.hasFailed($0) && !held.contains(place($0)) }
        let byPlace = Dictionary(grouping: failed, by: place).values
        return youngest(byPlace.filter { $0.count > min(attempts, endedMin) }.flatMap(\.self))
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

extension SwarmTask {
    /// A deployment's output ends up in a pipeline's log.
    package var shownError: String? { status.errorCause.map { Redaction.error($0, of: [spec]) } }
}
