import SwarmCore
package import SwarmModel

/// Finds the storage for which a task has to stop before its successor starts, whatever order its service asks for.
///
/// That is a database's files, and any storage of a cluster's member.
package struct DatabaseHandover {
    private let service: Service
    private let store: ObjectStore

    package init(to service: Service, in store: ObjectStore) {
        self.service = service
        self.store = store
    }

    /// The first such place among all tasks of the service.
    package var place: DatabasePlace? {
        let tasks: [SwarmTask] = store.tasks(ofService: service.id).filter { !$0.status.state.isTerminal }
        return tasks.lazy.compactMap(place(of:)).first
    }

    /// Nil if a task of the service's present spec may run beside this one.
    package func place(of old: SwarmTask) -> DatabasePlace? {
        guard old.mayKeepFiles || service.spec.taskTemplate.containerSpec?.mounts?.isEmpty == false else { return nil }
        var sample = SwarmTask(sampleOf: service, slot: old.slot)
        sample.nodeID = old.nodeID
        let held: DatabaseUse = store.databases[old.id] ?? DatabaseUse(old)
        var next = DatabaseUse(sample)
        let mounts: [Mount] = sample.spec.containerSpec?.mounts ?? []
        // The successor gets the slot's own volumes, unless its spec has put something else at their paths.
        next.places += held.places.filter { place in
            let mount: Mount? = mounts.first { $0.mountPoint == place.path }
            let source: String? = old.spec.containerSpec?.mounts?.first { $0.mountPoint == place.path }?.source
            return mount?.source == source && staysWithSlot(place)
        }.map(\.withoutFindings)
        let isMember: Bool = Database.isClusterMember(old.spec.containerSpec)
        let kept: DatabasePlace? = held.places.first { place in
            (place.server != nil || isMember && !ContainerPath.isTemporary(place.path))
                && next.places.contains(where: place.overlaps)
        }
        return kept ?? held.conflict(with: next) { store.hasServer(at: $0, besides: service.id) }?.place
            // Only a task that waits to be started is kept from another service's server.
            ?? next.places.first { $0.server != nil && $0.reach == .allNodes }
    }

    private func staysWithSlot(_ place: DatabasePlace) -> Bool {
        place.isUnnamed && place.server?.isCache == false
            || place.volume.flatMap { store.volumes[$0]?.slot }?.isReleased == false
    }
}
