/// Finds `autoscale.*` labels that contradict each other or their service.
enum AutoscaleRules {
    static let prefix: String = ServiceOptionTable.prefix + "autoscale."

    /// One reason for each problem, with its remedy.
    static func problems(of spec: ServiceSpec) -> [String] {
        let labels: [String] = (spec.labels ?? [:]).keys.filter { $0.hasPrefix(prefix) }
        guard let first = labels.min() else { return [] }
        if spec.isJob || spec.isGlobal || spec.isExternal {
            let kind: String = spec.isJob ? "a job" : spec.isGlobal ? "a global service" : "an outside endpoint"
            return ["\(first) cannot be used: \(kind) has no replicas to scale. Remove the autoscale labels"]
        }
        let options: ServiceOptions = spec.options
        guard let maximum = options.autoscaleMax else {
            return ["\(first) needs an upper bound: set \(prefix)max too"]
        }
        var problems: [String] = []
        if options.autoscaleMin > maximum {
            problems.append(
                "\(prefix)min (\(options.autoscaleMin)) is above \(prefix)max (\(maximum)). Lower min, or raise max")
        }
        if (options.autoscaleQuery == nil) != (options.autoscaleQueryTarget == nil) {
            problems.append("\(prefix)query and \(prefix)query-target need each other: set both, or neither")
        } else if options.autoscaleCPU == nil, options.autoscaleMemory == nil, options.autoscaleConnections == nil,
            options.autoscaleQuery == nil
        {
            problems.append("\(prefix)max needs a metric: set autoscale.cpu, .memory, .connections or .query too")
        }
        let reserved: Resources = spec.taskTemplate.reservedResources
        if case .percent = options.autoscaleCPU, (reserved.nanoCPUs ?? 0) <= 0 {
            problems.append(
                "\(prefix)cpu is a percentage of the CPU reservation, and the service has none. Set --reserve-cpu "
                    + "(deploy.resources.reservations.cpus), or give the target in CPUs, such as 0.5")
        }
        if case .percent = options.autoscaleMemory, (reserved.memoryBytes ?? 0) <= 0 {
            problems.append(
                "\(prefix)memory is a percentage of the memory reservation, and the service has none. Set "
                    + "--reserve-memory (deploy.resources.reservations.memory), or give a size, such as 256m")
        }
        return problems
    }
}

extension ServiceSpec {
    package static let autoscaleMaxLabel: String = AutoscaleRules.prefix + "max"

    /// The counts that the autoscaler chooses from; nil if the service is not autoscaled.
    package var autoscaleBounds: ClosedRange<UInt64>? {
        guard let maximum = options.autoscaleMax, AutoscaleRules.problems(of: self).isEmpty else { return nil }
        return options.autoscaleMin...maximum
    }

    /// Sets the count of an autoscaled service to one within its bounds. 0 stays, and pauses autoscaling.
    package mutating func clampAutoscaledCount() {
        guard let bounds = autoscaleBounds, mode.replicated?.replicas != 0 else { return }
        mode.replicated = ReplicatedMode(replicas: min(max(replicas, bounds.lowerBound), bounds.upperBound))
    }

    /// Makes a rollback, or an update that states no count, keep the count that the autoscaler has chosen for `old`.
    ///
    /// The autoscaler never chooses 0, so a rollback to or from 0 restores this spec's own count.
    package mutating func keepAutoscaledCount(of old: ServiceSpec) {
        guard autoscaleBounds != nil else { return }
        let stated: UInt64? = mode.replicated?.replicas
        let (wasAutoscaled, wasRunning): (Bool, Bool) = (old.autoscaleBounds != nil, old.replicas > 0)
        if stated == nil ? wasAutoscaled || wasRunning : wasAutoscaled && wasRunning && stated != 0 {
            mode.replicated = ReplicatedMode(replicas: old.replicas)
        }
        clampAutoscaledCount()
    }
}
