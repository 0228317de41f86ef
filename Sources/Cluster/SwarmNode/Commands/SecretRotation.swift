import Admission
package import Store
import SwarmCore
package import SwarmModel

/// Replaces a secret's value and marks its services' tasks as outdated, in one transaction.
///
/// No name, ID or spec changes, and the store keeps no old value. So no rollback has one to restore.
package struct SecretRotation {
    static let maximumRetiredValues: Int = 1000
    /// Of the objects that one rotation writes. The log entry must fit a frame of the peer protocol.
    private static let maximumBytes: Int = 16 << 20

    private let secret: Secret
    private let store: ObjectStore
    /// The stored secret, and the other versions that its stack's deployments have made of it.
    private let versions: [Secret]

    package init(of secret: Secret, in store: ObjectStore) {
        (self.secret, self.store) = (secret, store)
        let isInStack: Bool = secret.spec.labels?[StackLabel.namespace] != nil
        let ids: [ObjectID] = isInStack ? store.lookups.catalog.versions(of: secret) : [secret.id]
        versions = ids.compactMap { store.secrets[$0] }
    }

    package static func command(for secret: Secret, data: String) -> LeaderCommand {
        let spec: SecretSpec = SecretSpec(name: secret.spec.name, labels: SecretSpec.rotationLabels, data: data)
        return .rotateSecret(secret.id, version: secret.version.index, spec)
    }

    /// What a new version inherits. All versions have the same list.
    var retiredValues: [String]? { versions.compactMap(\.retiredValues).first }

    package func users(shownTo principal: Principal) -> [SecretUser] {
        let ids: Set<ObjectID> = Set(versions.map(\.id))
        return services(using: ids).filter { principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }
            .sorted { $0.spec.name < $1.spec.name }
            .map { service in
                let old: [SwarmTask] = liveTasks(of: service).filter {
                    $0.secretGeneration != service.secretGeneration && $0.spec.usesSecret(among: ids)
                }
                var user: SecretUser = SecretUser(id: service.id, name: service.spec.name)
                user.outdatedTasks = old.filter { $0.desiredState <= .running }.map(\.displayName).sorted()
                user.stoppingTasks = old.filter { $0.desiredState > .running }.map(\.displayName).sorted()
                return user
            }
    }

    /// With the value that the secret has already, it only resumes updates that have left outdated tasks.
    func actions(setting encoded: String, as principal: Principal) throws(SwarmError) -> [StoreAction] {
        let users: [Service] = services(using: Set(versions.map(\.id)))
        try authorize(principal, toChange: users)
        try SecretSpec(name: secret.spec.name, data: encoded).validate()
        let replaced: Set<ObjectID> = Set(versions.filter { $0.spec.data != encoded }.map(\.id))
        let affected: Set<ObjectID> = Set(services(using: replaced).map(\.id))
        let secrets: [Secret] = versions(holding: encoded)
        for user in users { try SecretVariableCheck.check(user.spec) { id in secrets.first { $0.id == id } } }
        // A job's next task gets the new value by itself.
        let services: [Service] = users.filter { !$0.spec.isJob }.compactMap {
            updated($0, hasNewValue: affected.contains($0.id))
        }
        try checkLimits(secrets, services)
        try FileShareCheck(store: store, principal: principal).check(secrets.map { .update(.secret($0)) })
        return secrets.map { .update(.secret($0)) } + services.map { .update(.service($0)) }
    }

    private func versions(holding data: String) -> [Secret] {
        var seen: Set<String> = [Secret.fingerprint(of: data)]
        let replaced: [String] = versions.compactMap(\.spec.data).map(Secret.fingerprint)
        var retired: [String] = ((retiredValues ?? []) + replaced).filter { seen.insert($0).inserted }
        // The oldest stay, because a file that nobody updates has one of those.
        while retired.count > Self.maximumRetiredValues { retired.remove(at: Self.maximumRetiredValues / 2) }
        return versions.map { version in
            var version: Secret = version
            (version.spec.data, version.retiredValues) = (data, retired)
            return version
        }
    }

    /// Nil if the service needs no change.
    private func updated(_ old: Service, hasNewValue: Bool) -> Service? {
        let tasks: [SwarmTask] = liveTasks(of: old).filter { $0.desiredState <= .running }
        let isLeftOver: Bool =
            old.updateStatus?.isPaused == true && tasks.contains { $0.secretGeneration != old.secretGeneration }
        guard hasNewValue || isLeftOver else { return nil }
        var service: Service = old
        if hasNewValue { service.secretGeneration = (old.secretGeneration ?? 0) + 1 }
        // A new version's rollout keeps its failure action, and stays paused if it has failed.
        let isRollingOut: Bool =
            old.stableSpec != nil || old.updateStatus?.isInProgress == true && old.isRotationUpdate != true
            || tasks.contains { $0.quarantine == nil && !$0.runsVersion(of: old.spec) }
        if !isRollingOut { (service.updateStatus, service.isRotationUpdate) = (nil, true) }
        return service
    }

    /// A secret can be a script or a configuration, so changing it takes the right to deploy each of its services.
    private func authorize(_ principal: Principal, toChange users: [Service]) throws(SwarmError) {
        let check: AdmissionCheck = AdmissionCheck(store: store, principal: principal)
        try check.requireAccess(to: "secret \(secret.spec.name)", labels: secret.spec.labels)
        guard principal.role < .admin || principal.stacks != nil else { return }
        let refusal: String = "only an admin can rotate secret \(secret.spec.name), because "
        guard users.allSatisfy({ principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }) else {
            throw SwarmError(.permissionDenied, refusal + "a service outside your stacks uses it")
        }
        for user in users {
            // An unchanged spec would pass as a scale-down.
            var forced: Service = user
            forced.spec.taskTemplate.forceUpdate = (user.spec.taskTemplate.forceUpdate ?? 0) &+ 1
            guard let error = check.verdict(on: forced, replacing: user).error else { continue }
            throw SwarmError(.permissionDenied, refusal + "you cannot update a service that uses it: \(error.message)")
        }
    }

    private func checkLimits(_ secrets: [Secret], _ services: [Service]) throws(SwarmError) {
        let subject: String = "secret \(secret.spec.name)"
        var after = store.usage
        for new in secrets { after.replaceFile(store.object(.secret, new.id), with: .secret(new)) }
        try SwarmLimit.fileBytes.check(after.fileBytes, was: store.usage.fileBytes, for: subject)
        guard SwarmLimit.size(of: secrets) + SwarmLimit.size(of: services) > Self.maximumBytes else { return }
        throw SwarmError(
            .invalidArgument,
            "cannot rotate \(subject): its versions and its \(services.count) services exceed "
                + "\(Self.maximumBytes >> 20) MiB. Move some of the services to another secret")
    }

    private func services(using ids: Set<ObjectID>) -> [Service] {
        store.services.sorted.filter { service in
            service.spec.taskTemplate.usesSecret(among: ids)
                || liveTasks(of: service).contains { $0.spec.usesSecret(among: ids) }
        }
    }

    private func liveTasks(of service: Service) -> [SwarmTask] {
        store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
    }
}

