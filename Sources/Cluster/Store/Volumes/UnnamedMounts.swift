import SwarmModel

/// The unnamed volumes of one service, for its verdicts.
struct UnnamedMounts {
    private let service: Service
    private let store: ObjectStore

    init(of service: Service, _ facts: VolumeFacts) {
        self.service = service
        store = facts.store
    }

    /// Of the image's `VOLUME`s, those that are volumes of their own: nothing replaces or contains them.
    func paths(amongImageVolumes declared: Set<String>) -> [String] {
        let container: ContainerSpec? = service.spec.taskTemplate.containerSpec
        let mounts: [Mount] = container?.mounts ?? []
        let kept: Set<String> = Set(all.compactMap(\.slot?.path))
        let storage: [String] = mounts.filter { $0.outlivesTask && $0.readOnly != true }.map(\.mountPoint)
        return declared.union(kept).subtracting(mounts.map(\.mountPoint)).sorted().filter { path in
            kept.contains(path) || !storage.contains { ContainerPath.isPath(path, in: $0) }
        }
    }

    /// Why the next task starts without the volume; nil if it gets it.
    func reasonToDrop(at path: String) -> String? {
        if ContainerPath.isTemporary(path) { return "it is a temporary folder" }
        if service.spec.isJob { return "each run has its own" }
        return service.spec.isSidecar ? "a sidecar's becomes an old copy if it has data" : nil
    }

    /// Whether replicas that have not asked to be separate have files at the path that are no logs and no cache.
    func isSplit(at path: String) -> Bool {
        let spec: ServiceSpec = service.spec
        return spec.replicas > 1 && spec.settingForSpreading == nil && !path.split(separator: "/").contains("cache")
            && !ContainerPath.isPath(path, in: "/var/log") && !Database.isClusterMember(spec.taskTemplate.containerSpec)
            && records(at: path, slot: nil).contains { $0.database == nil }
    }

    /// Without a slot, it returns those of all slots.
    func records(at path: String, slot: Int?) -> [TrackedVolume] {
        all.filter { $0.slot?.path == path && (slot == nil || $0.slot?.slot == slot) }
    }

    private var all: [TrackedVolume] {
        store.volumes.slots.names(of: service.id).compactMap { store.volumes[$0] }.filter {
            $0.slot?.namedVolume == nil && $0.slot?.isMounted(in: service.spec.taskTemplate.containerSpec) == true
        }
    }
}
