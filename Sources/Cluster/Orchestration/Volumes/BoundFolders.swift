import Store
import SwarmCore
import SwarmModel

/// Records the node on whose disk a replica has written to a host folder that no other replica uses.
extension Workspace {
    mutating func bindToFolders(_ holder: SlotHolder, of service: Service) {
        let task: SwarmTask = holder.task
        guard let node = task.nodeID.flatMap({ store.nodes[$0] }), store.staysWithFolders(service) else { return }
        var record: FolderHomes = store.volumes.folders[service.spec.name] ?? FolderHomes(of: service.spec)
        let isFreed: Bool = record.freedTasks?.contains(task.id) == true
        let written: [Mount] = isFreed ? [] : task.writtenFolders(of: service)
        if !written.isEmpty, makeRoom(for: record) {
            // A folder may be a mirror, so an upgraded swarm's admin confirms this rule first.
            guard store.featureLevel == .newest else { return awaitsOtherService = true }
            let slot: Int? = written.allSatisfy(\.isPerSlot) ? task.slot : nil
            var home: FolderHomes.Home =
                store.home(of: service, slot: task.slot, in: task.spec) ?? .init(slot: slot, on: node)
            // A service that runs apart from the folder of another one has its own.
            if record.homes.isEmpty { home = .init(slot: slot, on: node) }
            guard home.node == node.id else { return }
            let known: Set<Mount> = Set(home.mounts)
            home.mounts += written.map { Mount(type: $0.type, source: $0.source) }.filter { !known.contains($0) }
            home.mounts = home.mounts.suffix(MountFinding.maximumCount)
            record.homes = (record.homes.filter { $0.slot != home.slot } + [home]).sorted {
                $0.slot ?? 0 < $1.slot ?? 0
            }
            draft.put(record)
        }
        guard store.volumes.folders[service.spec.name] != nil else { return }
        // They were placed before the leader knew of the data, or `service reassign` has named another node.
        for other in holder.others.filter({ !$0.hasStarted || $0.isReplacing }) + (isFreed && task.isLive ? [task] : [])
        {
            guard let home = store.home(of: service, slot: other.slot, in: other.spec), home.node != other.nodeID,
                other.volumeWait == nil, !other.isHeld
            else { continue }
            if other.isReplacing { endReplacement(by: other, as: .cancelled) }
            replaceAtOnce(store.tasks[other.id] ?? other, of: service)
        }
    }

    /// At the limit, the record of a removed service gives way. Returns false if there is none.
    private mutating func makeRoom(for record: FolderHomes) -> Bool {
        let folders: FolderIndex = store.volumes.folders
        guard folders.count >= FolderHomes.maximumCount, folders[record.service] == nil else { return true }
        guard let unused = folders.all.first(where: { store.services.named($0.service) == nil }) else { return false }
        draft.remove(.resource, FolderHomes.resourceID(of: unused.service))
        return true
    }
}

extension SwarmTask {
    /// The spec's mounts through which only this task has written to its node's disk.
    func writtenFolders(of service: Service) -> [Mount] {
        let paths: Set<String> = Set((status.mounts ?? []).filter { $0.place == .disk && $0.isWritten }.map(\.path))
        guard !paths.isEmpty, service.spec.mode.replicated != nil else { return [] }
        let isSingle: Bool = service.spec.settingForSeveralTasks == nil
        return (spec.containerSpec?.mounts ?? []).filter { paths.contains($0.mountPoint) && (isSingle || $0.isPerSlot) }
    }
}

extension Mount {
    fileprivate var isPerSlot: Bool { source?.hasTemplate(".Task.Slot") == true }
}
