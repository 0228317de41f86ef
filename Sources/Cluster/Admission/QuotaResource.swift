import Store
import SwarmCore
import SwarmModel

/// A resource that a stack can have a quota of. All arithmetic saturates, because clients choose the numbers.
enum QuotaResource: CaseIterable {
    case cpu, memory

    func quota(in policy: EffectivePolicy) -> Int64? { self == .cpu ? policy.nanoCPUs : policy.memoryBytes }

    /// The violation of a service that has tasks and no limit, so that a quota cannot count it.
    func missingLimit(in spec: ServiceSpec) -> Violation? {
        guard !spec.isExternal, limit(of: spec.taskTemplate) <= 0 else { return nil }
        let (key, flag) = self == .cpu ? ("cpus", "--limit-cpu") : ("memory", "--limit-memory")
        let proxy: String = spec.isSidecar ? "; for a proxy of the mesh, x-swarmd.mesh.resources.limits.\(key)" : ""
        return Violation(
            .quota, "has no \(name) limit, which a \(name) quota needs",
            "set deploy.resources.limits.\(key) or \(flag)" + proxy
        )
    }

    func excess(usage: Int64, quota: Int64) -> Violation {
        Violation(
            .quota, "would raise the \(name) usage to \(text(usage)), above the quota of \(text(quota))",
            "lower limits or replicas first, or ask an admin for a larger quota")
    }

    /// For a quota that was set below the usage.
    func overrun(usage: Int64, quota: Int64) -> Violation {
        Violation(
            .quota, "has a \(name) usage of \(text(usage)), above the quota of \(text(quota))",
            "no service can grow until limits or replicas are lowered")
    }

    /// What all services of a stack count towards its quota.
    func usage(ofStack stack: String?, in store: ObjectStore) -> Int64 {
        store.services(with: .stack(stack ?? "")).reduce(0) { $0.saturatingAdd(usage(of: $1, in: store)) }
    }

    /// How much more of its stack's quota a service needs after a change; 0 if it needs no more.
    func growth(from old: Service?, to new: Service, in store: ObjectStore) -> Int64 {
        let counted = old.flatMap { stackName(in: $0.spec.labels) == stackName(in: new.spec.labels) ? $0 : nil }
        // Without a partner, a sidecar counts once.
        let sidecars: Int64 = store.sidecars(of: new).reduce(0) { $0.saturatingAdd(amount(of: $1.spec.taskTemplate)) }
        func total(_ service: Service) -> Int64 {
            usage(of: service, in: store)
                .saturatingAdd(sidecars.saturatingMultiply(Self.peakTasks(of: service.spec, in: store)))
        }
        return max(0, total(new) - (counted.map(total) ?? sidecars))
    }

    /// The most that the service can use without another request.
    ///
    /// While tasks of another version run, they count with their own size, and the previous spec counts as a whole,
    /// because a failure can bring it back.
    func usage(of service: Service, in store: ObjectStore) -> Int64 {
        let (spec, size) = (service.spec, amount(of: service.spec.taskTemplate))
        let count = Self.peakTasks(of: spec, in: store)
        var differences: [Int64] = []
        var isChanging = service.updateStatus?.isInProgress == true || service.canary != nil
        store.forEachTask(ofService: service.id) { task in
            guard task.desiredState <= .complete, !task.status.state.isTerminal, !task.runsVersion(of: spec) else {
                return
            }
            isChanging = true
            differences.append(max(0, amount(of: task.spec) - size))
        }
        let larger = differences.sorted(by: >).prefix(Int(count))
        let current = larger.reduce(size.saturatingMultiply(count)) { $0.saturatingAdd($1) }
        let mayRollBack = spec.update.action == "rollback" || service.canary != nil
        guard isChanging, mayRollBack, service.updateStatus?.isRollback != true, var previous = service.previousSpec
        else { return current }
        previous.keepAutoscaledCount(of: spec)
        return max(
            current, amount(of: previous.taskTemplate).saturatingMultiply(Self.peakTasks(of: previous, in: store)))
    }

    /// The service's tasks, and those that an update starts before it stops others.
    static func peakTasks(of own: ServiceSpec, in store: ObjectStore) -> Int64 {
        let spec: ServiceSpec = store.partner(of: own)?.spec ?? own
        let wanted = spec.isJob ? min(spec.maxConcurrent, spec.totalCompletions) : spec.replicas
        let nodes = spec.isGlobal ? store.nodes.count { $0.satisfies(spec.taskTemplate.placement) } : 0
        let count = spec.isGlobal ? Int64(nodes) : Int64(Int32(clamping: wanted))
        guard !spec.isJob else { return count * Int64(spec.options.cronOverlap.maximumActiveRuns) }
        func batch(_ config: UpdateConfig) -> Int64 {
            config.parallelism == 0 ? count : min(count, Int64(clamping: config.parallelism))
        }
        var surge = [spec.update, spec.rollback].filter(spec.startsFirst(under:)).map(batch).max() ?? 0
        if let share = spec.options.canarySteps.map(\.share).max() {
            // After the last step, a start-first update replaces the stable tasks.
            surge = max(surge, batch(spec.update), (Int64(share.hundredths) * count + 9_999) / 10_000)
        }
        return count + surge
    }

    private var name: String { self == .cpu ? "CPU" : "memory" }

    private func limit(of task: TaskSpec) -> Int64 {
        (self == .cpu ? task.resources?.limits?.nanoCPUs : task.resources?.limits?.memoryBytes) ?? 0
    }

    /// A reservation above the limit keeps other stacks off the node, so the larger of the two counts.
    private func amount(of task: TaskSpec) -> Int64 {
        let reserved = self == .cpu ? task.reservedResources.nanoCPUs : task.reservedResources.memoryBytes
        return max(limit(of: task), reserved ?? 0, 0)
    }

    private func text(_ amount: Int64) -> String {
        let thousandths = self == .cpu ? Double(amount) / 1e6 : Double(amount) / 1024 / 1024 * 1000
        let number = "\(thousandths.rounded() / 1000)"
        return (number.hasSuffix(".0") ? String(number.dropLast(2)) : number) + (self == .cpu ? " CPUs" : "MiB")
    }
}
