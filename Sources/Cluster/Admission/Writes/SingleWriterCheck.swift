package import Store
package import SwarmCore
package import SwarmModel

/// Refuses a request that shows a second writer for a volume of a service with `volume.single-writer`.
///
/// Where it only warns, the planner and the nodes make the second writer wait.
package struct SingleWriterCheck {
    /// Of a per-slot name, only so many slots are compared.
    private static let maximumSlots: UInt64 = 1000

    struct Version: Hashable {
        let id: ObjectID
        let isStored: Bool
    }

    let store: ObjectStore
    let principal: Principal
    /// False for a return to the version that runs.
    let refuses: Bool
    /// By the version of a service. One that is compared with many others is read once.
    let written: Memo<Version, (mounts: [VolumeMount], index: MountIndex)> = Memo()

    package init(store: ObjectStore, principal: Principal, refuses: Bool) {
        self.store = store
        self.principal = principal
        self.refuses = refuses
    }

    /// Returns warnings. A database's files have one server without the option too.
    package func check(_ service: Service) throws(SwarmError) -> [String] {
        try checkOption(service)
            + SecondServerCheck(store: store, principal: principal, refuses: refuses).check(service)
    }

    private func checkOption(_ service: Service) throws(SwarmError) -> [String] {
        let old: Service? = store.services[service.id]
        let known: [String] = old.flatMap { SingleWriterOption($0.spec) }?.warnings ?? []
        var warnings: [String] = (SingleWriterOption(service.spec)?.warnings ?? []).filter { !known.contains($0) }
        guard service.spec != old?.spec || service.spec.isJob, !store.mutations.contains(.allowsSecondWriter),
            service.spec.writableStorage.contains(where: { $0.kind == .volume })
        else { return warnings }
        for owner in store.volumes.singleWriters.services.compactMap({ store.services[$0] }) {
            guard service.spec.isJob || service.spec.keepsStartingTasks, let volume = contested(of: owner, by: service)
            else { continue }
            let isNew: Bool =
                old.map { !$0.spec.isJob && !$0.spec.keepsStartingTasks || contested(of: owner, by: $0) == nil } ?? true
            warnings.append(try judge(service, writingTo: volume, of: owner, isRefused: isNew))
        }
        guard service.spec.hasSingleWriter else { return warnings }
        for other in store.services.sorted where other.spec.keepsStartingTasks {
            guard let volume = contested(of: service, by: other) else { continue }
            let isNew: Bool = old?.spec.hasSingleWriter != true || old.flatMap { contested(of: $0, by: other) } == nil
            // A job's run ends, so it does not keep the service down.
            warnings.append(try judge(other, writingTo: volume, of: service, isRefused: isNew && !other.spec.isJob))
        }
        return warnings
    }

    /// A volume that both would write to.
    private func contested(of owner: Service, by other: Service) -> String? {
        guard owner.id != other.id, !waits(owner, for: other), !waits(other, for: owner) else { return nil }
        // A sidecar runs exactly when its partner does, whatever that is scaled to now.
        let isOwnSidecar: Bool = other.spec.isSidecar(of: owner.spec)
        let slots: Int = Int(min(max(isOwnSidecar ? 1 : store.replicas(of: other.spec), 1), Self.maximumSlots))
        let owned: MountIndex = mounts(of: owner).index
        for mount in mounts(of: other).mounts {
            for name in (1...(mount.isPerSlot ? slots : 1)).map(mount.name(inSlot:)) {
                guard let own = owned.users(of: name).first?.mount,
                    isOwnSidecar || owner.spec.reservesVolume(ofSlot: own.slot(of: name))
                else { continue }
                let isLocal: Bool = own.isLocal && mount.isLocal && store.volumes[name]?.isShared != true
                if !isLocal || mayShareNode(owner, store.partner(of: other.spec) ?? other) { return name }
            }
        }
        return nil
    }

    private func mounts(of service: Service) -> (mounts: [VolumeMount], index: MountIndex) {
        written.value(for: Version(id: service.id, isStored: store.services[service.id]?.spec == service.spec)) {
            let mounts: [VolumeMount] = VolumeMount.written(by: service)
            return (mounts, MountIndex(mounts, of: service.id))
        }
    }

    /// A renamed service starts only once the old one is gone. Without the option, the old one could not restart.
    private func waits(_ new: Service, for old: Service) -> Bool {
        guard old.spec.hasSingleWriter, store.services.contains(old.id) else { return false }
        var dated: Service = new
        // A service that is being created has no time yet.
        if !store.services.contains(new.id) { dated.createdAt = old.createdAt }
        return OldServiceWait(of: dated, for: old) != nil
    }

    private func mayShareNode(_ first: Service, _ second: Service) -> Bool {
        store.nodes.sorted.contains { node in
            [first, second].allSatisfy { node.satisfies($0.spec.taskTemplate.placement) }
        }
    }

    private func judge(_ writer: Service, writingTo volume: String, of owner: Service, isRefused: Bool)
        throws(SwarmError) -> String
    {
        let fact: String = "\(name(of: owner)) has volume.single-writer"
        guard isRefused, refuses else {
            return "\(name(of: writer)) cannot write to volume \(volume), and its new tasks wait: \(fact)"
        }
        let remedy: String = writer.spec.isSidecar ? "use another volume" : "scale one of the two to 0"
        throw SwarmError(
            .failedPrecondition,
            "\(name(of: writer)) would be a second writer of volume \(volume): \(fact). Make the second mount "
                + "read-only, or \(remedy)")
    }

    private func name(of service: Service) -> String {
        principal.covers(stack: service.spec.labels?[StackLabel.namespace])
            ? "service \(service.spec.name)" : "a service of another stack"
    }
}
