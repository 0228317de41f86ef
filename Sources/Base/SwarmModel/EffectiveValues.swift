/// What holds where a spec says nothing: Docker's defaults in one place.

extension ServiceSpec {
    /// The number of tasks of a replicated service; 0 for the other modes.
    package var replicas: UInt64 {
        guard mode.global == nil, mode.globalJob == nil, mode.replicatedJob == nil else { return 0 }
        return mode.replicated?.replicas ?? 1
    }
    package var isGlobal: Bool { mode.global != nil || mode.globalJob != nil }
    package var isJob: Bool { mode.replicatedJob != nil || mode.globalJob != nil }
    /// How many tasks of a replicated job may be active at once.
    package var maxConcurrent: UInt64 { mode.replicatedJob?.maxConcurrent ?? 1 }
    /// How many tasks of a replicated job must complete.
    package var totalCompletions: UInt64 { mode.replicatedJob?.totalCompletions ?? maxConcurrent }
    /// The networks that tasks join: the template's, or the deprecated ones of the service.
    package var attachments: [NetworkAttachmentConfig] {
        guard let own = taskTemplate.networks, !own.isEmpty else { return networks ?? [] }
        return own
    }
    package var isVirtualIP: Bool { (endpointSpec?.mode ?? "vip") != "dnsrr" }
    package var update: UpdateConfig { updateConfig ?? UpdateConfig() }
    package var rollback: UpdateConfig { rollbackConfig ?? UpdateConfig() }

    /// Fills in the defaults that Docker stores.
    package mutating func writeOutTaskDefaults() {
        if taskTemplate.containerSpec != nil {
            if taskTemplate.runtime == nil { taskTemplate.runtime = "container" }
            if taskTemplate.containerSpec?.isolation == nil {
                taskTemplate.containerSpec?.isolation = "default"
            }
        }
        if taskTemplate.forceUpdate == nil { taskTemplate.forceUpdate = 0 }
        if endpointSpec != nil && endpointSpec?.mode == nil { endpointSpec?.mode = "vip" }
    }
}

extension UpdateConfig {
    static let defaultMonitor: Int64 = 5_000_000_000

    package var effectiveDelay: Duration { .nanoseconds(delay ?? 0) }
    package var action: String { failureAction.flatMap { $0.isEmpty ? nil : $0 } ?? "pause" }
    package var isStartFirst: Bool { order == "start-first" }
    /// How long a new task is watched: 5 s by default, and always longer than the delay between batches.
    package var effectiveMonitor: Duration {
        let monitor: Duration = .nanoseconds(monitor.flatMap { $0 == 0 ? nil : $0 } ?? Self.defaultMonitor)
        return effectiveDelay >= monitor ? effectiveDelay + .seconds(1) : monitor
    }
}

extension RestartPolicy {
    static let defaultDelay: Int64 = 5_000_000_000
}

extension TaskSpec {
    /// 5 s by default.
    package var restartDelay: Duration { .nanoseconds(restartPolicy?.delay ?? RestartPolicy.defaultDelay) }
    /// `any`, `on-failure` or `none`.
    package var restartCondition: String { restartPolicy?.condition.flatMap { $0.isEmpty ? nil : $0 } ?? "any" }
    package var restartMaxAttempts: UInt64 { restartPolicy?.maxAttempts ?? 0 }
    /// nil counts the whole history.
    package var restartWindow: Duration? {
        restartPolicy?.window.flatMap { $0 > 0 ? .nanoseconds($0) : nil }
    }
    package var constraintTexts: [String] { placement?.constraints ?? [] }
    package var maxReplicasPerNode: UInt64 { placement?.maxReplicas ?? 0 }
    package var reservedResources: Resources { resources?.reservations ?? Resources() }
}

extension Resources {
    /// Whether nothing here is less than nothing.
    package var isOffer: Bool {
        (nanoCPUs ?? 0) >= 0 && (memoryBytes ?? 0) >= 0
            && genericResources?.allSatisfy { ($0.discrete?.value ?? 0) >= 0 } != false
    }

    /// How many of each kind of generic resource, named ones counted; never more than what fits.
    package var genericCounts: [String: Int64] {
        var counts: [String: Int64] = [:]
        func add(_ kind: String, _ count: Int64) {
            let (sum, overflows) = counts[kind, default: 0].addingReportingOverflow(count)
            counts[kind] = overflows ? (count < 0 ? .min : .max) : sum
        }
        for resource in genericResources ?? [] {
            if let discrete = resource.discrete { add(discrete.kind, discrete.value) }
            if let named = resource.named { add(named.kind, 1) }
        }
        return counts
    }
}

extension ContainerSpec {
    static let defaultStopGracePeriod: Int64 = 10_000_000_000

    /// 10 s by default.
    package var effectiveStopGracePeriod: Duration { .nanoseconds(stopGracePeriod ?? Self.defaultStopGracePeriod) }
}

extension PortConfig {
    package var effectiveProtocol: String { proto.flatMap { $0.isEmpty ? nil : $0 } ?? "tcp" }
    package var isHostMode: Bool { publishMode == "host" }
}

extension Cluster {
    /// How many old tasks each slot keeps; negative means all.
    package var taskHistoryLimit: Int64 { spec.orchestration?.taskHistoryRetentionLimit ?? 5 }
}
