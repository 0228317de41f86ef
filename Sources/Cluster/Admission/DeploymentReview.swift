package import Store
import SwarmCore
package import SwarmModel

extension DeploymentReview {
    /// What the leader would decide about each object, and about each stack's quota. Nothing is changed.
    ///
    /// Requests may arrive in any order, so what one service frees of a quota does not count for another.
    package func verdicts(in store: ObjectStore, for principal: Principal) -> [Verdict] {
        let check = AdmissionCheck(store: store, principal: principal)
        var (verdicts, created): ([Verdict], [StoreObject]) = ([], [])
        let added = (networks ?? []).filter { store.networks.named($0.name) == nil }
        for stack in principal.stacks ?? [] {
            var verdict = Verdict(subject: "stack \(stack)")
            let own = added.filter { stackName(in: $0.labels) == stack }
            verdict.refusals = check.pools(of: stack)?.violations(ofNew: own) ?? []
            if !verdict.refusals.isEmpty { verdicts.append(verdict) }
        }
        for spec in added {
            verdicts.append(check.verdictWithoutUsage(onNew: spec))
            created.append(.network(Network(id: "new " + spec.name, spec: spec)))
        }
        func review(_ kind: SharedKind, _ name: String, _ labels: [String: String]?, old: [String: String]?) {
            verdicts.append(
                old.map { check.verdict(onRelabeling: kind, named: name, from: $0, to: labels) }
                    ?? check.verdict(onNew: kind, named: name, labels: labels))
        }
        for spec in secrets ?? [] {
            let old = store.secrets.named(spec.name)
            review(.secret, spec.name, spec.labels, old: old.map { $0.spec.labels ?? [:] })
            created.append(.secret(Secret(id: "new " + spec.name, spec: spec)))
        }
        for spec in configs ?? [] {
            let old = store.configs.named(spec.name)
            review(.config, spec.name, spec.labels, old: old.map { $0.spec.labels ?? [:] })
            created.append(.config(Config(id: "new " + spec.name, spec: spec)))
        }
        var after = store
        _ = after.apply(Transaction(actions: created.map { .create($0) }, time: .zero), at: store.index + 1)
        if principal.stacks != nil {
            let absent: [StoreAction] = standIns(forWhatIsAbsentIn: after).map { .create($0) }
            _ = after.apply(Transaction(actions: absent, time: .zero), at: after.index + 1)
        }
        return verdicts + serviceVerdicts(in: after, for: principal)
    }

    /// An absent object counts as another stack's, so that a limited caller cannot tell the two apart.
    private func standIns(forWhatIsAbsentIn store: ObjectStore) -> [StoreObject] {
        let containers: [ContainerSpec] = (services ?? []).compactMap(\.taskTemplate.containerSpec)
        let secrets: [String] = containers.flatMap { $0.secrets ?? [] }.map(\.secretName)
        let configs: [String] = containers.flatMap { $0.configs ?? [] }.map(\.configName)
        let networks: [String] = (services ?? []).flatMap(\.allAttachments).compactMap(\.target)
            .filter { !["host", "bridge", "none", "default"].contains($0) && store.networks[$0] == nil }
        var objects: [StoreObject] = []
        for name in secrets.withoutRepeats(by: { $0.lowercased() }) where store.secrets.named(name) == nil {
            objects.append(.secret(Secret(id: "absent secret " + name, spec: SecretSpec(name: name))))
        }
        for name in configs.withoutRepeats(by: { $0.lowercased() }) where store.configs.named(name) == nil {
            objects.append(.config(Config(id: "absent config " + name, spec: ConfigSpec(name: name))))
        }
        for name in networks.withoutRepeats(by: { $0.lowercased() }) where store.networks.named(name) == nil {
            objects.append(.network(Network(id: "absent network " + name, spec: NetworkSpec(name: name))))
        }
        return objects
    }

    private func serviceVerdicts(in store: ObjectStore, for principal: Principal) -> [Verdict] {
        let check = AdmissionCheck(store: store, principal: principal)
        let changes = (services ?? []).map { asked in
            let old = store.services.named(asked.name)
            var new = old ?? Service(id: "new " + asked.name)
            (new.spec, new.previousSpec, new.updateStatus) = (Self.resolved(asked, in: store), old?.spec, nil)
            let isOwn: Bool = principal.covers(stack: stackName(in: asked.labels))
            let returning = old.flatMap { ReturnToRunningTasks(from: $0, to: new, isRollback: false, in: store) }
            return (old: old, new: new, returning: isOwn ? returning : nil)
        }
        var verdicts = changes.map { change in
            var verdict: Verdict = check.verdictWithoutUsage(on: change.new.spec, replacing: change.old?.spec)
            if change.returning != nil { verdict = verdict.asWarnings }
            guard verdict.refusals.isEmpty else { return verdict }
            verdict.refusals =
                EntryCheck(store: store, principal: principal)
                .verdict(on: change.new, replacing: change.old, isReturning: change.returning != nil).refusals
            return verdict
        }
        // A partner multiplies the sidecars of the same deployment.
        var withSidecars = StoreDraft(store, maximumActions: .max)
        for change in changes where change.new.spec.isSidecar { withSidecars.put(.service(change.new)) }
        let byStack = Dictionary(grouping: changes.filter { $0.returning?.needsRoom != false }) {
            stackName(in: $0.new.spec.labels)
        }
        for (stack, changes) in byStack.sorted(by: { $0.key ?? "" < $1.key ?? "" }) where principal.covers(stack: stack)
        {
            let policy = PolicySet(store).policy(of: stack)
            var verdict = Verdict(subject: stack.map { "stack \($0)" } ?? "the deployment")
            for resource in QuotaResource.allCases {
                guard let quota = resource.quota(in: policy) else { continue }
                let growths = changes.map {
                    resource.growth(from: $0.old, to: $0.new, in: $0.new.spec.isSidecar ? store : withSidecars.store)
                }
                let usage = growths.reduce(resource.usage(ofStack: stack, in: store)) { $0.saturatingAdd($1) }
                guard usage > quota, growths.contains(where: { $0 > 0 }) else { continue }
                verdict.add(resource.excess(usage: usage, quota: quota), .enforce)
            }
            verdict.refusals += check.pools(of: stack)?.violations(of: changes.map { ($0.old, $0.new) }) ?? []
            verdicts.append(verdict)
        }
        return verdicts
    }

    /// Replaces names with IDs, as the client and the leader will. Of two objects with one name, the new one counts.
    private static func resolved(_ asked: ServiceSpec, in store: ObjectStore) -> ServiceSpec {
        func resolved(_ attachments: [NetworkAttachmentConfig]?) -> [NetworkAttachmentConfig]? {
            attachments?.map { attachment in
                var (attachment, target) = (attachment, attachment.target ?? "")
                attachment.target = (store.networks[target] ?? store.networks.named(target))?.id ?? target
                return attachment
            }
        }
        var spec = asked
        spec.writeOutTaskDefaults()
        let container = asked.taskTemplate.containerSpec
        (spec.networks, spec.taskTemplate.networks) = (resolved(asked.networks), resolved(asked.taskTemplate.networks))
        spec.taskTemplate.containerSpec?.secrets = container?.secrets?.map { reference in
            var reference = reference
            reference.secretID = store.secrets.named(reference.secretName)?.id ?? reference.secretID
            return reference
        }
        spec.taskTemplate.containerSpec?.configs = container?.configs?.map { reference in
            var reference = reference
            reference.configID = store.configs.named(reference.configName)?.id ?? reference.configID
            return reference
        }
        return spec
    }
}