extension Secret {
    /// Whether a rotation has replaced this value, which is in base 64.
    package func hasRetired(_ data: String?) -> Bool {
        guard let data, let retiredValues else { return false }
        return retiredValues.contains(Self.fingerprint(of: data))
    }

    /// Stops a client that knows nothing of rotations from deploying a stack's old file.
    func refuseRetired(_ data: String?) throws(SwarmError) {
        guard hasRetired(data) else { return }
        throw SwarmError(
            .invalidArgument,
            "a rotation has replaced this value of secret \(baseName). Use the current value, or restore this one with "
                + "`swarmctl secret rotate`")
    }

    /// It is no password hash, and is stored only where the current value is.
    fileprivate static func fingerprint(of data: String) -> String {
        String(Packed.digest(of: Array(data.utf8)[...]), radix: 36)
    }
}

extension SecretSpec {
    /// They make an update a rotation, and are not stored.
    fileprivate static let rotationLabels: [String: String] = [ServiceAction.label: "rotate"]

    var isRotation: Bool { data != nil && labels == Self.rotationLabels }
}

extension TaskSpec {
    fileprivate func usesSecret(among ids: Set<ObjectID>) -> Bool {
        containerSpec?.secrets?.contains { ids.contains($0.secretID) } == true
    }
}
