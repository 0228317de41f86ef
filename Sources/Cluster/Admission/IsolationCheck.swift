import Store
import SwarmCore
import SwarmModel

/// Keeps the objects of one stack from using or imitating those of another.
struct IsolationCheck {
    /// Stands for the part of a name that differs from task to task. No real name contains it.
    private static let wildcard = "#"

    let store: ObjectStore
    let known: KnownStacks
    let rule: OwnershipRule

    private var stack: String? { rule.stack }

    func violations(of spec: ServiceSpec) -> [Violation] {
        let container = spec.taskTemplate.containerSpec ?? ContainerSpec()
        var found = labels(of: container) + spec.allAttachments.flatMap { violations(of: $0, in: spec) }
        // The ID decides what a task gets. The name beside it is only the client's claim.
        for reference in container.secrets ?? [] {
            guard let secret = store.secrets[reference.secretID]?.spec else { continue }
            // A stored source has all the variables of its stack, so no pattern in a policy shares it.
            // The same holds for the persisted file of a removed service.
            let isPrivate = [StackLabel.source, PersistOption.serviceLabel].contains { secret.labels?[$0] != nil }
            if !isPrivate, mayUse(.secret, secret.name, secret.labels) { continue }
            var violation: Violation = rule.refusal(.secret, reference.secretName)
            if isPrivate { violation.remedy = "use another secret" }
            found.append(violation)
        }
        for reference in container.configs ?? [] {
            guard let config = store.configs[reference.configID]?.spec, !mayUse(.config, config.name, config.labels)
            else { continue }
            found.append(rule.refusal(.config, reference.configName))
        }
        return found + (container.mounts ?? []).compactMap { violation(ofVolume: $0, in: spec) }
    }

    /// Checks the name of a new object. Names are unique in the swarm, and DNS and `allow.from` trust them.
    func violation(ofName name: String, isRevision: Bool = false) -> Violation? {
        guard let stack, !(isRevision && name.hasPrefix(stack + ".revision-")) else { return nil }
        guard name.hasPrefix(stack + "_") else {
            return Violation(.name, "has a name outside its stack", "begin the name with \(stack)_")
        }
        return isReserved(name) ? Violation(.name, "has a name that another stack reserves", "rename it") : nil
    }

    private func labels(of container: ContainerSpec) -> [Violation] {
        let volumes = (container.mounts ?? []).map { $0.volumeOptions?.labels }
        var found: [Violation] = []
        if ([container.labels] + volumes).contains(where: { stackName(in: $0) ?? stack != stack }) {
            found.append(
                Violation(
                    .label, "gives its containers or volumes another stack's label",
                    "remove \(StackLabel.namespace) from their labels"))
        }
        for key in (container.labels ?? [:]).keys.sorted()
        where key.hasPrefix("com.docker.swarm.") || key.hasPrefix(ServiceOptionTable.prefix) {
            found.append(Violation(.label, "sets the container label \(quoted(key)), which swarmd owns", "remove it"))
        }
        return found
    }

    // MARK: Networks

    func violation(ofJoining network: NetworkSpec) -> Violation? {
        let isOwn = stackName(in: network.labels) == stack
        if isOwn && network.isOverlay || rule.allows(.network, network.name, heldBy: .other) { return nil }
        guard isOwn else { return rule.refusal(.network, network.name) }
        let problem = "joins the \(network.driverName) network \(quoted(network.name))"
        return Violation(.networkDriver, problem, rule.remedy(.network, network.name))
    }

    private func violations(of attachment: NetworkAttachmentConfig, in spec: ServiceSpec) -> [Violation] {
        guard let network = store.networks[attachment.target ?? ""]?.spec else { return [] }
        if network.isOverlay, stackName(in: network.labels) == stack { return [] }
        if let violation = violation(ofJoining: network) { return [violation] }
        // A task's host name is a DNS record on each of its networks, too.
        let hostname = spec.taskTemplate.containerSpec?.hostname.map { [Self.expanded($0, for: spec)] } ?? []
        return ((attachment.aliases ?? []) + hostname).filter { mayShadow($0, spec) }.map { name in
            Violation(
                .alias, "answers to \(quoted(name)) on the shared network \(quoted(network.name))",
                "remove the alias or host name" + (stack.map { ", or begin it with \($0)_" } ?? ""))
        }
    }

