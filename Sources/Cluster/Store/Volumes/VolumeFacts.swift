import SwarmCore
package import SwarmModel

/// What follows for each volume from all the services that share it, in one state of the store.
///
/// It computes each fact once. Code that goes through many mounts, volumes or services uses one for all of them.
package struct VolumeFacts {
    package let store: ObjectStore
    package let backups: BackupCoverage
    private let recovery: Memo<String, (policy: VolumeLossPolicy, maximumAge: Duration?)> = Memo()
    private let writtenNames: Memo<String, Bool> = Memo()
    private let spreadNames: Memo<String, Bool> = Memo()
    private let sharingServices: Memo<ObjectID, Bool> = Memo()
    private let suitableNodes: Memo<ObjectID, [ObjectID]> = Memo()
    private let tasksBySlot: Memo<ObjectID, [Int?: [SwarmTask]]> = Memo()

    package init(_ store: ObjectStore) { (self.store, backups) = (store, BackupCoverage(store)) }

    package func lossPolicy(ofVolume name: String) -> VolumeLossPolicy { recovery(of: name).policy }
    package func maximumBackupAge(ofVolume name: String) -> Duration? { recovery(of: name).maximumAge }

    /// In the order of their IDs. Nil stands for all slots.
    package func tasks(of service: ObjectID, slot: Int?) -> [SwarmTask] {
        let all: [Int?: [SwarmTask]] = tasksBySlot.value(for: service) {
            let tasks: [SwarmTask] = store.tasks(ofService: service)
            var bySlot: [Int?: [SwarmTask]] = Dictionary(grouping: tasks, by: \.slot)
            bySlot[nil] = tasks
            return bySlot
        }
        return all[slot] ?? []
    }

    /// Whether a service that follows the volume's record writes to it.
    func hasWriter(_ name: String) -> Bool {
        writtenNames.value(for: name) { backups.followers(ofVolume: name).contains(where: \.mount.isWritable) }
    }

    /// The nodes that satisfy the service's placement.
    func nodes(suiting service: Service) -> [ObjectID] {
        suitableNodes.value(for: service.id) {
            store.nodes.sorted.filter { $0.satisfies(service.spec.taskTemplate.placement) }.map(\.id)
        }
    }

    /// Services that run once on each node are meant to have each node's volume, and a sticky slot keeps its own.
    func mayBeSplit(_ name: String, of service: Service) -> Bool {
        let users: [VolumeIndex.User] = store.volumes.users(of: name)
        let isShared: Bool =
            users.first?.service != users.last?.service
            || sharingServices.value(for: service.id) {
                service.spec.writableStorage.contains { $0.access == .shared }
            }
        guard isShared else { return false }
        return spreadNames.value(for: name) {
            let services: [Service] = users.compactMap { store.services[$0.service] }
            guard users.contains(where: \.mount.isWritable), !services.allSatisfy(\.spec.isGlobal) else { return false }
            var found: Set<ObjectID> = []
            for user in services {
                for node in nodes(suiting: user) where store.nodes[node]?.spec.availability != "drain" {
                    if found.insert(node).inserted, found.count > 1 { return true }
                }
            }
            return false
        }
    }

    private func recovery(of name: String) -> (policy: VolumeLossPolicy, maximumAge: Duration?) {
        recovery.value(for: name) { (store.lossPolicy(ofVolume: name), store.maximumBackupAge(ofVolume: name)) }
    }
}
