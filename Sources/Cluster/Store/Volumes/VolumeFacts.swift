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
    private let sharingNodes: Memo<String, [String]> = Memo()
    private let findingsByPath: Memo<ObjectID, [String: [MountFinding]]> = Memo()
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

    /// The names of the nodes whose tasks have a volume of this name, unless only global services use it.
    func nodes(sharing name: String) -> [String] {
        sharingNodes.value(for: name) {
            let users: [VolumeIndex.User] = store.volumes.users(of: name)
            let services: [Service] = Set(users.map(\.service)).compactMap { store.services[$0] }
            guard users.contains(where: \.mount.isWritable), !services.allSatisfy(\.spec.isGlobal) else { return [] }
            let live: [SwarmTask] = services.flatMap { tasks(of: $0.id, slot: nil) }.filter {
                $0.desiredState <= .running && $0.status.state >= .assigned && !$0.status.state.isTerminal
            }
            return Set(live.compactMap(\.nodeID)).compactMap { store.nodes[$0]?.displayName }.sorted()
        }
    }

    /// What the nodes have found at a path of the service's tasks that mount the same there as its present version.
    func findings(of service: ObjectID, at path: String) -> [MountFinding] {
        findingsByPath.value(for: service) {
            func sources(in template: TaskSpec?) -> [String: String] {
                let mounts: [Mount] = template?.containerSpec?.mounts ?? []
                return Dictionary(mounts.map { ($0.mountPoint, $0.source ?? "") }) { first, _ in first }
            }
            let present: [String: String] = sources(in: store.services[service]?.spec.taskTemplate)
            var found: Set<MountFinding> = []
            store.forEachTask(ofService: service) { task in
                guard let findings = task.status.mounts else { return }
                let own: [String: String] = sources(in: task.spec)
                found.formUnion(findings.filter { own[$0.path] ?? "" == present[$0.path] ?? "" })
            }
            return Dictionary(grouping: found.sorted { $0.source < $1.source }, by: \.path)
        }[path] ?? []
    }

    private func recovery(of name: String) -> (policy: VolumeLossPolicy, maximumAge: Duration?) {
        recovery.value(for: name) { (store.lossPolicy(ofVolume: name), store.maximumBackupAge(ofVolume: name)) }
    }
}
