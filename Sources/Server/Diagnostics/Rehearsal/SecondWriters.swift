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
        /// Whether both are servers of a database whose files lie there.
        let areServers: Bool

        /// Other programs share their files on purpose, unless one is about to give them up.
        var isHarm: Bool { hasData && (areServers || giver != nil) }
    }

    private typealias Writer = RunningWriters.Writer

    private(set) var pairs: [Pair] = []
    private var seen: Set<Pair> = []
    private let before: RunningWriters
    /// The last state in which nothing moved.
    private var lastRest: RunningWriters
    /// Many tasks start in one commit.
    private var present: RunningWriters
    /// Whether two services, of which one is a job, had storage in common before the change.
    private let sharingJobs: Memo<[ObjectID], Bool> = Memo()

    init(_ store: ObjectStore) {
        let writers: RunningWriters = RunningWriters(store)
        (before, lastRest, present) = (writers, writers, writers)
    }

    mutating func noteRest(_ store: ObjectStore) { lastRest = RunningWriters(store) }

    mutating func noteStart(of task: SwarmTask, in store: ObjectStore) {
        if present.store.index != store.index { present = RunningWriters(store) }
        for own in present.writers(of: task) {
            // Here all updates keep step. In a swarm, one that gives up the storage may be the slower.
            let late: [Writer] = lastRest.writers(of: own.storage, beside: task).filter { giver($0, to: task) != nil }
            for other in present.writers(of: own.storage, beside: task) + late where other.task.id != task.id {
                let areServers: Bool = isServer(own) && isServer(other)
                guard areServers || isExclusive(own) || isExclusive(other), !haveShared(own.storage, task, other.task),
                    !areServers || !isKeptWaiting(task, by: other.task)
                else { continue }
                let pair: Pair = Pair(
                    storage: own.storage.description,
                    services: [task, other.task].map { $0.serviceName ?? "" }.sorted(),
                    isOneSlot: task.displayName == other.task.displayName, hasData: hasData(own.storage, of: task),
                    giver: giver(other, to: task), areServers: areServers)
                if seen.insert(pair).inserted { pairs.append(pair) }
            }
        }
    }

    private func isServer(_ writer: Writer) -> Bool {
        let path: String = ContainerPath.normalized(writer.storage.target)
        if writer.task.status.mounts?.contains(where: { $0.path == path && $0.server != nil }) == true { return true }
        guard let container = writer.task.spec.containerSpec, let server = Database(serverOf: container) else {
            return false
        }
        let chosen: String? = server.chosenDirectory(arguments: container.commandLine, environment: container.env ?? [])
        return before.store.volumes[writer.storage.source]?.database == server
            || (chosen.map { [$0] } ?? server.usualDirectories).contains { container.keeps($0, at: path) }
    }

    /// A node starts no second server on files that one of its own has open, unless it runs release 0.5.
    private func isKeptWaiting(_ task: SwarmTask, by other: SwarmTask) -> Bool {
        task.nodeID == other.nodeID
            && task.nodeID.flatMap { present.store.nodes[$0] }?.description.isOfNewestLevel == true
    }

    /// Nil if the old task's service keeps the storage, or is removed: a start waits for the tasks of a removed one.
    private func giver(_ old: Writer, to new: SwarmTask) -> String? {
        guard old.task.serviceID != new.serviceID, old.source != nil, present.isExclusive(old) == nil else {
            return nil
        }
        return present.store.services[old.task.serviceID ?? ""]?.spec.name
    }

    /// By the service's spec before or after the change.
    private func isExclusive(_ writer: Writer) -> Bool {
        before.isExclusive(writer) == true || present.isExclusive(writer) == true
    }

    /// Whether the two services wrote there together before the change. A job does so only now and then.
    private func haveShared(_ storage: WritableStorage, _ one: SwarmTask, _ other: SwarmTask) -> Bool {
        let former: [Service] = [one, other].compactMap { before.store.services.named($0.serviceName ?? "") }
        guard former.count == 2, one.displayName != other.displayName else { return false }
        guard former.contains(where: \.spec.isJob) else { return before.share(storage, former[0].id, former[1].id) }
        return sharingJobs.value(for: former.map(\.id)) {
            let held: StorageIndex<WritableStorage> = StorageIndex(former[1].spec.writableStorage)
            return former[0].spec.writableStorage.contains { held.overlaps($0) }
        }
    }

    private func hasData(_ storage: WritableStorage, of task: SwarmTask) -> Bool {
        storage.kind == .volume && before.store.volumes[storage.source]?.hasData == true
            || !before.writers(of: storage, beside: task).isEmpty
    }
}
