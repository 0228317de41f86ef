import Store
import SwarmCore
import SwarmModel

/// The pending tasks that one plan has to look at.
///
/// A task that has waited is parked in a group with those of its service that ask the same of a node. While the first
/// of a group waits for the same reason as before, the others are not read. A service whose answer depends only on the
/// nodes and on itself is not tried at all until one of those changes.
struct PendingTasks {
    private var parked: ParkedTasks
    /// As it was before the scheduler's changes.
    private let store: ObjectStore
    /// The services with tasks to try.
    private(set) var queues: [ObjectID: ServiceQueue] = [:]
    private(set) var withVolumes: Set<ObjectID> = []
    private(set) var withStandbys: Set<ObjectID> = []
    /// Whether a task with reservations has been refused before.
    private(set) var hasWaited: Bool = false
    /// The tasks that are in no group, and could be.
    private var refused: [SwarmTask] = []
    private let graph: AffinityGraph

    init(in store: ObjectStore) {
        (self.store, parked) = (store, store.settled.parked)
        parked.catchUp(with: store)
        graph = parked.singles.isEmpty && parked.awake.isEmpty ? AffinityGraph() : AffinityGraph(of: store)
        for id in exchange(&parked.singles, with: []) {
            guard let task = store.tasks[id], task.desiredState <= .complete else { continue }
            add(task)
            if Self.fitsGroup(task) { refused.append(task) } else { parked.singles.append(id) }
        }
        for service in parked.awake {
            for group in parked.groups(of: service) {
                guard isUniform(group) else {
                    for task in group.places.compactMap({ store.tasks[$0.id] }) { add(task) }
                    continue
                }
                note(group.sample)
                queues[service, default: ServiceQueue()].groups.append(group)
            }
        }
    }

    private mutating func add(_ task: SwarmTask) {
        note(task)
        queues[task.serviceID ?? "", default: ServiceQueue()].singles.append(ServiceQueue.Turn(of: task))
    }

    private mutating func note(_ task: SwarmTask) {
        if task.volumeNode != nil || task.spec.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true {
            withVolumes.insert(task.serviceID ?? "")
        }
        if task.isStandby { withStandbys.insert(task.serviceID ?? "") }
        if !hasWaited, task.status.err != nil { hasWaited = task.reservesRoom }
    }

    /// Whether it has been refused, and nothing about the task itself ties it to a node.
    private static func fitsGroup(_ task: SwarmTask) -> Bool {
        task.status.err != nil && task.nodeID == nil && task.partnerID == nil && task.activeMove == nil
            && !task.isStandby && task.volumeNode == nil && task.volumeWait == nil
    }

    private static func areAlike(_ one: SwarmTask, _ other: SwarmTask) -> Bool {
        one.status.err == other.status.err && one.spec == other.spec && one.endpoint == other.endpoint
            && one.serviceLabels == other.serviceLabels && one.sidecars == other.sidecars
            && one.partnerRoom == other.partnerRoom && one.jobIteration == other.jobIteration
    }

    /// Whether a task's slot makes no difference to whether some node takes it.
    private func isUniform(_ group: ParkedTasks.Group) -> Bool {
        guard let service = store.services[group.sample.serviceID ?? ""], !service.spec.isOneOff,
            !service.spec.options.placementSticky, !store.volumes.slots.has(service.id),
            store.volumes.folders[service.spec.name] == nil,
            !store.volumeMounts(of: service, in: group.sample.spec).contains(where: { $0.hasOneSlot || $0.isPerSlot })
        else { return false }
        // Affinities do not keep a task from starting beside the one that it replaces.
        return !hasAffinities(service) || store.lookups.placement.sharedSlots(of: service.id).isEmpty
    }

    private func hasAffinities(_ service: Service) -> Bool {
        guard !graph.isEmpty else { return false }
        let name: String = service.spec.name.lowercased()
        return !graph.partners(of: name).isEmpty || !graph.rivals(of: name).isEmpty
    }

    /// The first task of each group, if the service has no others, and other tasks can only take room from them.
    func heads(of id: ObjectID) -> [ObjectID]? {
        guard let queue = queues[id], queue.singles.isEmpty, let service = store.services[id], !hasAffinities(service),
            store.volumes.mounts(of: id).isEmpty
        else { return nil }
        return queue.groups.compactMap(\.places.first?.id)
    }

    /// What the next plan starts from. This one has left the tasks of the `unchanged` services as they were.
    func remembered(unchanged: some Sequence<ObjectID>) -> ParkedTasks {
        var next: ParkedTasks = parked
        for service in unchanged where waitsForNodesOnly(service) { next.awake.remove(service) }
        // In order, so that each goes to the end of its group.
        for task in refused.sorted(by: { ParkedTasks.Place(of: $0) < ParkedTasks.Place(of: $1) }) {
            if next.add(task, toGroupWhere: { Self.areAlike($0, task) }) {
                next.awake.insert(task.serviceID ?? "")
            } else {
                next.singles.append(task.id)
            }
        }
        return next
    }

    /// An affinity rule that another service gains later changes nothing: those filters run last.
    private func waitsForNodesOnly(_ service: ObjectID) -> Bool {
        heads(of: service) != nil
            && parked.groups(of: service).map(\.sample).allSatisfy {
                !$0.reservesRoom && $0.fixedHostPorts.isEmpty && $0.ownPriority == 0
            }
    }
}
