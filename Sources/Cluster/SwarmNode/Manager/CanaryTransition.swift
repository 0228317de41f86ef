import Orchestration
import Store
import SwarmCore
package import SwarmModel

/// What an update does to a service's canary: it starts one, or continues, promotes, restarts or ends the present one.
struct CanaryTransition {
    let old: Service
    let store: ObjectStore
    let time: Timestamp

    /// The service with the new specification and credential.
    func service(with spec: ServiceSpec, registryAuth: String?, action: ServiceAction?) throws(SwarmError) -> Service {
        var service: Service = old
        (service.spec, service.registryAuth) = (spec, registryAuth)
        let keepsVersion: Bool = Self.haveSameContainers(old.spec, spec) && old.spec.hasSameNetworks(as: spec)
        if action != nil {
            guard old.canary != nil, old.stableSpec != nil else { throw Self.nothingToPromote(spec.name) }
            guard keepsVersion else {
                throw SwarmError(
                    .invalidArgument,
                    "cannot promote service \(spec.name) and change its task template at once: send two updates")
            }
        }
        let previous: ServiceSpec? = try RollbackTarget(store: store).previousSpec(of: old, updatedTo: spec)
        service.previousSpec = previous ?? old.previousSpec
        if old.canary != nil, keepsVersion {
            try continueCanary(&service, action)
            return service
        }
        if previous != nil, old.stableSpec == nil {
            // The rollout goes on, and can still return to the version before it.
            if old.updateStatus?.isPaused == true || !old.spec.hasSameTasks(as: spec) { service.updateStatus = nil }
            return service
        }
        (service.canary, service.updateStatus) = (nil, nil)
        let stable: ServiceSpec = old.stableSpec ?? old.spec
        let isNewVersion: Bool = !Self.haveSameContainers(stable, spec)
        // A version that was only a canary is nothing to roll back to.
        if old.stableSpec == nil || !isNewVersion {
            (service.previousSpec, service.previousRegistryAuth) = (old.spec, old.registryAuth)
        }
        guard isNewVersion, canStartCanary(of: spec) else { return service }
        if !changesOnlyTargets(spec, of: stable) { try checkConnections(of: spec, beside: stable) }
        try checkDatabase(of: service)
        try checkStorage(of: spec)
        service.canary = CanaryProgress(at: time)
        service.describeCanary(at: time)
        return service
    }

    /// The previous specification stays the stable version, at the new scale.
    private func continueCanary(_ service: inout Service, _ action: ServiceAction?) throws(SwarmError) {
        let spec: ServiceSpec = service.spec
        if spec.mode != old.spec.mode { service.previousSpec?.takeScale(of: spec) }
        guard old.stableSpec != nil, var canary = old.canary else {
            if old.updateStatus?.isPaused == true { service.updateStatus = nil }
            return
        }
        try checkConnections(of: spec, beside: old.spec)
        if contestedStorage(of: old.spec) == nil { try checkStorage(of: spec) }
        let steps: [CanaryStep] = spec.options.canarySteps
        if steps != old.spec.options.canarySteps { canary.enter(step: 0, at: time) }
        if let action {
            canary.enter(step: action == .promoteAll ? steps.count : min(canary.step + 1, steps.count), at: time)
        }
        service.canary = canary
        service.describeCanary(at: time)
    }

    private func canStartCanary(of spec: ServiceSpec) -> Bool {
        guard !spec.options.canarySteps.isEmpty, !spec.isJob else { return false }
        guard old.stableSpec != nil || spec.isGlobal || old.spec.replicas > 0 && spec.replicas > 0 else { return false }
        // Nothing serves yet, and a canary task would not wait.
        guard VolumeWriters(store).oldService(awaitedBy: old) == nil else { return false }
        // A return to a version that still serves skips the steps.
        var isServing: Bool = false
        store.forEachTask(ofService: old.id) { task in
            if task.desiredState <= .running, task.isCanary != true, task.runsVersion(of: spec) { isServing = true }
        }
        return !isServing
    }

    private func changesOnlyTargets(_ spec: ServiceSpec, of stable: ServiceSpec) -> Bool {
        guard let before = stable.endpointSpec, let after = spec.endpointSpec else { return false }
        return Set(spec.attachments.map(\.target)) == Set(stable.attachments.map(\.target))
            && before.taskCopy.differsOnlyInTargets(from: after.taskCopy)
    }

