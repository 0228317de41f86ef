package import SwarmCore
package import SwarmModel

/// Derives the outcome of a stack's newest revision from its services, for a deployment that nobody waited for.
package struct OutcomeJudge {
    /// The causes that are a fault of the deployment. A lost node is none, and neither is a wait that ends by itself.
    private static let faults: Set<StatusReason> = [
        .exited, .commandFailed, .taskFailed, .unhealthy, .outOfMemory, .restarting, .quarantined, .noSuchImage,
        .loginRequired, .loginRefused, .mountFailed, .portInUse, .hostPortInUse, .noSuitableNode, .maxReplicas,
        .noAddress,
    ]

    private let services: [String: Service]
    private let progress: [String: ServiceProgress]
    private let networks: [Network]
    private let now: Timestamp

    /// `progress` is by the services' names. `networks` are those of the whole swarm.
    package init(services: [Service], progress: [String: ServiceProgress], networks: [Network], now: Timestamp) {
        self.services = Dictionary(services.map { ($0.spec.name, $0) }) { first, _ in first }
        (self.progress, self.networks, self.now) = (progress, networks, now)
    }

    package func outcome(of revision: Revision, deployedAt start: Timestamp) -> RevisionOutcome {
        // A rollback leaves the jobs that others await as it finds them.
        let jobs = AwaitedJobs(of: revision.specs, over: StackState(), isRollback: true, after: nil).skipped
        let all: [RevisionOutcome] = revision.services.map(\.spec).filter { spec in
            !jobs.contains(spec.name) || services[spec.name].map { fulfills($0.spec, spec) } == true
        }.map { outcome(of: $0, since: start) }
        return all.first { $0.reason != nil } ?? [.inProgress, .unknown].first(where: all.contains) ?? .converged
    }

    private func outcome(of wanted: ServiceSpec, since start: Timestamp) -> RevisionOutcome {
        guard let service = services[wanted.name], let seen = progress[wanted.name] else { return .unknown }
        let subject: String = "service \(wanted.name)"
        let update: UpdateStatus? = service.updateStatus.flatMap { $0.startedAt ?? .zero >= start ? $0 : nil }
        guard fulfills(service.spec, wanted) else {
            // An automatic rollback leaves no previous spec. Any other change says nothing about the revision.
            let isUndone: Bool =
                update?.isRollback == true && service.previousSpec.map { fulfills($0, wanted) } != false
            return isUndone ? .failed("\(subject) was rolled back") : .unknown
        }
        if update?.state == "paused" { return .failed("the update of \(subject) was paused") }
        if !seen.isInPlace, seen.failure ?? seen.exhaustion != nil { return .failed("\(subject) had failed tasks") }
        if let verdict = service.serviceStatus?.verdict {
            // Without a complaint, the tasks in trouble are those of an earlier revision.
            let isFaulty: Bool =
                verdict.isProblem && seen.complaint != nil && verdict.reason.map(Self.faults.contains) == true
            if isFaulty || seen.isInPlace && verdict.failsDeployment(of: service.spec) {
                return .failed("\(subject) was \(verdict.state.rawValue)" + (verdict.message.map { " (\($0))" } ?? ""))
            }
        }
        if seen.verdict?.state == .unknown || seen.verdict?.reason == .nodeSilent { return .unknown }
        guard seen.isInPlace, seen.canary == nil, seen.verdict?.state != .starting else { return .inProgress }
        // The engine monitors the tasks of an update, and nobody those of a new service.
        let monitor: Duration = Settling.monitoring(of: seen, isNew: service.createdAt >= start)
        return seen.youngest.map { now - $0.runningSince < monitor } == true ? .inProgress : .converged
    }

    /// More replicas than the revision asks for show as much as its own number does.
    private func fulfills(_ live: ServiceSpec, _ wanted: ServiceSpec) -> Bool {
        var service: Service = services[wanted.name] ?? Service(id: "")
        service.spec = live
        let merge: ProtectionMerge = StackService(key: "", spec: wanted, dependencies: []).merge(over: service)
        var spec: ServiceSpec = merge.spec.reconciled(with: live, networks: networks)
        if live.replicas > spec.replicas { spec.mode.replicated?.replicas = live.replicas }
        return live.differences(to: spec, networks: networks).isEmpty
    }
}
