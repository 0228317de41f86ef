import Orchestration
import Store
import SwarmCore
import SwarmModel

/// What happens during a rehearsal and does not show in its last state.
///
/// Services go by name here, because clients do not notice that a replaced service has another ID.
struct RehearsalTrace {
    let before: ObjectStore
    /// The services that the change writes, or has moved tasks of.
    private(set) var concerned: Set<ObjectID> = []
    private(set) var written: Set<String> = []
    /// The services whose tasks the change is known to reach. Unlike `concerned`, it has no victim of other updates.
    private(set) var reached: Set<ObjectID> = []
    /// All services with a changed task, which the swarm's own business may be the cause of.
    private(set) var touched: Set<String> = []
    /// Counts the changes of the concerned services.
    private(set) var progress: Int = 0
    /// The times at which nothing moved.
    private(set) var rests: [Timestamp] = []
    /// The services that served before, and have had a moment without a serving task.
    private(set) var interrupted: Set<String> = []
    /// For each service: how many of the tasks that ran before were told to stop, other than by a scale-down.
    private(set) var stopped: [String: Int] = [:]
    /// For each service: the tasks that were preempted, each with the service that took its room.
    private(set) var preempted: [String: [ObjectID: ObjectID]] = [:]
    /// For each service: the last state in which nothing moved, and a task of it had no node.
    private(set) var unplaced: [ObjectID: (store: ObjectStore, time: Timestamp)] = [:]
    private(set) var restoredVolumes: Set<String> = []
    private(set) var writers: SecondWriters
    private(set) var addresses: AddressTrace

    init(_ store: ObjectStore) { (before, writers, addresses) = (store, SecondWriters(store), AddressTrace(store)) }

    /// `store` has the commit.
    mutating func note(_ commit: Commit, in store: ObjectStore, isRequested: Bool) {
        var services: Set<ObjectID> = []
        var names: Set<String> = []
        for change in commit.changes {
            switch change.after ?? change.before {
            case .service(let service)?:
                services.insert(service.id)
                guard isRequested else { continue }
                var group: [ObjectID] = [service.id] + store.sidecars(of: service).map(\.id)
                if let partner = store.partner(of: service.spec) { group.append(partner.id) }
                concerned.formUnion(group)
                reached.formUnion(group)
                written.insert(service.spec.name)
                names.insert(service.spec.name)
                addresses.noteWrite(of: service.spec.name, in: store)
            case .node(let node)? where isRequested:
                let hosted: [ObjectID] = store.tasks(onNode: node.id).filter { !$0.hasEnded }.compactMap(\.serviceID)
                concerned.formUnion(hosted)
                reached.formUnion(hosted)
                services.formUnion(hosted)
            case .task(let task)?:
                guard let service = task.serviceID else { continue }
                services.insert(service)
                if let partner = store.tasks[task.partnerID ?? ""]?.serviceID { services.insert(partner) }
                if case .task(let old)? = change.before, change.after != nil { note(old, becoming: task, in: store) }
            case .resource(let resource)?:
                guard let operation = store.volumes.operation(id: resource.id), operation.action == .restore else {
                    continue
                }
                restoredVolumes.formUnion(operation.names)
            default: continue
            }
        }
        if !services.isDisjoint(with: concerned) { progress += 1 }
        names.formUnion(services.compactMap { store.services[$0]?.spec.name })
        touched.formUnion(names)
        for name in names where !interrupted.contains(name) && !store.serves(name) && before.serves(name) {
            if !isBackedUp(name, in: store) { interrupted.insert(name) }
        }
        if !names.isDisjoint(with: written) { addresses.noteServing(in: store) }
    }

    mutating func noteRest(_ store: ObjectStore, at time: Timestamp) {
        rests.append(time)
        writers.noteRest(store)
        store.forEachPendingTask { task in
            if task.isWanted, let service = task.serviceID { unplaced[service] = (store, time) }
        }
    }

    private mutating func note(_ old: SwarmTask, becoming new: SwarmTask, in store: ObjectStore) {
        guard let service = store.services[new.serviceID ?? ""] else { return }
        if new.status.state == .running, old.status.state < .running { writers.noteStart(of: new, in: store) }
        guard old.isWanted, !new.isWanted, before.tasks[new.id]?.isUp == true else { return }
        if let other = store.tasks[new.preemptor ?? ""]?.serviceID {
            preempted[service.spec.name, default: [:]][new.id] = other
            concerned.insert(service.id)
            if reached.contains(other) { reached.insert(service.id) }
        } else if new.desiredState != .remove, !service.spec.isJob {
            stopped[service.spec.name, default: 0] += 1
        }
    }

    /// A backup that stops tasks follows its schedule, and not the change.
    private func isBackedUp(_ name: String, in store: ObjectStore) -> Bool {
        guard let id = store.services.named(name)?.id else { return false }
        return store.volumes.activeOperations.contains {
            $0.action == .backup && $0.excludesTasks && $0.runningServices.contains(id)
        }
    }
}

extension ObjectStore {
    /// Whether the service has a serving task. A job serves nobody.
    func serves(_ name: String) -> Bool {
        guard let service = services.named(name), !service.spec.isJob else { return false }
        return containsTask(ofService: service.id, where: isServing)
    }

    func servingTasks(of name: String) -> [SwarmTask] {
        services.named(name).map { tasks(ofService: $0.id).filter(isServing) } ?? []
    }

    private func isServing(_ task: SwarmTask) -> Bool { servesWithSidecars(task) && nodes.contains(task.nodeID ?? "") }
}