    /// Both versions are behind the same virtual IPs and published ports.
    private func checkConnections(of spec: ServiceSpec, beside stable: ServiceSpec) throws(SwarmError) {
        func ports(_ spec: ServiceSpec) -> Set<[String]> {
            Set(
                (spec.endpointSpec?.ports ?? []).map {
                    [$0.effectiveProtocol, "\($0.targetPort ?? 0)", "\($0.publishedPort ?? 0)", "\($0.isHostMode)"]
                })
        }
        let hasSameNetworks: Bool = Set(spec.attachments.map(\.target)) == Set(stable.attachments.map(\.target))
        if hasSameNetworks && ports(spec) == ports(stable) && spec.isVirtualIP == stable.isVirtualIP { return }
        let remedy: String =
            old.stableSpec == nil ? "Change them in an update of their own" : "Promote or roll back the canary first"
        throw SwarmError(
            .invalidArgument,
            "cannot change the \(hasSameNetworks ? "ports or endpoint mode" : "networks") of service \(spec.name) "
                + "together with a canary: both versions share them. \(remedy)")
    }

    /// No update order lets two versions share a database's files. A cache's canary does without the unnamed volume.
    private func checkDatabase(of service: Service) throws(SwarmError) {
        guard let place = DatabaseHandover(to: service, in: store).place,
            !place.isUnnamed || place.database?.isCache != true
        else { return }
        throw SwarmError(
            .invalidArgument,
            "cannot start a canary of service \(service.spec.name): both versions would open the files in "
                + "\(place.subject), and \(DatabaseUse.rule). Remove \(ServiceOptionTable.prefix)canary.steps")
    }

    /// A canary runs beside the stable task of its slot. Storage that had one writer would get two.
    private func checkStorage(of spec: ServiceSpec) throws(SwarmError) {
        guard let storage = contestedStorage(of: spec) else { return }
        let prefix: String = ServiceOptionTable.prefix
        let cause: String =
            switch storage.access {
            case _ where storage.kind == .persistedFile: "\(prefix)persist.file"
            case .perNode where spec.options.placementSticky: "\(prefix)placement.sticky"
            case .perNode: "one task on each node"
            case .perSlot: "a name for each slot"
            case .single, .shared: "one replica"
            }
        let isRunning: Bool = old.stableSpec != nil
        throw SwarmError(
            .invalidArgument,
            "cannot \(isRunning ? "continue the" : "start a") canary of service \(spec.name): both versions would "
                + "write to \(storage.source), which has one writer with \(cause). "
                + (isRunning ? "Finish or roll back" : "Remove") + " \(prefix)canary.steps, or set the update order to "
                + "start-first if two tasks may share it")
    }

    private func contestedStorage(of spec: ServiceSpec) -> WritableStorage? {
        guard spec.isGlobal || spec.replicas > 0 else { return nil }
        if let own = spec.exclusiveStorage.first { return own }
        // The stable version follows the new count, also if only the new version can do without its storage.
        guard max(spec.replicas, spec.options.autoscaleMax ?? 1) > 1 else { return nil }
        let kept: StorageIndex<WritableStorage> = StorageIndex(spec.writableStorage)
        return (old.stableSpec ?? old.spec).exclusiveStorage.first { held in
            held.access == .single && !kept.overlaps(held, ofSameService: true)
        }
    }

    /// Whether the specifications differ at most in where tasks run and how they are connected.
    private static func haveSameContainers(_ first: ServiceSpec, _ second: ServiceSpec) -> Bool {
        var template: TaskSpec = first.taskTemplate
        (template.placement, template.networks) = (second.taskTemplate.placement, second.taskTemplate.networks)
        return template.meansSame(as: second.taskTemplate) && !first.options.needsNewTasks(for: second.options)
    }

    static func nothingToPromote(_ name: String) -> SwarmError {
        SwarmError(
            .failedPrecondition,
            "service \(name) has no canary to promote. A canary starts when the task template of a service with the "
                + "label \(ServiceOptionTable.prefix)canary.steps changes")
    }
}

extension ServiceAction {
    package static let label: String = ServiceOptionTable.prefix + "do"
}

extension ServiceSpec {
    /// Removes the label `do`, and returns its action. A value that an earlier release stored is no action.
    mutating func takeAction(stored: ServiceSpec?) -> ServiceAction? {
        guard let action = options.action, stored?.labels?[ServiceAction.label] != action.rawValue else { return nil }
        labels?[ServiceAction.label] = nil
        return action
    }
}
