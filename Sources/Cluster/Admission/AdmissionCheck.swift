package import Store
package import SwarmCore
package import SwarmModel

/// Decides whether a caller may store an object, by the policies and objects of one state of the swarm.
package struct AdmissionCheck {
    private let store: ObjectStore
    private let principal: Principal
    private let policies: PolicySet
    private let known: KnownStacks
    private let routes: RouteOwners

    package init(store: ObjectStore, principal: Principal) {
        (self.store, self.principal, policies, known) = (store, principal, PolicySet(store), KnownStacks(store))
        routes = RouteOwners(store)
    }

    private var isLimited: Bool { principal.stacks != nil }

    /// Throws unless an object with these labels is in one of the caller's stacks.
    package func requireAccess(to subject: String, labels: [String: String]?) throws(SwarmError) {
        guard let violation = accessViolation(labels) else { return }
        var verdict = Verdict(subject: subject)
        verdict.add(violation, .enforce)
        if let error = verdict.error { throw error }
    }

    // MARK: Services

    /// Judges a service that is created, updated or rolled back. `old` is the stored one.
    package func verdict(on service: Service, replacing old: Service?) -> Verdict {
        var verdict = verdictWithoutUsage(on: service.spec, replacing: old?.spec)
        verdict.refusals += quotaVerdict(on: service, replacing: old).refusals
        return verdict
    }

    /// Judges only whether the change raises the stack's usage above a quota, or above its share of a pool.
    package func quotaVerdict(on service: Service, replacing old: Service?) -> Verdict {
        var verdict = Verdict(subject: "service \(service.spec.name)")
        let stack = stackName(in: service.spec.labels)
        let policy = policies.policy(of: stack)
        for resource in QuotaResource.allCases where principal.covers(stack: stack) {
            guard let quota = resource.quota(in: policy) else { continue }
            let growth = resource.growth(from: old, to: service, in: store)
            guard growth > 0 else { continue }
            let usage = resource.usage(ofStack: stack, in: store).saturatingAdd(growth)
            if usage > quota { verdict.add(resource.excess(usage: usage, quota: quota), .enforce) }
        }
        verdict.refusals += pools(of: stack)?.violations(of: [(old, service)]) ?? []
        return verdict
    }

    /// Judges only the names on the edge. Even a return to running tasks cannot take them back from another stack.
    package func routeVerdict(on spec: ServiceSpec, replacing old: ServiceSpec?) -> Verdict {
        var verdict = Verdict(subject: "service \(spec.name)")
        guard isLimited else { return verdict }
        let stack: String? = stackName(in: spec.labels)
        verdict.refusals = RouteCheck(store: store, known: known, owners: routes, stack: stack, isCallerLimited: true)
            .violations(of: spec, replacing: old).filter { $0.rule == .ownership }
        return verdict
    }

    /// Nil if the caller is not held to the stack's share of the pools.
    func pools(of stack: String?) -> PoolCheck? {
        guard isLimited, principal.covers(stack: stack),
            policies.policy(of: stack).mode(of: .poolShare, isCallerLimited: true) == .enforce
        else { return nil }
        return PoolCheck(store: store, stack: stack)
    }

    /// Sets what nodes enforce for an admitted service, because only they can.
    package func confine(_ service: inout Service, replacing old: Service?) {
        // A service that is only scaled down may violate the policy, and its tasks must still start.
        guard old.map({ Self.isScaleDown(from: $0.spec, to: service.spec) }) != true else { return }
        let stack = stackName(in: service.spec.labels)
        let policy = policies.policy(of: stack)
        let level = policy.enforcedLevel(isCallerLimited: isLimited)
        service.volumeRule = level > .privileged ? VolumeRule(stack: stack, shared: policy.sharedNames(.volume)) : nil
        service.isRestricted = level == .restricted ? true : nil
        // An admin's update keeps the rule, or it would start the tasks that nodes have refused.
        service.imageRule = (isLimited || old?.imageRule?.stack == stack ? stack : nil).map {
            ImageOwnership(stack: $0, in: store).rule(for: service, replacing: old, isCallerLimited: isLimited)
        }
    }

    /// Everything but the sum of the stack's usage.
    func verdictWithoutUsage(on spec: ServiceSpec, replacing old: ServiceSpec?) -> Verdict {
        var verdict = ownership(of: "service \(spec.name)", spec.labels, was: old.map { $0.labels ?? [:] })
        // Another stack's policy is none of the caller's business.
        guard verdict.refusals.isEmpty || !isLimited else { return verdict }
        let stack = stackName(in: spec.labels)
        let policy = policies.policy(of: stack)
        var found = grantViolation(spec.options, stack: stack).map { [$0] } ?? []
        if isLimited || policy.level != nil {
            let isolation = IsolationCheck(store: store, known: known, rule: OwnershipRule(stack: stack, in: store))
            if isLimited, old == nil, let violation = isolation.violation(ofName: spec.name) { found.append(violation) }
            let judged: ServiceSpec = TunnelCheck(store: store, principal: principal).remainder(of: spec) ?? spec
            // A sidecar joins its partner's networks, which an admin may have chosen.
            var joined: ServiceSpec = judged
            if let partner = store.partner(of: spec) { joined.taskTemplate.networks = partner.spec.attachments }
            found += LevelCheck.violations(of: judged, at: .restricted) + isolation.violations(of: joined)
            found += RuntimeCheck(store: store).violations(of: spec, policy: policy, stack: stack)
            found += RouteCheck(store: store, known: known, owners: routes, stack: stack, isCallerLimited: isLimited)
                .violations(of: spec, replacing: old)
            found += DeviceCheck.violations(of: judged, in: store)
        }
        if isLimited, let stack {
            let (rule, stored) = (OwnershipRule(stack: stack, in: store), store.services.named(spec.name))
            let image = ImageOwnership(stack: stack, in: store).violation(of: spec, replacing: stored, rule)
            found += [image, LogSizeCheck.violation(of: spec, replacing: old)].compactMap(\.self)
            found += PortOwnership.violations(of: spec, rule, in: store)
        }
        found += CeilingCheck(policy: policy, store: store).violations(of: spec)
        found += PriorityCheck(store: store, isCallerLimited: isLimited).violations(of: spec, replacing: old)
        found += QuotaResource.allCases.filter { $0.quota(in: policy) != nil }.compactMap { $0.missingLimit(in: spec) }
        let isScaleDown = !found.isEmpty && old.map { Self.isScaleDown(from: $0, to: spec) } == true
        for violation in found {
            let mode = policy.mode(of: violation.rule, isCallerLimited: isLimited)
            verdict.add(violation, isScaleDown && mode != nil ? .warn : mode)
        }
        return verdict
    }

    /// Whether the update changes nothing but the replicas, and does not raise them.
    private static func isScaleDown(from old: ServiceSpec, to new: ServiceSpec) -> Bool {
        guard old.mode.replicated != nil, new.mode.replicated != nil, new.replicas <= old.replicas else { return false }
        return old.taskTemplate.meansSame(as: new.taskTemplate) && old.labels ?? [:] == new.labels ?? [:]
            && old.hasSameNetworks(as: new) && old.endpointSpec.meansSame(as: new.endpointSpec)
    }

    /// A spec's author runs code with the service's rights, so it makes no difference who first granted them.
    private func grantViolation(_ options: ServiceOptions, stack: String?) -> Violation? {
        guard let role = options.apiRole else { return nil }
        guard role <= principal.role else {
            return Violation(
                .apiGrant, "has the API role \(role.rawValue), which is more than the caller's",
                "set \(ServiceOptionTable.prefix)api.role to \(principal.role.rawValue) or less")
        }
        let stacks: [String] = options.apiStacks
        guard let own = principal.stacks, stacks.isEmpty || !stacks.allSatisfy(own.contains) else { return nil }
        return Violation(
            .apiGrant, "has API rights in more stacks than the caller",
            "set \(ServiceOptionTable.prefix)api.stacks=\(stack ?? "STACK")")
    }

    // MARK: Networks, secrets and configs

    package func verdict(onBuildOf stack: String?, joining network: NetworkSpec) -> Verdict {
        var verdict = Verdict(subject: "the build")
        let isolation = IsolationCheck(store: store, known: known, rule: OwnershipRule(stack: stack, in: store))
        if let violation = isolation.violation(ofJoining: network) {
            verdict.add(violation, policies.policy(of: stack).mode(of: violation.rule, isCallerLimited: isLimited))
        }
        return verdict
    }

    package func verdict(onNew network: NetworkSpec) -> Verdict {
        var verdict = verdictWithoutUsage(onNew: network)
        verdict.refusals += pools(of: stackName(in: network.labels))?.violations(ofNew: [network]) ?? []
        return verdict
    }

    func verdictWithoutUsage(onNew network: NetworkSpec) -> Verdict {
        var verdict = verdict(onNew: .network, named: network.name, labels: network.labels)
        let stack = stackName(in: network.labels)
        // The ingress network and the networks to share are an admin's to create.
        guard principal.covers(stack: stack), stack != nil || principal.role < .admin else { return verdict }
        let policy = policies.policy(of: stack)
        guard isLimited || policy.level != nil else { return verdict }
        for violation in NetworkCheck.violations(of: network, in: store) {
            verdict.add(violation, policy.mode(of: violation.rule, isCallerLimited: isLimited))
        }
        return verdict
    }

    package func verdict(onNew kind: SharedKind, named name: String, labels: [String: String]?) -> Verdict {
        var verdict = ownership(of: "\(kind.rawValue) \(name)", labels, was: nil)
        guard isLimited, verdict.refusals.isEmpty else { return verdict }
        let stack = stackName(in: labels)
        let isolation = IsolationCheck(store: store, known: known, rule: OwnershipRule(stack: stack, in: store))
        let isRevision = kind == .config && labels?[StackLabel.revision] != nil
        if let violation = isolation.violation(ofName: name, isRevision: isRevision) {
            verdict.add(violation, .enforce)
        }
        return verdict
    }

    /// Judges new labels of a secret or config. A caller without a limit may move it to another stack.
    package func verdict(
        onRelabeling kind: SharedKind, named name: String, from old: [String: String]?, to new: [String: String]?
    ) -> Verdict {
        let subject = "\(kind.rawValue) \(name)"
        return isLimited ? ownership(of: subject, new, was: old ?? [:]) : Verdict(subject: subject)
    }

    /// The labels to store for a config. A stack's revision records whether a limited caller wrote it, because
    /// `stack rollback` would otherwise deploy its content with the rights of its caller.
    ///
    /// Its author is the authenticated caller, followed by the name that the client gave. No update changes that.
    package func storedLabels(ofConfig labels: [String: String]?, was old: [String: String]? = nil) -> [String: String]?
    {
        guard var labels, labels[StackLabel.revision] != nil else { return labels }
        if isLimited { labels[DeploymentReview.limitedLabel] = "true" }
        if old?[StackLabel.revision] != nil {
            labels[StackLabel.author] = old?[StackLabel.author]
        } else if let author = principal.author {
            labels[StackLabel.author] = author + (labels[StackLabel.author].map { " (\($0))" } ?? "")
        }
        return labels
    }

    // MARK: The stack label

    private func ownership(of subject: String, _ labels: [String: String]?, was old: [String: String]?) -> Verdict {
        var verdict = Verdict(subject: subject)
        if let violation = old.flatMap(accessViolation) ?? accessViolation(labels) {
            verdict.add(violation, .enforce)
        } else if let old, stackName(in: old) != stackName(in: labels) {
            let mode = policies.policy(of: stackName(in: old)).mode(of: .label, isCallerLimited: isLimited)
            verdict.add(Violation(.label, "changes its stack", "keep the label \(StackLabel.namespace) as it is"), mode)
        }
        return verdict
    }

    private func accessViolation(_ labels: [String: String]?) -> Violation? {
        guard let stacks = principal.stacks, !principal.covers(stack: stackName(in: labels)) else { return nil }
        return Violation(
            .label, "is outside the stacks of \(principal)",
            "its label \(StackLabel.namespace) must be \(stacks.joined(separator: " or "))")
    }
}
