package import SwarmCore
package import SwarmModel

/// The last part of a wait: whether a service that is in place stays so, and whether its clients reach it.
package struct Settling: Sendable {
    package enum State: Sendable, Equatable {
        /// Its tasks have to run for this much longer.
        case monitoring(Duration)
        /// A task has failed a health check, and has retries left.
        case checking
        /// Its verdict may still improve.
        case awaitingClients
        case over
    }

    /// As in Docker, for a service that sets no `monitor`.
    package static let standardMonitor: Duration = .seconds(5)
    /// The nodes need this long to look at a new port.
    private static let labelDelay: Duration = .seconds(1)
    /// The longest wait for a verdict that would not fail the command.
    private static let verdictLimit: Duration = .seconds(60)

    private let before: Service?
    private let isChanged: Bool
    private let timeout: Duration
    /// Since when the service is in place with this youngest task, and how long that task had run by then.
    private var start: (time: Instant, task: ObjectID?, age: Duration)?

    /// `before` is the service as the command found it, and `timeout` the time that the command has in all.
    package init(isChanged: Bool, from before: Service? = nil, timeout: Duration = .zero) {
        self.isChanged = isChanged
        self.before = before
        self.timeout = timeout
    }

    /// Returns nil while the service is not in place. `date` is the time by the caller's clock.
    package mutating func observe(_ seen: ServiceProgress, at now: Instant, date: Timestamp) -> State? {
        guard seen.isInPlace else {
            start = nil
            return nil
        }
        let service: Service = seen.service
        // A client's clock may be wrong, so after a write only the swarm's own dates count.
        let latest: Timestamp = isChanged ? max(service.updatedAt, service.updateStatus?.completedAt ?? .zero) : date
        let begun =
            start.flatMap { $0.task == seen.youngest?.id ? $0 : nil }
            ?? (time: now, task: seen.youngest?.id, age: max(.zero, latest - (seen.youngest?.runningSince ?? latest)))
        start = begun
        let watched: Duration = now - begun.time
        let written: Timestamp = service.updateStatus?.startedAt ?? service.updatedAt
        let hasNewTask: Bool = isChanged && seen.youngest.map { $0.createdAt >= written || before == nil } == true
        let monitored: Duration = Self.monitoring(of: seen, isNew: hasNewTask) - begun.age
        let left: Duration = max(monitored, shortestWatch(of: seen, hasNewTask: hasNewTask)) - watched
        guard left <= .zero else { return .monitoring(left) }
        // The next checks either pass, or stop the task.
        if seen.failedCheck != nil, service.spec.options.updateDeadline.map({ watched < $0 }) != false {
            return .checking
        }
        guard let verdict = seen.verdict else { return .over }
        return isPending(verdict, service.spec, watched: watched, age: begun.age + watched) ? .awaitingClients : .over
    }

    /// How long its youngest task must have run. An engine has spent that time when it ends an update.
    static func monitoring(of seen: ServiceProgress, isNew: Bool) -> Duration {
        guard seen.youngest != nil else { return .zero }
        let spec: ServiceSpec = seen.service.spec
        let config = seen.service.updateStatus?.isRollback == true ? spec.rollbackConfig : spec.updateConfig
        let asked: Duration = config?.monitor.flatMap { $0 > 0 ? .nanoseconds($0) : nil } ?? standardMonitor
        return isNew ? asked : min(asked, standardMonitor)
    }

    /// Covers the changes that start no task: fewer replicas, another probe, and other labels.
    private func shortestWatch(of seen: ServiceProgress, hasNewTask: Bool) -> Duration {
        guard isChanged, !hasNewTask, let before, !before.spec.isJob else { return .zero }
        let spec: ServiceSpec = seen.service.spec
        let hasNewProbe: Bool = spec.options.hasReadinessProbe && spec.options.labels != before.spec.options.labels
        if seen.leaving > 0 || hasNewProbe { return Self.standardMonitor }
        return spec.labels == before.spec.labels && spec.mode != before.spec.mode ? .zero : Self.labelDelay
    }

    private func isPending(_ verdict: ServiceVerdict, _ spec: ServiceSpec, watched: Duration, age: Duration) -> Bool {
        if [.starting, .unknown].contains(verdict.state) || verdict.reason == .edgeDown {
            return watched < Self.verdictLimit
        }
        guard verdict.failsDeployment(of: spec) else {
            if verdict.reason == .notListening, verdict.isProblem { return age < Self.verdictLimit }
            return verdict.reason == .restarting && verdict.missingPorts != nil && watched < Listeners.gracePeriod
        }
        guard watched >= Self.standardMonitor else { return true }
        // Some servers listen on loopback, or on another port, for as long as they load their first data.
        return verdict.isAboutListening && spec.options.updateDeadline.map { age < max($0, timeout) } != false
    }
}

extension ServiceVerdict {
    /// Whether no client reaches a service that is meant to have some.
    ///
    /// A worker may publish a debugger's port and listen nowhere. On the host's network, a server may mean to listen on
    /// loopback.
    package func failsDeployment(of spec: ServiceSpec) -> Bool {
        let isWorker: Bool = reason == .notListening && isServer != true && spec.endpointSpec?.ports?.isEmpty == false
        return state == .unreachable && !isWorker && spec.options.updateRequireListening
            && !spec.attachments.contains { $0.target == "host" }
    }

    package var isAboutListening: Bool { [.loopbackOnly, .wrongAddress, .wrongPort, .notListening].contains(reason) }
}
