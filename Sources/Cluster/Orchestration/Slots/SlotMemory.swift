import HashTreeCollections
import Store
import SwarmCore
import SwarmModel

/// What one plan tells the next about the slots of services: which tasks each has, and which are at rest.
///
/// It compares each store with the one that it saw last, so it stays true if a plan is dropped.
struct SlotMemory: Sendable {
    private var services: TreeDictionary<ObjectID, ServiceSlots> = [:]
    private var globalServices: TreeSet<ObjectID> = []
    private var seenTasks = Table<SwarmTask>()
    private var seenServices = Table<Service>()
    private var seenNodes = Table<Node>()
    private var seenSurroundings: UInt64 = 0
    /// How many tasks the plans have taken out of their slots to read them.
    var tasksRead: Int = 0

    subscript(service: ObjectID) -> ServiceSlots? {
        get { services[service] }
        _modify { yield &services[service] }
    }

    /// Wakes the slots that depend on what has changed.
    mutating func catchUp(with store: ObjectStore) {
        if seenSurroundings != store.surroundingsChangedAt { (services, globalServices) = ([:], []) }
        if !services.isEmpty {
            store.services.forEachChange(since: seenServices) { old, _ in
                if let old { forget(old.id) }
            }
            store.tasks.forEachChange(since: seenTasks) { old, new in
                if let old { services[old.serviceID ?? ""]?.remove(old) }
                if let new { services[new.serviceID ?? ""]?.insert(new) }
                if let task = new ?? old { wakeCompanions(of: task, in: store) }
            }
            store.nodes.forEachChange(since: seenNodes) { old, new in
                if let id = new?.id ?? old?.id { wakeSlots(on: id, in: store) }
            }
        }
        (seenTasks, seenServices, seenNodes) = (store.tasks, store.services, store.nodes)
        seenSurroundings = store.surroundingsChangedAt
    }

    /// Reads all of the service's tasks, unless its slots are known. Call ``catchUp(with:)`` first.
    mutating func open(_ service: Service, in store: ObjectStore) {
        let relations = ServiceSlots.Relations(of: service, in: store)
        guard services[service.id]?.relations != relations else { return }
        services[service.id] = ServiceSlots(of: service, relations, in: store)
        if service.spec.isGlobal { globalServices.insert(service.id) }
    }

    mutating func wakeSlot(of task: SwarmTask) { services[task.serviceID ?? ""]?.wakeSlot(of: task) }

    private mutating func forget(_ service: ObjectID) {
        services[service] = nil
        globalServices.remove(service)
    }

    private mutating func wakeSlots(on node: ObjectID, in store: ObjectStore) {
        for service in globalServices { services[service]?.wake(.node(node)) }
        store.forEachTask(onNode: node) { task in
            wakeSlot(of: task)
            wakeCompanions(of: task, in: store)
        }
    }

    private mutating func wakeCompanions(of task: SwarmTask, in store: ObjectStore) {
        if let partner = task.partnerID.flatMap({ store.tasks[$0] }) { wakeSlot(of: partner) }
        for sidecar in store.sidecars(ofTask: task.id) { wakeSlot(of: sidecar) }
        guard let service = store.services[task.serviceID ?? ""] else { return }
        for sidecar in store.sidecars(of: service) { services[sidecar.id]?.wake(.partner(task.id)) }
    }
}