    /// Whether others on a shared network could look up this name and mean something else.
    private func mayShadow(_ name: String, _ spec: ServiceSpec) -> Bool {
        let marks = stack != nil && isOwnName(name) ? "-_#." : "-_#"
        guard name.isAlphanumeric(or: marks) else { return true }
        if let other = store.services.named(name), stackName(in: other.spec.labels) != stack { return true }
        return !isOwnName(name) && known.containsOwner(of: name, longerThan: 0)
    }

    // MARK: Volumes

    private func violation(ofVolume mount: Mount, in spec: ServiceSpec) -> Violation? {
        guard ["", "volume"].contains(mount.type ?? ""), let source = mount.source, !source.isEmpty else { return nil }
        let name = Self.expanded(source.replacing("{{.Node.Hostname}}", with: Self.wildcard), for: spec)
        guard !name.contains("{{") else {
            return Violation(
                .ownership, "names volume \(quoted(source)) with a template that could produce any name",
                "use only .Service.Name, .Service.ID, .Task.Slot, .Task.ID, .Task.Name, .Node.ID and .Node.Hostname")
        }
        let isOwn: Bool = isOwnName(name) && !hasOtherStacksData(name, for: spec)
        guard !rule.allows(.volume, name, heldBy: isOwn ? .own : .other) else { return nil }
        var violation = rule.refusal(.volume, source)
        // A pattern for a name that differs from task to task would match other volumes too.
        let grant: PolicyRemedy? = .sharing(SharedKind.volume.rawValue, name, with: stack)
        let prefix: String? = stack.flatMap { name.hasPrefix($0 + "_") ? nil : $0 + "_" }
        violation.remedy = grant.advice(after: prefix.map { "begin its name with \($0)" } ?? "use another name")
        return violation
    }

    /// `a_b_data` may be the name of stack `a` or `a_b`, and the data outlives its stack. Its node would refuse the
    /// task, but the service's backups and verifications need none. A stored service keeps what it mounts.
    private func hasOtherStacksData(_ name: String, for spec: ServiceSpec) -> Bool {
        guard let stack, let record = store.volumes[name.replacing(Self.wildcard, with: "1")], record.hasData,
            let owner = record.stack, owner != stack, name.hasPrefix(owner + "_")
        else { return false }
        let stored: ObjectID? = store.services.named(spec.name)?.id
        return !store.volumes.users(of: record.name).contains { $0.service == stored }
    }

    /// Replaces the placeholders whose values the client cannot choose. Any other template stays as it is.
    private static func expanded(_ text: String, for spec: ServiceSpec) -> String {
        guard text.contains("{{") else { return text }
        var result = text
        let values = [
            (".Service.Name", spec.name), (".Task.Name", "\(spec.name).\(wildcard)"), (".Service.ID", wildcard),
            (".Task.Slot", wildcard), (".Task.ID", wildcard), (".Node.ID", wildcard),
        ]
        for (field, value) in values {
            result = result.replacing("{{\(field)}}", with: value).replacing("{{ \(field) }}", with: value)
        }
        return result
    }

    // MARK: Owners

    private func mayUse(_ kind: SharedKind, _ name: String, _ labels: [String: String]?) -> Bool {
        rule.allows(kind, name, heldBy: rule.holder(among: [stackName(in: labels)]))
    }

    private func isOwnName(_ name: String) -> Bool {
        (stack.map { name.hasPrefix($0 + "_") } ?? true) && !isReserved(name)
    }

    /// A name belongs to the longest stack that it begins with: `a_b_db` is not stack `a`'s once `a_b` exists.
    private func isReserved(_ name: String) -> Bool {
        known.containsOwner(of: name, longerThan: stack?.utf8.count ?? 0)
    }
}
