import Store
import SwarmCore
import SwarmModel

/// Refuses a request that gives a database server several tasks on the same files.
///
/// A server of another service only causes a warning, because the later task waits for it.
struct SecondServerCheck {
    let store: ObjectStore
    let principal: Principal
    /// False for a return to the version that runs.
    let refuses: Bool

    /// Returns warnings.
    func check(_ service: Service) throws(SwarmError) -> [String] {
        let spec: ServiceSpec = service.spec
        let old: Service? = store.services[service.id]
        if refuses, let old { try requireOneSlot(of: service, was: old) }
        guard spec != old?.spec, spec.keepsStartingTasks || spec.isOneOff, !spec.writableStorage.isEmpty,
            !store.mutations.contains(.allowsSecondWriter)
        else { return [] }
        if refuses, !spec.isJob, !spec.isGlobal, !spec.isSidecar, old?.spec.settingForSeveralTasks == nil,
            let setting = spec.settingForSeveralTasks, let conflict = conflictBetweenSlots(of: service)
        {
            throw SwarmError(
                .failedPrecondition,
                "service \(spec.name) cannot have \(setting): all its tasks would be servers for \(conflict.subject), "
                    + "and \(DatabaseUse.rule). Run one task, or put {{.Task.Slot}} into the "
                    + "\(conflict.place.volume == nil ? "path" : "volume's name") to give each member its own files")
        }
        guard spec.awaitedServices.isEmpty,
            old?.spec.taskTemplate.meansSame(as: spec.taskTemplate) != true || old?.spec.replicas == 0
        else { return [] }
        return warning(about: service).map { [$0] } ?? []
    }

    /// A further slot would start an empty database on its own unnamed volume, behind the same address.
    private func requireOneSlot(of service: Service, was old: Service) throws(SwarmError) {
        guard old.spec.settingForSeveralTasks == nil, service.spec.settingForSpreading == nil,
            let setting = service.spec.settingForSeveralTasks,
            let own = store.volumes.slots.names(of: service.id).compactMap({ store.volumes[$0] })
                .filter({ $0.slot?.namedVolume == nil && $0.database?.isCache == false }).compactMap(\.slot).onlySlot
        else { return }
        throw SwarmError(
            .failedPrecondition,
            "service \(service.spec.name) cannot have \(setting): its further tasks would start without the database "
                + "at \(own.path). Run one task, or set the option volume.per-node if they are to be separate members")
    }

    private func conflictBetweenSlots(of service: Service) -> DatabaseUse.Conflict? {
        let earlier: [DatabaseUse] = store.tasks(ofService: service.id).filter { $0.status.mounts != nil }
            .map(DatabaseUse.init)
        let hasRun: Bool =
            !earlier.isEmpty || store.services[service.id]?.spec.replicas ?? 0 > 0
            || store.home(of: service, slot: 1) != nil
        let uses: [DatabaseUse] = [1, 2].map { slot in
            var use = DatabaseUse(SwarmTask(sampleOf: service, slot: slot))
            for known in earlier { use.learn(from: known) }
            use.places = use.places.compactMap { asked in
                var place: DatabasePlace = asked
                let record: TrackedVolume? = place.volume.flatMap { store.volumes[$0] }
                place.files = place.files ?? record?.database
                if record?.isShared == true { place.reach = .allNodes }
                // Such replicas get a copy each, or find their nodes' own folders.
                let hasOwnCopy: Bool =
                    service.spec.settingForSpreading != nil
                    || !hasRun && record == nil
                    || place.volume != nil && service.volumeSharing == .never
                return hasOwnCopy && place.reach != .allNodes ? nil : place
            }
            return use
        }
        return uses[0].conflict(with: uses[1]) { place in
            // The server may be another service that is scaled to 0 now.
            store.hasServer(at: place, besides: service.id)
                || place.volume.map(store.volumes.users)?.contains { $0.service != service.id } == true
        }
    }

    private func warning(about service: Service) -> String? {
        guard !store.databases.isEmpty else { return nil }
        let use = DatabaseUse(SwarmTask(sampleOf: service, slot: 1))
        for other in store.databaseTasks(overlapping: use.places, withLocal: true) {
            guard other.serviceID != service.id, other.desiredState == .running, other.status.state >= .starting,
                let theirs = store.databases[other.id]
            else { continue }
            let mayShareNode: Bool =
                store.nodes[other.nodeID ?? ""]?.satisfies(service.spec.taskTemplate.placement) == true
            let found: DatabaseUse.Conflict? = use.conflict(with: theirs, acrossNodes: !mayShareNode) { place in
                store.hasServer(at: place, besides: service.id)
            }
            guard let found else { continue }
            let isVisible: Bool = principal.covers(stack: other.serviceLabels?[StackLabel.namespace])
            let rival: String = isVisible ? "task \(other.displayName)" : "a task of another stack"
            return "service \(service.spec.name) waits for \(found.wait(for: rival)). \(DatabaseUse.remedy)"
        }
        return nil
    }
}

extension [SlotMount] {
    /// A cluster that was scaled to 0 still has the volumes of several slots.
    fileprivate var onlySlot: SlotMount? { Set(map(\.slot)).count == 1 ? first : nil }
}
