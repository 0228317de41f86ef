import HashTreeCollections
package import SwarmModel

/// Finds the sidecars of a service or a task.
struct SidecarIndex: Sendable {
    /// By each name that their `sidecar.of` can mean.
    var services: MultiIndex = MultiIndex()
    /// By the partner's task.
    var tasks: MultiIndex = MultiIndex()

    var isEmpty: Bool { services.keys.isEmpty }

    mutating func replace(_ old: Service?, with new: Service?) {
        if let old { for name in old.spec.partnerNames { services.remove(old.id, under: name) } }
        if let new { for name in new.spec.partnerNames { services.insert(new.id, under: name) } }
    }
}

extension ObjectStore {
    /// Nil for a service that is no sidecar, or whose stack has no such service.
    package func partner(of sidecar: ServiceSpec) -> Service? {
        sidecar.partnerNames.compactMap(services.named).first { sidecar.isSidecar(of: $0.spec) }
    }

    /// In the order of their IDs. The service need not be stored yet.
    package func sidecars(of service: Service) -> [Service] {
        guard !sidecarIndex.isEmpty else { return [] }
        let name: String = service.spec.name.lowercased()
        return sidecarIndex.services[name].compactMap { services[$0] }.filter {
            $0.spec.isSidecar(of: service.spec)
                && ($0.spec.partnerNames.first == name || partner(of: $0.spec)?.id ?? service.id == service.id)
        }
    }

    /// Whatever their state.
    package func sidecars(ofTask id: ObjectID) -> [SwarmTask] { sidecarIndex.tasks[id].compactMap { tasks[$0] } }

    /// For a new task of the service.
    package func sidecarNeeds(of service: Service) -> [SidecarNeed]? {
        let needs: [SidecarNeed] = sidecars(of: service).map(SidecarNeed.init)
        return needs.isEmpty ? nil : needs
    }

    /// The volumes that the service's tasks claim for their sidecars, so that those move and wait with them.
    package func sidecarMounts(of service: Service) -> [VolumeMount] {
        sidecars(of: service).flatMap { sidecar in
            volumes.mounts(of: sidecar.id).compactMap { $0.held(by: service, for: sidecar.id) }
        }
    }

    /// After a service has been written or removed. It may be a sidecar, a partner, or have a partner's other name.
    mutating func indexSidecarMounts(around spec: ServiceSpec) {
        guard spec.isSidecar || !sidecarIndex.isEmpty else { return }
        let others: [ServiceSpec] = sidecarIndex.services[spec.name.lowercased()].compactMap { services[$0]?.spec }
        for partner in Set(([spec] + others).flatMap(\.partnerNames)).sorted().compactMap(services.named) {
            let old: [VolumeMount] = volumes.mounts(of: partner.id)
            let new: [VolumeMount] = old.filter { $0.sidecar == nil } + sidecarMounts(of: partner)
            guard new != old else { continue }
            for id in volumes.replace(mountsOf: partner.id, with: new) + [partner.id] { noteChange(of: id, at: index) }
        }
    }

    /// The replicas of a service, which for a sidecar follow from its partner.
    package func replicas(of spec: ServiceSpec) -> UInt64 {
        guard spec.isSidecar else { return spec.replicas }
        guard !spec.isStoppedSidecar, let partner = partner(of: spec) else { return 0 }
        var (wanted, finished): (Set<String>, Set<String>) = ([], [])
        forEachTask(ofService: partner.id) { task in
            if task.desiredState <= .complete, !task.status.state.isTerminal { wanted.insert(task.displayName) }
            if task.status.state == .complete, task.spec.restartCondition != "any" { finished.insert(task.displayName) }
        }
        guard partner.spec.mode.replicated != nil else { return UInt64(wanted.count) }
        return partner.spec.replicas - min(partner.spec.replicas, UInt64(finished.subtracting(wanted).count))
    }

    /// The services whose plans depend on this object, because they share tasks' namespaces with it.
    func companions(of object: StoreObject?) -> [ObjectID] {
        let names: [String] =
            switch object {
            case .service(let service): service.spec.partnerNames + [service.spec.name.lowercased()]
            case .task(let task): [(task.partnerID.map { tasks[$0]?.serviceName } ?? task.serviceName) ?? ""]
            default: []
            }
        return names.flatMap { name -> [ObjectID] in
            let sidecars: [ObjectID] = sidecarIndex.services[name.lowercased()]
            return sidecars.isEmpty ? [] : sidecars + [services.named(name)?.id].compactMap(\.self)
        }
    }
}
