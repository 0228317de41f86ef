import Dispatching
import Store
import SwarmModel

/// Finds the tasks that start to write where another task writes, although one of the two had that storage to itself.
struct SecondWriters {
    struct Pair: Hashable {
        /// Such as `volume shop_data`.
        let storage: String
        /// The names of the two services, in order. They may be the same.
        let services: [String]
        /// Whether one task is the other's successor.
        let isOneSlot: Bool
        /// Whether a task wrote there before the change.
        let hasData: Bool
        /// The one of two services whose new version does not have the storage.
        let giver: String?
    }

    private(set) var pairs: [Pair] = []
    private let before: ObjectStore
    /// The last state in which nothing moved.
    var lastRest: ObjectStore

    init(_ before: ObjectStore) { (self.before, lastRest) = (before, before) }

    mutating func noteStart(of task: SwarmTask, in store: ObjectStore) {
        for own in Self.storage(of: task, in: store) {
            // Here all updates keep step. In a swarm, one that gives up the storage may be the slower.
            let late: [(task: SwarmTask, storage: WritableStorage)] = Self.writers(of: own, beside: task, in: lastRest)
                .filter { Self.giver(of: $0.storage, from: $0.task, to: task, in: store) != nil }
            for (other, held) in Self.writers(of: own, beside: task, in: store) + late where other.id != task.id {
                guard isExclusive(own, of: task, in: store) || isExclusive(held, of: other, in: store),
                    !haveShared(own, task, other, in: store)
                else { continue }
                let pair: Pair = Pair(
                    storage: own.description, services: [task, other].map { $0.serviceName ?? "" }.sorted(),
                    isOneSlot: task.displayName == other.displayName, hasData: hasData(own, of: task),
                    giver: Self.giver(of: held, from: other, to: task, in: store))
                if !pairs.contains(pair) { pairs.append(pair) }
            }
        }
    }

    /// Nil if the old task's service keeps the storage, or is removed: a start waits for the tasks of a removed one.
    private static func giver(
        of storage: WritableStorage, from old: SwarmTask, to new: SwarmTask, in store: ObjectStore
    )
        -> String?
    {
        guard old.serviceID != new.serviceID, let spec = store.services[old.serviceID ?? ""]?.spec,
            let source = old.writableStorage.first(where: { $0.target == storage.target })?.source,
            !spec.writableStorage.contains(where: { $0.source == source })
        else { return nil }
        return spec.name
    }

    /// By the service's spec before or after the change.
    private func isExclusive(_ storage: WritableStorage, of task: SwarmTask, in store: ObjectStore) -> Bool {
        let source: String? = task.writableStorage.first { $0.target == storage.target }?.source
        return [before, store].contains { state in
            state.services[task.serviceID ?? ""]?.spec.writableStorage.contains {
                $0.source == source && $0.access != .shared
            } == true
        }
    }

    /// Whether the two services wrote there together before the change. A job does so only now and then.
    private func haveShared(_ storage: WritableStorage, _ one: SwarmTask, _ other: SwarmTask, in store: ObjectStore)
        -> Bool
    {
        let former: [Service] = [one, other].compactMap { before.services.named($0.serviceName ?? "") }
        guard former.count == 2, one.displayName != other.displayName else { return false }
        if former.contains(where: \.spec.isJob) {
            return former[0].spec.writableStorage.contains { own in
                former[1].spec.writableStorage.contains { own.overlaps($0, ofSameService: false) }
            }
        }
        return before.tasks(ofService: former[0].id).filter { $0.status.state == .running }.contains { task in
            Self.storage(of: task, in: before).filter { $0.overlaps(storage, ofSameService: false) }.contains { own in
                Self.writers(of: own, beside: task, in: before).contains {
                    $0.task.id != task.id && $0.task.serviceID == former[1].id
                }
            }
        }
    }

    private func hasData(_ storage: WritableStorage, of task: SwarmTask) -> Bool {
        storage.kind == .volume && before.volumes[storage.source]?.hasData == true
            || !Self.writers(of: storage, beside: task, in: before).isEmpty
    }

    /// The running tasks that write to what `task` has as `storage`.
    private static func writers(of storage: WritableStorage, beside task: SwarmTask, in store: ObjectStore)
        -> [(task: SwarmTask, storage: WritableStorage)]
    {
        var found: [(task: SwarmTask, storage: WritableStorage)] = []
        func visit(_ other: SwarmTask) {
            guard other.status.state == .running, other.spec.containerSpec?.mounts?.isEmpty == false,
                store.nodes[other.nodeID ?? ""]?.isDown == false
            else { return }
            for held in Self.storage(of: other, in: store) where storage.overlaps(held, ofSameService: false) {
                found.append((other, held))
            }
        }
        let isShared: Bool = !storage.isLocal || store.volumes[storage.source]?.isShared == true
        if isShared { store.tasks.forEach(visit) } else { store.forEachTask(onNode: task.nodeID ?? "", visit) }
        return found.sorted { $0.task.id < $1.task.id }
    }

    /// With its templates filled in.
    private static func storage(of task: SwarmTask, in store: ObjectStore) -> [WritableStorage] {
        guard let container = task.spec.containerSpec, container.mounts?.isEmpty == false else { return [] }
        let template: TaskTemplate = TaskTemplate(task, hostname: store.nodes[task.nodeID ?? ""]?.displayName ?? "")
        return ((try? template.expand(container)) ?? container).mounts?.compactMap(WritableStorage.init) ?? []
    }
}
