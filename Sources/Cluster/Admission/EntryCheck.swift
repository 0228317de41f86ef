package import Store
package import SwarmCore
package import SwarmModel

/// Judges a command or a probe by the containers that it enters, which need not be those of the service's newest spec.
package struct EntryCheck {
    /// The options that run something in a container, or connect from inside it, and replace no task.
    package static let options: Set<String> = [
        "drain.pre-stop", "ready.cmd", "ready.http", "ready.tcp", "primary.cmd", "primary.http", "primary.hand-over",
        "backup.command", "backup.verify-command",
    ]
    private static let rows: [OptionRow] = ServiceOptionTable.rows.filter { options.contains($0.key) }
    /// With these, a container reaches its node. `exec` refuses the same.
    private static let nodeRules: Set<AdmissionRule> = [
        .privileged, .devices, .cdiDevices, .capabilities, .securityProfile, .runtime, .hostPath, .hostNetwork,
        .volumeOptions, .mountType,
    ]
    /// Those of them that a verification's container keeps.
    private static let verificationRules: Set<AdmissionRule> = [.capabilities, .securityProfile, .runtime, .hostPath]
    /// What a process gains from its container. Ports, quotas and the like give it nothing.
    private static let gainedRules: Set<AdmissionRule> = nodeRules.union([
        .networkVolume, .volumeDriver, .networkDriver, .apiRole, .apiGrant, .ownership, .rootUser, .dropCapabilities,
    ])

    /// Containers that options can reach.
    private struct Version {
        var spec: ServiceSpec
        /// Such as `task shop_db.1`.
        var name: String
        /// The labels that would apply to them.
        var labels: [String: String]?
        /// Whether the stored spec's policy applies to them already.
        var hasStoredPolicy: Bool
    }

    private let store: ObjectStore
    private let principal: Principal

    package init(store: ObjectStore, principal: Principal) { (self.store, self.principal) = (store, principal) }

    /// It may enter every container.
    private var isAdmin: Bool { principal.role == .admin && principal.stacks == nil }

    // MARK: Specs

    /// Judges what a spec newly brings into containers of other specs. With `isReturning`, admission does not refuse
    /// the spec itself, so its own containers are among them.
    package func verdict(on service: Service, replacing old: Service?, isReturning: Bool) -> Verdict {
        var verdict = Verdict(subject: "service \(service.spec.name)")
        guard !isAdmin else { return verdict }
        let check = AdmissionCheck(store: store, principal: principal)
        var judged: [ServiceSpec] = []
        func judge(_ spec: ServiceSpec, _ problem: String, _ remedy: String) {
            guard !judged.contains(spec) else { return }
            judged.append(spec)
            let found: Verdict = check.verdictWithoutUsage(on: spec, replacing: nil)
            for (violations, mode) in [(found.refusals, AdmissionMode.enforce), (found.warnings, .warn)] {
                for violation in violations where Self.gainedRules.contains(violation.rule) {
                    verdict.add(Violation(violation.rule, "\(problem), which \(violation.problem)", remedy), mode)
                }
            }
        }
        for task in joinedTasks(of: service, replacing: old) {
            // A sidecar shares only the networks.
            var spec: ServiceSpec = Self.containers(of: service.spec, in: service.spec)
            spec.taskTemplate.networks = task.spec.networks
            judge(spec, "joins the older task \(task.displayName)", "wait until that task is replaced")
        }
        guard let old else { return verdict }
        for version in versions(of: service, replacing: old, isReturning: isReturning) {
            guard let row = Self.rows.first(where: { isNew($0, to: version, old) }) else { continue }
            judge(
                Self.containers(of: version.spec, in: service.spec),
                "sets \(row.label), and that would enter \(version.name)",
                "leave the option as it is until another update has replaced that version, or ask an admin")
        }
        return verdict
    }

    private func versions(of service: Service, replacing old: Service, isReturning: Bool) -> [Version] {
        let specs: [ServiceSpec] = [service.spec] + [service.previousSpec].compactMap(\.self)
        guard specs.contains(where: { spec in Self.rows.contains { spec.labels?[$0.label] != nil } }) else { return [] }
        let tasks: [SwarmTask] = liveTasks(of: service.id)
        var found: [Version] = tasks.map { task in
            let spec: ServiceSpec = Self.spec(of: task)
            let isCurrent: Bool = task.runsVersion(of: service.spec)
            return Version(
                spec: spec, name: "task \(task.displayName)",
                labels: isCurrent ? service.spec.labels : Self.labels(of: spec, withPolicyOf: service.spec),
                hasStoredPolicy: true)
        }
        // Unlike a task's labels, those of these specs may have come with this request.
        func add(_ spec: ServiceSpec, _ name: String, _ labels: [String: String]?, hasStoredPolicy: Bool) {
            var bare: ServiceSpec = spec
            for row in Self.rows { bare.labels?[row.label] = nil }
            found.append(Version(spec: bare, name: name, labels: labels, hasStoredPolicy: hasStoredPolicy))
        }
        if isReturning, !tasks.contains(where: { $0.runsVersion(of: service.spec) }) {
            add(service.spec, "the restored version", service.spec.labels, hasStoredPolicy: true)
        }
        guard let previous = service.previousSpec else { return found }
        // An update during a rollout carries its policy into the previous spec.
        add(previous, "the previous version", previous.labels, hasStoredPolicy: false)
        if let fallback = Self.fallback(of: service) {
            add(
                fallback, "the version that a failed update returns to",
                Self.labels(of: fallback, withPolicyOf: service.spec),
                hasStoredPolicy: Self.fallback(of: old).map { StandingPolicy.isSameVersion($0, fallback) } == true)
        }
        return found
    }

    /// False if the value has been admitted for these containers before.
    private func isNew(_ row: OptionRow, to version: Version, _ old: Service) -> Bool {
        guard let value = version.labels?[row.label], version.spec.labels?[row.label] != value else { return false }
        if version.hasStoredPolicy, row.scope != .version, old.spec.labels?[row.label] == value { return false }
        return ![old.spec, old.previousSpec].compactMap(\.self).contains {
            $0.labels?[row.label] == value && StandingPolicy.isSameVersion($0, version.spec)
        }
    }

    /// The version that the leader may start without another request. A backup that waits would run in its tasks.
    private static func fallback(of service: Service) -> ServiceSpec? {
        service.stableSpec ?? (service.spec.update.action == "rollback" ? service.previousSpec : nil)
    }

    /// The partner's tasks on other networks than those of its spec, if the sidecar gets new containers.
    private func joinedTasks(of sidecar: Service, replacing old: Service?) -> [SwarmTask] {
        guard let partner = store.partner(of: sidecar.spec),
            old.map({ StandingPolicy.isSameVersion($0.spec, sidecar.spec) }) != true
        else { return [] }
        return liveTasks(of: partner.id).filter { task in
            let networks: [NetworkAttachmentConfig] = task.spec.networks ?? []
            // A task on the host's network gets no sidecar.
            return !networks.contains { $0.target == "host" }
                && !networks.allSatisfy { own in partner.spec.attachments.contains { $0.target == own.target } }
        }
    }

    // MARK: Requests

    /// Throws unless the caller may run a command of its own in the service's tasks, or in a verification of it.
    package func requireCommand(in service: Service, isVerification: Bool) throws(SwarmError) {
        guard !isAdmin else { return }
        let planned: [ServiceSpec] = [service.spec] + [Self.fallback(of: service)].compactMap(\.self)
        let running: [ServiceSpec] = isVerification ? [] : liveTasks(of: service.id).map(Self.spec(of:))
        let rules: Set<AdmissionRule> = isVerification ? Self.verificationRules : Self.nodeRules
        var judged: [ServiceSpec] = []
        for var spec in (planned + running).map({ Self.containers(of: $0, in: service.spec) }) {
            // A mounted API socket counts whatever its role is.
            spec.labels?[ServiceOptionTable.prefix + "api.role"] = nil
            guard !judged.contains(spec) else { continue }
            judged.append(spec)
            let policy: EffectivePolicy = EffectivePolicy(own: nil, default: nil)
            let found: [Violation] =
                LevelCheck.violations(of: spec, at: .baseline) + DeviceCheck.violations(of: spec, in: store)
                + RuntimeCheck(store: store).violations(of: spec, policy: policy, stack: nil)
            guard let violation = found.first(where: { rules.contains($0.rule) }) else { continue }
            throw SwarmError(
                .permissionDenied,
                "the command would enter a container of service \(service.spec.name) that \(violation.problem). That "
                    + "needs an admin without a stack limit. Leave out --command, or ask one")
        }
    }

    // MARK: Versions

    /// A task that has ended is restarted with its own version.
    private func liveTasks(of service: ObjectID) -> [SwarmTask] {
        store.tasks(ofService: service).filter { !$0.status.state.isTerminal || $0.desiredState <= .running }
    }

    private static func spec(of task: SwarmTask) -> ServiceSpec {
        ServiceSpec(name: task.serviceName ?? "", labels: task.serviceLabels, taskTemplate: task.spec)
    }

    private static func labels(of version: ServiceSpec, withPolicyOf spec: ServiceSpec) -> [String: String] {
        var labels: [String: String] = version.labels ?? [:]
        for row in rows where row.scope != .version { labels[row.label] = spec.labels?[row.label] }
        return labels
    }

    /// What shapes the version's containers, in the service's present stack.
    private static func containers(of version: ServiceSpec, in service: ServiceSpec) -> ServiceSpec {
        var labels: [String: String] = (version.labels ?? [:]).filter {
            ServiceOptionTable.row(label: $0.key)?.replacesTasks == true
        }
        labels[StackLabel.namespace] = service.labels?[StackLabel.namespace]
        var spec = ServiceSpec(name: service.name, labels: labels, taskTemplate: version.taskTemplate)
        spec.networks = version.networks
        return spec
    }
}
