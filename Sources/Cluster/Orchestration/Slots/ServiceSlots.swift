import HashTreeCollections
import Store
import SwarmCore
import SwarmModel

/// The slots of one version of a service. A plan reads the tasks of those that are awake, and of no others.
struct ServiceSlots: Sendable {
    /// What all slots depend on, apart from their service.
    struct Relations: Sendable, Equatable {
        let mounts: [VolumeMount]
        let sidecars: [Service]
        let partner: ObjectID?

        init(of service: Service, in store: ObjectStore) {
            mounts = store.volumes.mounts(of: service.id)
            sidecars = store.sidecars(of: service)
            partner = service.spec.isSidecar ? store.partner(of: service.spec)?.id : nil
        }
    }

    let relations: Relations
    private let isGlobal: Bool
    /// With history, canaries, and tasks that are being removed.
    private(set) var taskIDs: TreeDictionary<SlotKey, [ObjectID]> = [:]
    /// It includes places that may need their first task.
    private(set) var awake: TreeSet<SlotKey> = []
    private(set) var resting: TreeDictionary<SlotKey, RestingSlot> = [:]
    /// Of the resting slots.
    private(set) var filledCount: Int = 0
    private var timers: TreeDictionary<SlotKey, Timestamp> = [:]

    /// All slots are awake.
    init(of service: Service, _ relations: Relations, in store: ObjectStore) {
        (self.relations, isGlobal) = (relations, service.spec.isGlobal)
        store.forEachTask(ofService: service.id) { insert($0) }
        if isGlobal { awake.formUnion(store.nodes.ids.map(SlotKey.node)) }
        if let partner = relations.partner { store.forEachTask(ofService: partner) { awake.insert(.partner($0.id)) } }
    }

    var nextTimer: Timestamp? { timers.values.min() }

    mutating func insert(_ task: SwarmTask) {
        taskIDs[SlotKey(task, isGlobal: isGlobal), default: []].append(task.id)
        wakeSlot(of: task)
    }

    mutating func remove(_ task: SwarmTask) {
        let key = SlotKey(task, isGlobal: isGlobal)
        let others: [ObjectID] = taskIDs[key]?.filter { $0 != task.id } ?? []
        taskIDs[key] = others.isEmpty ? nil : others
        wake(key)
    }

    mutating func wakeSlot(of task: SwarmTask) { wake(SlotKey(task, isGlobal: isGlobal)) }

    mutating func wake(_ key: SlotKey) {
        guard awake.insert(key).inserted, let slot = resting.removeValue(forKey: key) else { return }
        if slot.isFilled { filledCount -= 1 }
        if slot.until != nil { timers[key] = nil }
    }

    /// `slot` is nil for a place that counts for nothing.
    mutating func rest(_ key: SlotKey, as slot: RestingSlot?) {
        guard awake.remove(key) != nil, let slot else { return }
        resting[key] = slot
        if slot.isFilled { filledCount += 1 }
        if let time = slot.until { timers[key] = time }
    }

    func due(at now: Timestamp) -> [SlotKey] { timers.compactMap { $0.value <= now ? $0.key : nil } }
}
